// The deterministic core of the rebalancing engine: decides which moves of a plan start now, which running
// moves are cancelled and which leaders are elected, and describes the progress.
//
// Threads: one. It reads no clock and does no I/O.
// Bounds: the memory has up to kCooldownsMax cooldowns, and the elections of the last 10 s.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "operator/rebalance/factor_queue.h"
#include "operator/rebalance/supervision.h"

namespace penstock::reconcile {

// A partition that has moved is not moved again for its size or its traffic during this time.
inline constexpr std::int64_t kCooldownMs = 3'600'000;
inline constexpr std::size_t kCooldownsMax = 10'000;
// Each leader change of an internal topic moves a coordinator, so only this many happen in 2 s.
inline constexpr std::size_t kCoordinatorChangesMax = 5;
// One step reorders, and elects the leaders of, at most this many partitions.
inline constexpr std::size_t kLeaderChangesMax = 250;

// Returns how many copies one broker may receive, and how many it may send, at the same time.
std::size_t broker_moves_max(std::size_t moves_max);

// What one decision leaves to the next. Losing it delays cancellations and stall reports, and nothing else.
struct RebalanceMemory {
  struct Election {
    std::int32_t broker = -1;
    std::int64_t at_ms = 0;
  };

  MoveWatch watch;
  FactorQueue factor_changes;
  std::map<PartitionKey, std::int64_t> moved_at_ms;
  std::map<PartitionKey, Election> elections;
  std::int64_t coordinator_window_start_ms = 0;
  std::size_t coordinator_changes = 0;

  // Returns the partitions that have moved recently, and forgets the others.
  std::set<PartitionKey> cooling_down(std::int64_t now_ms);
};

RebalanceDecision decide_rebalance(const RebalanceObservation& seen, const BalanceRequest& request,
                                   RebalanceMemory& memory);

// Returns the time that the busiest broker needs for the plan at the throttle's rate.
std::int64_t throttled_seconds(const planner::Plan& plan, std::int64_t bytes_per_second);

}  // namespace penstock::reconcile
