// Who replicates a partition and how far each has come: the rules of the high watermark, of
// min.insync.replicas and of who joins and leaves the ISR, as numbers.
//
// A change of the ISR is a proposal until the controller has agreed. Meanwhile both the old and the proposed
// members count: whichever of the two the controller has, no committed record is missing on a member.
//
// Source: Kafka's Partition (maybeIncrementLeaderHW, maybeExpandIsr, maybeShrinkIsr), KIP-497, KIP-903,
// KIP-966 (the high watermark stands below min ISR).
// Threads: values of the partition's reactor.
#pragma once

#include <optional>
#include <vector>

#include "base/clock.h"
#include "broker/replication/idle_follower.h"
#include "broker/replication/leader_lease.h"
#include "broker/replication/peers.h"
#include "broker/replication/types.h"

namespace penstock::replication {

// A replica that has caught up has this long to join the ISR. After that it counts as bulk work again, and
// throttles apply to it.
inline constexpr base::Duration kJoinTime = base::seconds(5);

class IsrState {
 public:
  IsrState() = default;
  // A new epoch: what followers have is unknown, and the ISR has its time to show it.
  IsrState(kafka::NodeId self, const LocalReplica& replica, base::MonoTime now);
  // The controller says so: other replicas or another ISR in the same epoch. What is known of followers
  // stays, and what was proposed is decided.
  void update(kafka::NodeId self, const LocalReplica& replica);

  bool has_followers() const { return !followers_.empty(); }
  bool has_follower(kafka::NodeId id) const;
  // Returns false only if every follower's last fetch shows that it lacks the record at `offset`.
  bool may_follower_have(kafka::Offset offset) const;
  // A follower of whom the leader has no complaint fetches: it has everything before fetch.offset. False when
  // it is no replica, or when an older incarnation of it speaks. `is_throttled` says that it is outside the
  // ISR and listed for a replication throttle.
  bool on_follower_fetch(const FollowerFetch& fetch, kafka::Offset leader_end_offset, base::MonoTime now,
                         bool is_throttled = false);
  // Counts each fetch of `idle` as a repetition of `fetch`. Returns false unless that was the follower's
  // latest fetch, and another one could not add it to the ISR. Another fetch or session interrupts `idle`.
  // Outside the ISR, so does any change of the ISR or of the proposal.
  // REQUIRES: fetch.offset is the log end, and end_idle() is called as soon as the log grows.
  bool begin_idle(const FollowerFetch& fetch, IdleFollower& idle, std::int32_t min_insync_replicas,
                  const Peers* peers);
  void end_idle(const IdleFollower& idle);
  // Interrupts the idle followers that are neither in the ISR nor proposed for it.
  void interrupt_candidates();

  std::int32_t isr_size() const { return static_cast<std::int32_t>(isr_.size()); }
  // min.insync.replicas, but never more than there are replicas.
  std::int32_t effective_min_isr(std::int32_t min_insync_replicas) const;
  bool has_enough(std::int32_t min_insync_replicas) const {
    return isr_size() >= effective_min_isr(min_insync_replicas);
  }
  // The same with those who are about to join.
  bool may_have_enough(std::int32_t min_insync_replicas) const;
  // What the high watermark may be now: the least end offset of the ISR and of the replicas about to join it.
  // nullopt while it must not move.
  std::optional<kafka::Offset> committed(kafka::Offset leader_end_offset, std::int32_t min_insync_replicas,
                                         base::MonoTime now, base::Duration lag_max,
                                         const Peers* peers) const;
  // Returns whether the high watermark waits for this follower.
  bool is_awaited(kafka::NodeId id, std::int32_t min_insync_replicas, base::MonoTime now,
                  base::Duration lag_max, const Peers* peers) const;
  const std::vector<kafka::NodeId>& isr() const { return isr_; }

  struct ShortFollower {
    kafka::NodeId id;
    DiskShortage shortage;
  };
  // Returns an in-sync follower for which producers must be refused, so that it stays in the ISR: either the
  // topic is filling its disk, or its disk is full and min.insync.replicas cannot be met without it.
  std::optional<ShortFollower> follower_without_space(std::int32_t min_insync_replicas) const;
  // Forgets the shortage of each follower that has not fetched for `lag_max`. It has the whole log, so it
  // would otherwise stay in the ISR and block producers indefinitely.
  void expire_disk_shortages(base::MonoTime now, base::Duration lag_max);
  bool has_disk_shortage() const;

  // --- Changes ---------------------------------------------------------------------------------------------
  // What a follower must have reached to join.
  struct JoinAt {
    kafka::Offset high_watermark;
    kafka::Offset epoch_start;
    std::int32_t min_insync_replicas = 1;
    base::MonoTime now{};
  };
  // The ISR with `follower`, proposed; nullopt when it may not join or another change is under way.
  std::optional<std::vector<IsrMember>> grow(kafka::NodeId follower, JoinAt at, const Peers* peers);
  // The ISR without those that have not caught up for `lag_max`, proposed; nullopt when nobody has to go.
  std::optional<std::vector<IsrMember>> shrink(kafka::NodeId self, kafka::Offset leader_end_offset,
                                               base::MonoTime now, base::Duration lag_max,
                                               const Peers* peers);
  // Returns whether time alone can make shrink() remove a follower. One at the log end stays, as in Kafka.
  bool may_shrink_later(kafka::Offset leader_end_offset) const;
  bool is_change_under_way() const { return proposed_.has_value(); }
  // Not decided yet.
  const std::optional<std::vector<IsrMember>>& proposed() const { return proposed_; }
  // The controller agreed.
  void settle(const std::vector<kafka::NodeId>& isr);
  // The controller refused, and has not done it.
  void withdraw();

  // For reads from the nearest replica (KIP-392): a member of the ISR that has `offset`, and has not just
  // returned.
  struct Reader {
    kafka::NodeId id;
    kafka::Offset end_offset;
  };
  std::vector<Reader> readers_at(kafka::Offset offset) const;
  bool is_in_sync(kafka::NodeId id) const;
  // The least log start of this replica and of the followers in service.
  kafka::Offset low_watermark(kafka::Offset own_start, const Peers* peers) const;
  // Returns the lowest fetch offset of the followers that have fetched within `window`, or INT64_MAX.
  kafka::Offset lowest_fetch_offset(base::MonoTime now, base::Duration window) const;
  // Returns the lowest end offset of the followers that could replace this leader before it learns of that,
  // or INT64_MAX. Unlike the high watermark, it also advances below min.insync.replicas. `is_mark_known` says
  // that a majority of the voters has the partition's mark.
  kafka::Offset acknowledgeable_offset(const LeaderLease& lease, bool is_mark_known,
                                       base::MonoTime now) const;
  // Notes that the controller may elect this follower until that time.
  void set_successor(kafka::NodeId id, base::MonoTime until);
  bool has_successor(base::MonoTime now) const;
  // Continues the handovers of this leader's previous epoch.
  void keep_successors(const IsrState& previous);
  // Returns the offset up to which the follower has the log, or kNoOffset.
  kafka::Offset end_offset_of(kafka::NodeId id) const;
  // Returns when an in-sync follower last fetched, or nullopt if there is none.
  std::optional<base::MonoTime> last_fetch_time() const;

 private:
  struct Follower {
    kafka::NodeId id;
    kafka::Offset end_offset = kafka::kNoOffset;  // Unknown until it fetches.
    kafka::Offset log_start_offset = kafka::kNoOffset;
    kafka::BrokerEpoch epoch = kafka::kNoBrokerEpoch;  // Of the incarnation that fetches.
    bool is_in_sync = false;
    bool is_joining = false;  // Proposed.
    bool is_throttled = false;
    DiskShortage disk_shortage = DiskShortage::kNone;
    std::optional<base::MonoTime> caught_up_at;
    // The fetch before: who has now what the leader had then, was caught up then.
    std::optional<base::MonoTime> fetched_at;
    kafka::Offset leader_end_at_fetch = kafka::kNoOffset;
    base::MonoTime successor_until = base::MonoTime::min();
    bool has_just_left = false;  // It has not fetched since it left the ISR.
    bool is_returning = false;   // It has been outside the ISR, and is not a new replica.
    // Consumers are sent to it once it has fetched after this time.
    base::MonoTime readable_from = base::MonoTime::min();
    IdleFollower* idle = nullptr;  // While this is set, fetched_at and caught_up_at are not renewed.

    std::optional<base::MonoTime> last_fetch() const;
    void end_idle();
    void interrupt_idle();
  };

  bool is_awaited(const Follower& follower, std::int32_t min_insync_replicas, base::MonoTime now,
                  base::Duration lag_max, const Peers* peers) const;
  bool is_eligible(const Follower& follower, std::int32_t min_insync_replicas, const Peers* peers) const;
  static bool is_caught_up(const Follower& follower, kafka::Offset leader_end_offset, base::MonoTime now,
                           base::Duration lag_max);
  std::vector<IsrMember> propose(const std::vector<kafka::NodeId>& isr, const Peers* peers);
  void mark_members();

  std::vector<kafka::NodeId> isr_;
  std::optional<std::vector<IsrMember>> proposed_;
  std::vector<Follower> followers_;
};

// Returns how often a follower has begun to fetch from this process. Any thread may call it.
std::uint64_t followers_served();

}  // namespace penstock::replication
