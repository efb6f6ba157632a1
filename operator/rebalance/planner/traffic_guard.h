// Keeps count and byte balancing from making a broker hot, and so from reverting what traffic balancing has
// done. It is internal to the planner.
//
// A move may fill its destination up to Options::traffic_stop_percent above the mean. It may go beyond that
// by as much as its source is beyond it, so the excess traffic of the cluster never grows. A strict guard
// demands a margin on top, so that noise in the measurements starts no move in a cluster that has settled.
//
// Traffic that leaves a broker makes no room there, because the search for the cheapest moves relies on
// options only disappearing. The next guard sees that room.
//
// Lifetime: a guard serves one search. Its placement and its map must outlive it.
// Threads: one thread.
#pragma once

#include <cstdint>
#include <vector>

#include "operator/rebalance/planner/traffic_map.h"

namespace penstock::planner {

class TrafficGuard {
 public:
  TrafficGuard(const Placement& placement, TrafficMap& traffic, bool is_strict);

  // These remove the brokers that are too busy to take over the replica, or the leadership.
  void restrict_replica(int partition, int from, BrokerSet& candidates);
  void restrict_leader(int partition, BrokerSet& candidates);
  bool allows_replica(int partition, int from, int to) const;

  void move_replica(int partition, int from, int to);
  void move_leader(int partition, int to);

  // Returns the leaders as they were when the guard was created.
  const std::vector<int>& first_leaders() const { return first_leaders_; }
  bool has_refused() const { return has_refused_; }

 private:
  // Returns the spare traffic that a destination needs, or a negative number if any broker will do.
  std::int64_t needed_bytes(std::int64_t bytes, int from, bool is_home) const;
  // Returns whether the move only restores traffic that the destination has had before.
  bool is_return(int partition, int from, int to) const;
  void charge(int from, int to, std::int64_t bytes);
  void index_spare_bytes(int broker);

  const Placement& placement_;
  TrafficMap& traffic_;
  std::vector<int> first_leaders_;
  std::int64_t negligible_bytes_ = 0;
  std::vector<std::int64_t> spare_bytes_;
  std::vector<std::int64_t> excess_bytes_;
  // Element k holds the brokers with less than 2^k spare bytes per second.
  std::vector<BrokerSet> short_of_;
  BrokerSet refused_;  // It only avoids allocations.
  bool has_refused_ = false;
};

}  // namespace penstock::planner
