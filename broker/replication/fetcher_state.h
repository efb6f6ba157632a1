// What a follower asks one leader for, and what it does with the answers: a deterministic core over the
// partitions of one reactor. Requests come out, answers and the time go in.
//
// Each partition is fetched from the end of its log, with the epoch of its last record; where the leader's
// log differs it says so in place of records, and the partition truncates (KIP-320). Out of range, the leader
// is asked where its log begins and ends. What does not fit is refused: such a partition waits, and after a
// few refusals in a row it stops until the next leader epoch.
//
// A request examines only the partitions that were added, were in a response, are catching up, or have
// reported a change from outside this class, such as a new log start offset
// (Partition::report_next_change()).
//
// A compacted partition that may have missed a tombstone or a transaction marker (GapGuard) fetches its whole
// log again (LogRefetch). One whose next offset has moved to remote storage restarts its log (TieredRestart).
//
// Lifetime: the PartitionSet outlives it. Threads: the set's reactor.
// Bounds:   one request at a time; bytes as the options say. A partition that failed waits longer each time,
//           up to backoff_max. Four partitions are refetched and four restarted at a time.
// Source:   Kafka's AbstractFetcherThread, ReplicaFetcherThread; KIP-903 (the broker epoch in fetches).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "broker/replication/follower_session.h"
#include "broker/replication/gap_guard.h"
#include "broker/replication/log_refetch.h"
#include "broker/replication/quota_turn.h"
#include "broker/replication/response_slices.h"
#include "broker/replication/tiered_restart.h"
#include "broker/replication/types.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"

namespace penstock::replication {

class Partition;
class PartitionSet;

// Each class has its own fetchers and connections, so that no client's records wait behind a copy.
enum class FetchClass : std::uint8_t {
  kInSync,
  kBulk,  // The replica is catching up outside the ISR, or a restore or a mirror fills its topic.
};
FetchClass fetch_class_of(const Partition& partition, bool keeps_up);

struct FetcherOptions {
  kafka::NodeId self{};
  FetchClass fetch_class = FetchClass::kInSync;
  std::int32_t partition_bytes_max = 1 << 20;
  std::int32_t response_bytes_max = 10 << 20;
  std::int32_t bytes_min = 1;
  std::int32_t wait_max_ms = 500;
  base::Duration backoff_max = base::seconds(1);
};

class FetcherState {
 public:
  struct Followed {
    std::string topic;
    kafka::LeaderEpoch epoch;
    kafka::LeaderEpoch first_epoch;  // The log has followed this leader without interruption since then.
    base::MonoTime not_before{};
    std::uint32_t failures = 0;  // In a row.
    std::uint32_t refusals = 0;  // Of what the leader sent, in a row.
    bool is_out_of_range = false;
    bool needs_restart = false;     // The leader has the next offset only in remote storage.
    bool has_caught_up = false;     // With what is committed.
    bool has_stopped = false;       // Until the next epoch.
    bool lacks_disk_space = false;  // The leader's last records were dropped for lack of it.
    base::MonoTime caught_up_at = base::MonoTime::min();
    std::optional<base::MonoTime> flush_awaited_since{};
    GapGuard gaps{};
    std::optional<kafka::Offset> epoch_start{};   // A refetch has learned where the leader's epoch starts.
    std::optional<kafka::Offset> refetch_from{};  // It is set while a refetch waits for its turn.
    std::shared_ptr<LogRefetch> refetch{};
    std::uint32_t refetch_failures = 0;  // In a row.
    bool has_skipped = false;            // See skips_uploaded_records().

    FollowerPosition position(const Partition& partition) const;
    bool keeps_up(base::MonoTime now) const;
    // Returns true if the log is known to have every record that the leader can have compacted.
    bool has_all_committed(const Partition& partition, kafka::Offset high_watermark) const;
    FetchClass fetch_class(const Partition& partition, base::MonoTime now) const;
    bool is_waiting_for_refetch() const { return refetch_from || (refetch && !refetch->wants_records()); }
  };
  // A request adds at most this many partitions to the session, so that it stalls neither reactor.
  static constexpr std::size_t kAdditionsMax = 1000;
  using Released = std::map<PartitionKey, Followed>;

  FetcherState(PartitionSet& set, FetcherOptions options);

  // A partition that follows this leader; again with each newer epoch. False when that is known.
  bool add(const PartitionKey& key, std::string topic, kafka::LeaderEpoch epoch);
  void remove(const PartitionKey& key);
  // Removes the partitions that have changed their class, for adopt() of that class's fetcher. A refetch or a
  // restart ends first. REQUIRES: no request is in flight.
  Released release_reclassified(base::MonoTime now);
  void adopt(Released partitions);
  bool is_empty() const { return followed_.empty(); }
  std::size_t size() const { return followed_.size(); }

  // When a request can be made; MonoTime::max() when only an event can change that.
  base::MonoTime due(base::MonoTime now);
  // nullopt when no partition is ready.
  std::optional<kafka::FetchRequest> make_request(kafka::BrokerEpoch epoch, base::MonoTime now,
                                                  std::int64_t wall_ms);
  // Exactly one of the two follows a request.
  void on_response(const kafka::FetchResponse& response, base::MonoTime now, std::int64_t wall_ms);
  // Takes records that take_slices() removed from that response. Call it before the next request.
  void on_slice(const ResponseSlice& slice, base::MonoTime now, std::int64_t wall_ms);
  // No connection, or no answer in time. Not `is_failure`: we broke it off ourselves.
  void on_no_response(base::MonoTime now, bool is_failure);

  // Partitions that were out of range: both requests are sent, then the answers handed in together. nullopt
  // in place of an answer: there was none.
  bool has_lookups() const;
  kafka::ListOffsetsRequest make_lookup(std::int64_t timestamp) const;
  void on_lookups(const std::optional<kafka::ListOffsetsResponse>& earliest,
                  const std::optional<kafka::ListOffsetsResponse>& latest, base::MonoTime now);

  // Collects the refetches that have ended, and returns new ones, which the caller must run. Call before
  // due().
  std::vector<std::shared_ptr<LogRefetch>> update_refetches(base::MonoTime now);
  void cancel_refetches();
  bool has_refetches() const { return !refetching_.empty(); }

  // Returns the restarts that may begin now. The caller runs each, and reports its outcome.
  std::vector<TieredRestart> take_restarts();
  void on_restart_ended(const TieredRestart& restart, const base::Result<>& outcome, base::MonoTime now);

 private:
  using Answer = kafka::FetchResponse::PartitionData;

  // Null unless it is here and follows in the epoch that `followed` is about.
  Partition* follower(const PartitionKey& key, const Followed& followed) const;
  // A replica that is in the ISR or about to join it is never throttled, because producers wait for it.
  bool is_throttled(const Partition& partition, const Followed& followed, base::MonoTime now) const;
  // Returns when the throttled partitions may be fetched, and counts the time that they have waited.
  base::MonoTime throttled_until(base::MonoTime now);
  base::MonoTime due_of(const PartitionKey& key, const Followed& followed, base::MonoTime now);
  // Brings the session up to date for one partition. Returns false if the next request must do so again.
  bool examine(const PartitionKey& key, base::MonoTime now, base::Duration& wait_max);
  // Returns whether the partition may be fetched now. If it may be soon, this lowers `wait_max`.
  bool is_ready(const Partition& partition, Followed& followed, base::MonoTime now, base::Duration& wait_max);
  void take(const PartitionKey& key, const Answer& answer, std::optional<kafka::Offset> from,
            base::MonoTime now, std::int64_t wall_ms);
  void take_records(Partition& partition, Followed& followed, const Answer& answer, base::MonoTime now,
                    std::int64_t wall_ms);
  // Returns whether an empty replica starts behind the last uploaded segment (KIP-1023).
  bool skips_uploaded_records(const Partition& partition, const Followed& followed) const;
  void schedule_restart(const PartitionKey& key, Followed& followed);
  // Returns false, and schedules a refetch, if the records must not be appended.
  bool check_gaps(Partition& partition, Followed& followed, const LeaderData& data, GapGuard::Time received);
  void take_refetched(Partition& partition, Followed& followed, const Answer& answer,
                      GapGuard::Time received);
  void spend_quota(const Partition& partition, const Followed& followed, const LeaderData& data,
                   base::MonoTime now);
  static void abandon_refetch(Followed& followed);
  static void finish_refetch(const Partition& partition, Followed& followed, base::MonoTime now);
  void truncate(Partition& partition, Followed& followed, const Answer& answer, base::MonoTime now);
  void back_off(Followed& followed, base::MonoTime now) const;
  void refuse(const Partition& partition, Followed& followed, const base::Error& error, base::MonoTime now);
  void restart(const PartitionKey& key, Followed& followed, std::optional<kafka::Offset> earliest,
               std::optional<kafka::Offset> latest, base::MonoTime now);

  PartitionSet& set_;
  const FetcherOptions options_;
  std::map<PartitionKey, Followed> followed_;
  // These partitions had a refetch, waiting or running, at the last update_refetches() or have got one since.
  std::set<PartitionKey> refetching_;
  // These partitions wait for a restart, unless they have been removed or have a new leader epoch.
  std::set<PartitionKey> restarts_waiting_;
  std::set<PartitionKey> restarts_running_;
  // These partitions may have changed their class, or have been removed.
  std::set<PartitionKey> reclassified_;
  // The next request examines these partitions, which may have been removed.
  const std::shared_ptr<std::set<PartitionKey>> unsettled_ = std::make_shared<std::set<PartitionKey>>();
  // These partitions back off, or wait to be added to the session, until that time. An entry may be outdated.
  std::set<std::pair<base::MonoTime, PartitionKey>> postponed_;
  std::size_t additions_ = 0;  // The request that is being built adds this many partitions.
  FollowerSession session_;
  QuotaTurn throttle_turn_;
  bool requests_throttled_ = false;    // The request that is being built includes a throttled partition.
  bool requests_unthrottled_ = false;  // The request has a lagging partition that is not throttled.
  GapGuard::Time requested_;           // When the last fetch request was created.
  base::MonoTime shortage_check_at_{};
  std::optional<base::MonoTime> skips_failing_since_;
  base::MonoTime skips_paused_until_;
  // The leader itself did not answer.
  base::MonoTime not_before_{};
  std::uint32_t failures_ = 0;
};

}  // namespace penstock::replication
