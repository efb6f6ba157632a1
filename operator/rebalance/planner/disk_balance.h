// The goals that depend on disk usage: disk relief and byte balancing. It is internal to the planner.
//
// Both are greedy. They skip partitions that are being reassigned or are cooling down, and brokers whose
// capacity is unknown.
//
// Threads: one thread for each placement.
#pragma once

#include "operator/rebalance/planner/notes.h"
#include "operator/rebalance/planner/placement.h"
#include "operator/rebalance/planner/traffic_guard.h"

namespace penstock::planner {

// Moves replicas off volumes that are above the disk limit, even if that makes the replica counts uneven.
void relieve_disks(Placement& placement, Notes& notes);

// Evens out disk usage. With Options::balance_counts it keeps the counts as even as they are, which usually
// means swapping a large replica for a small one. `guard` is null if traffic is ignored. A guard can refuse
// almost every move, so the search then stops when `steps_left` is used up.
void balance_bytes(Placement& placement, TrafficGuard* guard, std::int64_t& steps_left);

}  // namespace penstock::planner
