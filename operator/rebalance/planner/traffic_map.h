// The traffic of each replica and broker of a placement, in bytes per second. It is internal to the planner.
//
// Each replica receives the partition's writes. The leader also sends them to each follower, and serves the
// consumers that do not read in their zone. A replica that moves takes its consumers and its leadership
// along.
//
// Lifetime: a TrafficMap refers to its placement, which must outlive it.
// Threads: one thread.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "operator/rebalance/planner/placement.h"

namespace penstock::planner {

inline std::int64_t percent_of(std::int64_t value, int percent) { return value / 100 * percent; }

class TrafficMap {
 public:
  // Each partition starts with its preferred leader.
  explicit TrafficMap(const Placement& placement);

  // Catches up with the changes of the placement that move_replica() has not reported.
  void refresh();

  int leader_of(int partition) const { return rows_[partition].leader; }
  std::vector<int> leaders() const;
  // Returns the traffic that a leader change shifts.
  std::int64_t leadership_bytes(int partition) const { return rows_[partition].leadership_bytes; }
  std::int64_t replica_bytes(int partition, int broker) const;
  // Returns an upper bound for the traffic of any of the partition's replicas.
  std::int64_t replica_bytes_max(int partition) const;

  std::int64_t load_of(int broker) const { return loads_[broker]; }
  const std::vector<std::int64_t>& loads() const { return loads_; }
  // Returns the mean traffic of the active brokers.
  std::int64_t mean() const { return mean_; }
  // Returns the mean, or Options::traffic_bytes_min if that is higher.
  std::int64_t share() const;
  // Returns the traffic that a broker is measured against: its share, or that of its busiest replica.
  std::int64_t reference_of(int broker) const;
  // Returns 1% of the average replica's traffic. A broker's share of such replicas has no effect on its load.
  std::int64_t negligible_bytes() const { return negligible_bytes_; }
  // Returns the bytes that all producers and consumers transfer.
  std::int64_t client_bytes() const { return client_bytes_; }

  void move_leader(int partition, int to);
  // The caller changes the placement.
  void move_replica(int partition, int from, int to);

 private:
  struct Row {
    std::int64_t bytes_in = 0;
    std::int64_t leader_bytes_out = 0;
    std::int64_t leadership_bytes = 0;
    int leader = kNoBroker;
    std::vector<std::pair<int, std::int64_t>> zone_bytes_out;  // The first of a pair is a broker.
  };

  int heir_of(const PlacedPartition& partition, const Row& row, int broker) const;

  const Placement& placement_;
  std::vector<Row> rows_;
  std::vector<std::int64_t> loads_;
  std::vector<int> giants_;  // One replica of these partitions may have more than a broker's share.
  std::int64_t mean_ = 0;
  std::int64_t negligible_bytes_ = 0;
  std::int64_t client_bytes_ = 0;
};

}  // namespace penstock::planner
