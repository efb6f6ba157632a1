// Gives the planner's test clusters a skewed load, and measures it independently of the planner.
//
// Threads: pure functions. Broker IDs are indexes into Snapshot::brokers.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <vector>

#include "tests/unit/operator/rebalance/planner/simulated_cluster.h"

namespace penstock::planner::simulated {

// The topic of rank k receives 1/k^exponent of the first one's writes, and has one to three consumer groups.
// In a third of the topics, the keys are skewed too.
inline void add_zipf_traffic(Snapshot& cluster, base::Random& random, double exponent,
                             std::int64_t first_bytes_in = 100 * kMiB) {
  cluster.traffic = TrafficState::kKnown;
  for (int rank = 1; Topic & topic : cluster.topics) {
    const double bytes_in = static_cast<double>(first_bytes_in) / std::pow(rank++, exponent);
    const int groups = between(random, 1, 3);
    const int skew_percent = between(random, 0, 2) == 0 ? 80 : 0;
    for (Partition& one : topic.partitions) {
      const double share = (100 + between(random, -skew_percent, skew_percent)) / 100.0;
      one.traffic.bytes_in = std::llround(bytes_in * share / static_cast<double>(topic.partitions.size()));
      one.traffic.leader_bytes_out = groups * one.traffic.bytes_in;
    }
  }
}

// Returns six brokers with even counts, and 8 to 60 topics of 1 to 12 partitions with three replicas.
inline Snapshot zipf_cluster(base::Random& random) {
  Snapshot cluster = cluster_of(6, between(random, 0, 1) * 3);
  constexpr std::array kPartitions = {1, 1, 2, 3, 3, 4, 6, 12};
  for (int topics = between(random, 8, 60); topics > 0; --topics)
    add_striped_topic(cluster, kPartitions[random.below(kPartitions.size())], 3, between(random, 0, 5));
  cluster = after(cluster, plan(cluster, Options::on_scale()));
  add_zipf_traffic(cluster, random, between(random, 8, 14) / 10.0);
  return cluster;
}

struct MeasuredTraffic {
  std::vector<std::int64_t> brokers;
  std::int64_t largest_partition = 0;

  // Returns the busiest broker's traffic relative to the mean, or to the largest partition's if that is more.
  double peak() const {
    const std::int64_t mean = std::reduce(brokers.begin(), brokers.end()) / std::ssize(brokers);
    return static_cast<double>(std::ranges::max(brokers)) /
           static_cast<double>(std::max(mean, largest_partition));
  }
};

inline MeasuredTraffic measure_traffic(const Snapshot& cluster) {
  MeasuredTraffic measured{.brokers = std::vector<std::int64_t>(cluster.brokers.size())};
  for (const Topic& topic : cluster.topics) {
    for (const Partition& one : topic.partitions) {
      const std::int64_t led = one.traffic.bytes_in * std::ssize(one.replicas) + one.traffic.leader_bytes_out;
      for (const std::int32_t id : one.replicas)
        measured.brokers[id] += id == one.replicas.front() ? led : one.traffic.bytes_in;
      for (const auto& [id, bytes] : one.traffic.zone_bytes_out) measured.brokers[id] += bytes;
      measured.largest_partition = std::max(measured.largest_partition, led);
    }
  }
  return measured;
}

}  // namespace penstock::planner::simulated
