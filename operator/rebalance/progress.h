// What a caller asks of the rebalancing engine (rebalancer.h), and what the engine reports.
//
// Threads: all types are values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "operator/rebalance/planner/planner.h"
#include "operator/rebalance/reassignment.h"

namespace penstock::reconcile {

// A reason why no balancing move may start now.
struct BalanceHold {
  std::string reason;  // It is in CamelCase, such as RollingRestart.
  std::string message;
};

struct BalanceRequest {
  planner::Options goals = planner::Options::on_scale();
  // Each broker may copy this much in each direction, on top of the writes to the moving partitions.
  std::int64_t bytes_per_second = kMoveBytesPerSecond;
  // If the user has set the rate, this names the setting. The rate is then a hard limit that includes the
  // writes.
  std::string hard_limit_name{};
  std::size_t moves_max = kMovesMax;  // The limit includes the moves of other tools.
  // These topics move only to drain a broker. A trailing '*' matches any suffix.
  std::vector<std::string> excluded_topics{};
  // These brokers are drained first. A drain ignores holds, and its brokers may be fenced.
  std::set<std::int32_t> leaving{};
  // If it is not empty, balancing waits until all these brokers are unfenced, and uses no others.
  std::set<std::int32_t> brokers{};
  std::map<std::string, std::int32_t> replication_factors{};  // Other topics keep their replica counts.
  std::optional<BalanceHold> hold{};                          // The engine adds the holds that Kafka shows.
  bool elects_leaders = true;    // Without it, the engine does not balance traffic either.
  bool ignores_traffic = false;  // The engine then balances as if the brokers did not count their traffic.
  // Traffic moves start only after plans have called for them for a while. See traffic_watch.h.
  bool waits_for_lasting_gain = false;
};

struct FactorChange {
  std::string topic;
  std::optional<std::int32_t> factor{};  // Without a factor, the running moves finish and no other starts.
  bool is_paused = false;                // Too few brokers are available, so no move starts.
};

// This reason marks the progress of a cluster while a replication factor changes.
inline constexpr const char* kFactorChangeReason = "ReplicationFactorChange";

enum class BalanceState : std::uint8_t {
  kBalanced,     // Nothing is running, and no move would improve the placement.
  kWaiting,      // A hold prevents new moves. Earlier moves may still be running.
  kRebalancing,  // Moves or leader elections are in progress.
  kStalled,      // No running move catches up, or a drain has no possible move.
};

// Returns "Balanced", "Waiting", "Rebalancing" or "Stalled".
std::string_view to_string(BalanceState state);

struct CancelledMove {
  PartitionKey partition;
  std::string why;  // It is a clause, such as "destination broker 4 is unavailable".
};

struct BalanceProgress {
  BalanceState state = BalanceState::kBalanced;
  // These explain the states kWaiting and kStalled, or what slows the state kRebalancing down.
  std::string reason{};
  std::string message{};
  std::int64_t running_moves = 0;    // This counts all reassignments in the cluster.
  std::int64_t own_moves = 0;        // This counts the running moves that provably are Penstock's.
  std::int64_t remaining_moves = 0;  // This counts running and planned moves.
  std::int64_t remaining_bytes = 0;  // Replicas of unknown size count as empty.
  std::optional<std::int64_t> remaining_seconds{};  // It is unset while the moves are not expected to finish.
  std::optional<std::int64_t> copied_bytes{};       // It is unset if the sizes are unknown.
  std::optional<std::int64_t> bytes_per_second{};   // All new replicas together receive this much.
  // If the copies do not catch up with the writes, this is a throttle at which they would.
  std::optional<std::int64_t> required_bytes_per_second{};
  std::vector<planner::Note> notes{};  // They say what the plan does not achieve.
  // These describe what the latest step did.
  std::int64_t started_moves = 0;
  std::vector<CancelledMove> cancelled{};
};

}  // namespace penstock::reconcile
