// Elects the replica with the most complete log when no replica is known to have every committed record.
// docs/adr/0037-unclean-recovery.md has the rules. It also ends the wait for a last leader that does not
// return.
//
// Threads: It belongs to the control reactor of the active controller.
// Bounds: It has one entry for each replica of an offline partition. A call of plan() examines at most
// ControllerOptions::moves_per_turn partitions.
// Source: KIP-966.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "broker/controller/broker_heartbeats.h"
#include "broker/controller/decide/view.h"
#include "broker/controller/due_work.h"
#include "kafka/messages/alter_partition_request.h"

namespace penstock::metadata {

class UncleanRecovery {
 public:
  using Key = std::pair<base::Uuid, std::int32_t>;  // It has a topic ID and a partition index.

  static bool applies_to(const ControllerView& view, const Partition& partition);

  void activate(const ControllerView& view);
  // Call it after each record has been replayed.
  void notice(const ControllerView& view, const Record& record);
  // Keeps the log ends in the request, unless their broker epoch or leader epoch is stale.
  void record(const ControllerView& view, const kafka::AlterPartitionRequest& request);

  // Returns some of the elections that are due. Call it again at next_deadline().
  DueWork plan(const ControllerView& view, const BrokerHeartbeats& heartbeats, base::MonoTime now);
  base::MonoTime next_deadline() const { return is_changed_ || cursor_ ? base::MonoTime() : next_sweep_at_; }

  // Returns `candidate`, unless the reports show that a replica that can lead has a more complete log.
  // It never returns a replica that cannot open its log, and returns kNoLeader if there is no other.
  std::int32_t best_replica(const ControllerView& view, const Key& key, std::int32_t candidate) const;

 private:
  using LogEnd = kafka::AlterPartitionRequest::LogEnd;
  struct Report {
    kafka::BrokerEpoch broker_epoch{};
    LogEnd end{};
  };
  struct Offline {
    std::map<std::int32_t, Report> reports;
    std::optional<base::MonoTime> electable_since;
    std::optional<base::MonoTime>
        awaiting_since;  // Since then, only the wait for the last leader is in the way.
    std::map<std::int32_t, base::MonoTime> starting_at;  // When each broker was last seen starting.
  };

  // Returns null unless the broker's current incarnation has reported its log in the current leader epoch.
  static const LogEnd* log_end(const ControllerView& view, const Partition& partition, const Offline& offline,
                               std::int32_t broker);
  static bool is_unopened(const ControllerView& view, const Offline& offline, std::int32_t broker);
  // Returns whether the most complete log that was reported is on a broker that is now down or restarting.
  static bool is_best_log_unavailable(const ControllerView& view, const Partition& partition,
                                      const Offline& offline);
  // Returns how long after `since` the election may wait for replicas that have not reported or cannot lead
  // yet.
  static base::Duration wait_max(const ControllerView& view, const PartitionChange& change,
                                 const Offline& offline, base::MonoTime since);

  // Returns until when the other eligible leader replicas wait for the last leader, or nullopt if none does.
  static std::optional<base::MonoTime> last_leader_deadline(const ControllerView& view,
                                                            const PartitionChange& change, Offline& offline,
                                                            base::MonoTime now);

  std::map<Key, Offline> offline_;
  bool is_changed_ = false;    // Another sweep over the offline partitions is due.
  std::optional<Key> cursor_;  // The current sweep continues here.
  base::MonoTime next_sweep_at_ = base::MonoTime::max();
};

}  // namespace penstock::metadata
