// Converts a view of a cluster into the partition planner's input.
//
// Threads: pure functions. Bounds: linear in the number of replicas. Errors: none.
#pragma once

#include "kafka/client/cluster.h"
#include "operator/rebalance/planner/planner.h"

namespace penstock::reassign {

// Brokers are active or fenced, as in the view. Sizes that the view lacks stay unknown. Disk usage is right
// only if the view has all topics.
planner::Snapshot snapshot_of(const view::Cluster& cluster);

// Makes a partition look as it will when its reassignment has finished and all its replicas are in sync.
void assume_healthy(planner::Partition& partition);

}  // namespace penstock::reassign
