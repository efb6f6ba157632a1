#include "operator/rebalance/planner/broker_traffic.h"

#include "operator/rebalance/planner/traffic_map.h"

namespace penstock::planner {

std::vector<BrokerTraffic> traffic_by_broker(const Snapshot& snapshot, const Options& options) {
  if (snapshot.traffic != TrafficState::kKnown) return {};
  const Placement placement(snapshot, options);
  TrafficMap traffic(placement);
  std::vector<BrokerTraffic> brokers(placement.brokers.size());
  for (int i = 0; i < std::ssize(placement.partitions); ++i) {
    const PlacedPartition& partition = placement.partitions[i];
    if (!partition.is_valid) continue;
    if (holds(partition.replicas, partition.leader)) traffic.move_leader(i, partition.leader);
    for (const int index : partition.replicas) {
      BrokerTraffic& broker = brokers[index];
      const std::int64_t bytes = traffic.replica_bytes(i, index);
      if (bytes <= broker.partition_bytes_per_second) continue;
      broker.topic = placement.topics[partition.topic].source->name;
      broker.partition = partition.source->index;
      broker.partition_bytes_per_second = bytes;
    }
  }
  traffic.refresh();
  const std::int64_t limit = percent_of(traffic.share(), 100 + options.traffic_start_percent);
  for (int index = 0; index < std::ssize(brokers); ++index) {
    BrokerTraffic& broker = brokers[index];
    broker.id = placement.brokers[index].id;
    broker.bytes_per_second = traffic.load_of(index);
    broker.mean_bytes_per_second = traffic.mean();
    broker.is_hot = broker.bytes_per_second > limit && traffic.client_bytes() >= kBusyClientBytesPerSecond;
    // The planner leaves a broker alone that has little more than its busiest partition.
    const bool is_near_partition =
        broker.bytes_per_second <=
        percent_of(traffic.reference_of(index), 100 + Options().traffic_start_percent);
    broker.is_caused_by_one_partition =
        broker.is_hot && (broker.partition_bytes_per_second > limit || is_near_partition);
  }
  return brokers;
}

}  // namespace penstock::planner
