// Tells how much sustained traffic each broker has, and whether one partition is the cause of a hot broker.
//
// Threads: a pure function. Bounds: it sorts the partitions once. Errors: none.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "operator/rebalance/planner/planner.h"

namespace penstock::planner {

// The rates are network bytes per second, in and out, with replication.
struct BrokerTraffic {
  std::int32_t id = 0;
  std::int64_t bytes_per_second = 0;
  std::int64_t mean_bytes_per_second = 0;  // This is the mean of all active brokers.
  // The broker is more than Options::traffic_start_percent above the mean, and its traffic is not small.
  bool is_hot = false;
  // The busiest replica alone would make any broker hot, so no reassignment can even out the traffic.
  bool is_caused_by_one_partition = false;
  // These describe the broker's busiest replica. The topic is empty if the broker has no traffic.
  std::string topic;
  std::int32_t partition = -1;
  std::int64_t partition_bytes_per_second = 0;
};

// Returns the brokers in ascending order of ID, or none unless the snapshot's traffic is known. It uses the
// current leaders, and counts running reassignments as finished.
std::vector<BrokerTraffic> traffic_by_broker(const Snapshot& snapshot, const Options& options = {});

}  // namespace penstock::planner
