// Supplies the planner with the traffic of a cluster, and remembers what successive plans need: how long a
// remedy has been due, what the notes have named, and the traffic before a lull. Losing that memory delays
// traffic balancing, and lets count balancing proceed during a lull.
//
// Threads: one. It reads no clock and does no I/O.
// Bounds: it keeps one reading, and a second one during a lull. Each has an entry for each busy partition.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "operator/rebalance/planner/planner.h"

namespace penstock::view {
struct ClusterTraffic;
}

namespace penstock::reconcile {

// Unattended balancing changes leaders, or copies replicas, once plans have called for it for this long.
inline constexpr std::int64_t kLeaderRemedyDelayMs = 600'000;
inline constexpr std::int64_t kCopyRemedyDelayMs = 1'800'000;
// Traffic that stays unknown for this long, as with a wrong clock, no longer holds up the other goals.
inline constexpr std::int64_t kUnknownTrafficWaitMaxMs = 1'500'000;
// A quiet cluster keeps the placement for its last traffic for this long, which covers a weekend.
inline constexpr std::int64_t kLullMaxMs = std::int64_t{72} * 3'600'000;

struct TrafficReading {
  planner::TrafficState state = planner::TrafficState::kUncounted;
  std::string gap;                // This clause says why the traffic is unknown.
  std::int64_t client_bytes = 0;  // All producers and consumers together transfer this much per second.
  std::map<std::string, std::map<std::int32_t, planner::PartitionTraffic>> topics;
  std::set<std::int32_t> brokers;  // These have reported.
};

// REQUIRES: the reports were read with their history.
TrafficReading to_traffic_reading(view::ClusterTraffic reports);

// The traffic stays unknown if a broker that has replicas has not reported, because its part is missing.
void add_traffic(const TrafficReading& reading, planner::Snapshot& snapshot);

class TrafficWatch {
 public:
  void record(TrafficReading reading, std::int64_t now_ms);

  // Plans with the recorded traffic, and continues what the previous plan has begun. If
  // `waits_for_lasting_gain`, traffic moves start only after the delays above.
  planner::Plan plan(planner::Snapshot snapshot, planner::Options goals, bool waits_for_lasting_gain,
                     std::int64_t now_ms);

 private:
  // Measures how long a remedy has been due. Time in which it is not due counts double against that, so noise
  // near a threshold neither starts a remedy nor postpones it indefinitely.
  struct DueTime {
    std::int64_t ms = 0;
    bool was_due = false;

    void advance(bool is_due, std::int64_t elapsed_ms, std::int64_t delay_ms);
  };

  std::shared_ptr<const TrafficReading> latest_ = std::make_shared<TrafficReading>();
  std::shared_ptr<const TrafficReading> busy_;  // This is the latest reading that was not quiet.
  std::int64_t busy_at_ms_ = 0;
  planner::Momentum momentum_;
  std::optional<planner::HotSpots> hot_spots_;
  DueTime leaders_due_;
  DueTime copies_due_;
  std::int64_t planned_at_ms_ = 0;
  std::optional<std::int64_t> unknown_since_ms_;
};

}  // namespace penstock::reconcile
