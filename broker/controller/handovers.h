// The leader changes that wait until the successor has every record that the leader has acknowledged.
// docs/adr/0038-isolated-leaders.md has the protocol.
//
// A decision that is deferred must be repeated, so a handover that is no longer wanted simply expires.
//
// Threads: It belongs to the control reactor of the active controller.
// Bounds: It has an entry for each leader change that was wanted in the last two seconds.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "broker/controller/partition_change.h"
#include "broker/health/demotion.h"
#include "broker/health/report.h"
#include "kafka/ids.h"

namespace penstock::metadata {

// Repeat a deferred decision after this time.
inline constexpr base::Duration kHandoverRetryInterval = base::milliseconds(100);
inline constexpr std::size_t kHandoversPerResponseMax = 2000;

class Handovers {
 public:
  void activate(kafka::LeaderEpoch controller_epoch);

  // Returns whether the partition must keep its leader for now, and then requests the handover.
  bool defers(const PartitionChange& change, std::int32_t successor);
  // Does the same for a leader that is shutting down, for which any successor suffices.
  bool defers_shutdown(const PartitionChange& change);
  static bool has_successor(const PartitionChange& change);
  // If any replica is ready to take over, this keeps the others from being elected and returns true.
  bool prefer_ready(PartitionChange& change) const;
  // Returns how often defers() has returned true. Compare it before and after a decision.
  std::uint64_t deferrals() const { return deferrals_; }
  bool is_empty() const { return by_leader_.empty(); }

  // Notes the handovers that the sender of a report has prepared.
  void record(const health::Report& report, base::MonoTime now);
  // Applies the timeouts. Call it once in each report interval.
  void expire(const health::Causes& demoted, base::MonoTime now);
  // Returns up to 2,000 of the leader's handovers. Those that are ready come last, to renew its promise.
  std::vector<health::Handover> requests_for(kafka::NodeId leader) const;

 private:
  struct Move {
    base::Uuid topic_id;
    std::int32_t partition = 0;
    std::int32_t leader_epoch = 0;
    std::int32_t successor = 0;
    friend auto operator<=>(const Move&, const Move&) = default;
  };
  struct Progress {
    std::int64_t id = 0;
    // Decisions have no clock, so expire() sets these two.
    std::optional<base::MonoTime> wanted_at{};
    std::optional<base::MonoTime> started_at{};
    std::optional<base::MonoTime> ready_at{};
    bool is_logged = false;
  };

  std::map<kafka::NodeId, std::map<Move, Progress>> by_leader_;
  std::int64_t last_id_ = 0;
  std::uint64_t deferrals_ = 0;
};

}  // namespace penstock::metadata
