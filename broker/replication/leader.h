// The role of a replica while it leads its partition. It tracks the followers, proposes changes of the ISR,
// and advances the high watermark.
//
// Lifetime: A Partition creates it when the replica becomes the leader, and destroys it when that ends. It
// lasts across the leader epochs in between. Do not keep a pointer to it across a call of the Partition.
// Threads: It belongs to the partition's reactor.
// Source: Kafka's Partition; KIP-392, KIP-497 (ISR changes), KIP-966.
#pragma once

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "broker/replication/acknowledgements.h"
#include "broker/replication/isr_state.h"
#include "broker/replication/replica_state.h"

namespace penstock::replication {

class Leader {
 public:
  // Both arguments outlive this. Call begin_epoch() next.
  Leader(ReplicaState& replica, const LeaderContext& context)
      : replica_(replica), acknowledgements_(replica, isr_, context) {}

  // Starts a leader epoch at the end of the log. `has_kept_leading` says that no other broker has led since
  // this object's previous epoch. Waiting writes keep waiting, because their records are still in the log.
  void begin_epoch(const LocalReplica& assignment, bool has_kept_leading, base::MonoTime now);
  // Takes other replicas or another ISR within the same leader epoch.
  void update(const LocalReplica& assignment);
  // Answers every waiting request with `error`.
  void fail_waiters(kafka::ErrorCode error);

  Acknowledgements& acknowledgements() { return acknowledgements_; }
  const IsrState& isr() const { return isr_; }
  // Advances the high watermark as far as possible, and answers the writes that need no longer wait.
  void advance_high_watermark(base::MonoTime now);
  // Right after an election, the high watermark may be behind the one that the previous leader returned.
  bool is_high_watermark_behind() const { return epoch_start_offset_ > replica_.stored().high_watermark(); }

  // REQUIRES: the read at fetch.offset found nothing wrong with the follower's log.
  void on_follower_fetch(const FollowerFetch& fetch, base::MonoTime now);
  // Returns whether producers wait for this follower, because it is in the ISR or about to join it.
  bool is_awaited(kafka::NodeId id, base::MonoTime now) const;
  // See IsrState::begin_idle(). Unlike other functions, end_idle() may be called by a ChangeWaiter.
  bool begin_idle(const FollowerFetch& fetch, IdleFollower& idle);
  void end_idle(const IdleFollower& idle) { isr_.end_idle(idle); }
  // Makes the idle followers outside the ISR fetch again, because they may have become eligible for it.
  void reconsider_followers() { isr_.interrupt_candidates(); }
  // Returns the lowest offset that a live follower has yet to fetch, in sync or not, or else INT64_MAX.
  kafka::Offset slowest_follower_offset(base::MonoTime now) const {
    return isr_.lowest_fetch_offset(now, replica_.config.replica_lag_max);
  }
  // Proposes to remove the followers that lag from the ISR.
  void check_isr(base::MonoTime now);
  // Returns the proposal for the controller that has come up since the last call.
  std::optional<IsrProposal> take_isr_proposal() { return std::exchange(isr_proposal_, std::nullopt); }
  void on_isr_answer(const IsrAnswer& answer, base::MonoTime now);
  // Makes acks=1 wait for `successor`, until the lease is confirmed after `until`. Returns whether the
  // successor can replace this leader without losing an acknowledged record.
  bool hand_over(kafka::NodeId successor, base::MonoTime until);
  // Returns the replica in `rack` from which a consumer should read `offset`, or kNoNode for this one.
  kafka::NodeId preferred_reader(std::string_view rack, kafka::Offset offset) const;

  // Moves the log start offset to `before`, where -1 means the high watermark. The followers do so later.
  DeleteOutcome delete_records(kafka::Offset before);
  // Returns the lowest log start offset of the replicas on active brokers.
  kafka::Offset low_watermark() const;
  // REQUIRES: low_watermark() is below `waiter.required`.
  void wait_low_watermark(CommitWaiter& waiter) { low_watermark_waiters_.add(waiter); }
  void answer_low_watermark_waiters();

 private:
  void offer_isr(std::vector<IsrMember> isr);

  ReplicaState& replica_;
  IsrState isr_;
  Acknowledgements acknowledgements_;
  kafka::Offset epoch_start_offset_{0};
  std::optional<IsrProposal> isr_proposal_;
  base::MonoTime isr_growth_at_{};  // After a refusal, no follower is proposed before this time.
  CommitWaiters low_watermark_waiters_;
};

}  // namespace penstock::replication
