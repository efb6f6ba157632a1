#include "cli/reassign/snapshot.h"

namespace penstock::reassign {

namespace {

planner::Broker to_planner_broker(const view::Broker& broker) {
  planner::Broker result{
      .id = broker.id,
      .rack = broker.rack,
      .state = broker.is_fenced ? planner::BrokerState::kFenced : planner::BrokerState::kActive};
  for (const view::LogDir& dir : broker.log_dirs) {
    if (dir.error != kafka::ErrorCode::kNone || dir.total_bytes.value_or(0) <= 0 || !dir.usable_bytes)
      continue;
    result.capacity_bytes = result.capacity_bytes.value_or(0) + *dir.total_bytes;
    result.used_bytes = result.used_bytes.value_or(0) + *dir.total_bytes - *dir.usable_bytes;
    result.log_bytes = result.log_bytes.value_or(0) + dir.bytes;
  }
  return result;
}

}  // namespace

planner::Snapshot snapshot_of(const view::Cluster& cluster) {
  planner::Snapshot snapshot;
  for (const view::Broker& broker : cluster.brokers) snapshot.brokers.push_back(to_planner_broker(broker));
  for (const view::Topic& topic : cluster.topics) {
    planner::Topic& converted = snapshot.topics.emplace_back();
    converted.name = topic.name;
    for (const view::Partition& partition : topic.partitions) {
      converted.partitions.push_back({.index = partition.index,
                                      .leader = partition.leader.value_or(-1),
                                      .replicas = partition.replicas,
                                      .isr = partition.in_sync,
                                      .adding = partition.adding,
                                      .removing = partition.removing,
                                      .size_bytes = partition.bytes()});
    }
  }
  return snapshot;
}

void assume_healthy(planner::Partition& partition) {
  for (const std::int32_t id : partition.removing) std::erase(partition.replicas, id);
  partition.adding.clear();
  partition.removing.clear();
  partition.isr = partition.replicas;
  partition.leader = partition.replicas.empty() ? -1 : partition.replicas.front();
}

}  // namespace penstock::reassign
