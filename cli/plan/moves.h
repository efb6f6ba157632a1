// Predicts the partition reassignments that manifests cause, with the planner that the operator uses.
//
// One plan covers a cluster, because scaling and replication factor changes affect each other. Its copies
// are then attributed to the KafkaTopics that raise a replication factor, and the rest to the KafkaCluster.
//
// Threads: pure functions. Bounds: one run of the planner per cluster, and none if nothing would move.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/plan/plan.h"

namespace penstock::plan {

struct Target;

struct MoveTotals {
  std::int64_t moves = 0;
  std::int64_t copies = 0;
  std::optional<std::int64_t> bytes = 0;  // It is unset if the size of a copied partition is unknown.
  std::int64_t seconds = 0;
  std::int64_t bytes_per_second = 0;
};

struct PredictedMoves {
  std::set<std::int32_t> leaving;
  std::int32_t joining = 0;
  bool is_balancing_off = false;
  bool rebalances = false;  // The change makes the operator balance the cluster.
  bool guesses_racks = false;
  // The busiest broker has this many bytes per second now, and after the moves. They are unset if unknown.
  std::optional<std::int64_t> peak_traffic_before, peak_traffic_after;
  MoveTotals cluster;
  std::map<std::string, MoveTotals> topics;
  std::vector<std::string> notes;
};

PredictedMoves predict_moves(const Target& target);

// Adds the steps of the KafkaCluster. REQUIRES: target.parsed is set.
void add_move_steps(const Target& target, Steps& steps);

// Returns a step of the effect kMove whose text is `prefix` followed by the totals.
Step move_step(const std::string& prefix, const MoveTotals& totals);

}  // namespace penstock::plan
