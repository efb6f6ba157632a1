// Evens out the numbers of replicas and preferred leaders on the active brokers. It is internal to the
// planner.
//
// The result is optimal in this order: the balance of each topic, the balance of the totals, and the number
// of copies or leader changes. Only disk limits and the traffic guard can make it fall short of that.
//
// Full volumes leave almost every broker with its own count, and proving that each is the best possible takes
// a search of the whole cluster. So once disk space or traffic has ruled out a move, the search has a budget.
// Every chain that it applies until then is safe and makes the counts more even.
//
// Threads: one thread for each placement.
#pragma once

#include <cstdint>
#include <vector>

#include "operator/rebalance/planner/placement.h"
#include "operator/rebalance/planner/traffic_guard.h"

namespace penstock::planner {

struct SearchBudget {
  std::int64_t steps_left = 0;  // The last phase of a search can make it negative.
  bool is_cut_short = false;    // A search has stopped before it found the best balance.
};

// Without Options::balance_counts, this only chooses better brokers for the changes of other goals.
// It returns whether a lack of disk space ruled out any move. `guard` is null if traffic is ignored.
bool balance_replicas(Placement& placement, SearchBudget& budget, TrafficGuard* guard);

// Returns the preferred leader of each partition. Without Options::balance_counts, only partitions whose
// replicas have changed get another one. The budget applies only if the replicas `lacked_space`, or once
// `guard` has refused a change.
std::vector<int> balance_leaders(const Placement& placement, bool lacked_space, SearchBudget& budget,
                                 TrafficGuard* guard);

}  // namespace penstock::planner
