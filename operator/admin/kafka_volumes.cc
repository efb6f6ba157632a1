// The calls of KafkaTopicAdmin that read the brokers' volumes and traffic.
#include "base/saturating.h"
#include "kafka/client/traffic.h"
#include "operator/admin/kafka_answers.h"
#include "operator/admin/kafka_topic_admin.h"

namespace penstock::reconcile {

using base::Result;

aio::Task<Result<std::vector<VolumeState>>> KafkaTopicAdmin::describe_volumes(
    std::vector<std::int32_t> brokers, std::map<std::string, std::int32_t> topics) {
  std::vector<view::TopicPartition> wanted;
  for (const auto& [name, partitions] : topics) {
    for (std::int32_t i = 0; i < partitions; ++i) wanted.push_back({name, i});
  }
  std::vector<VolumeState> volumes;
  for (const std::int32_t broker : brokers) {
    CO_TRY_ASSIGN(const auto dirs, co_await view::describe_log_dirs(client_, broker, wanted));
    for (const view::LogDir& dir : dirs) {
      if (dir.error != kafka::ErrorCode::kNone || dir.total_bytes <= 0 || !dir.usable_bytes) continue;
      VolumeState& volume = volumes.emplace_back(VolumeState{broker, *dir.total_bytes, *dir.usable_bytes});
      for (const view::ReplicaSize& replica : dir.replicas)
        volume.topics[replica.where.topic] += replica.bytes;
    }
  }
  co_return volumes;
}

aio::Task<Result<LogDirs>> KafkaTopicAdmin::describe_log_dirs(std::int32_t broker,
                                                              std::optional<PartitionLists> partitions) {
  std::optional<std::vector<view::TopicPartition>> wanted;
  if (partitions) {
    wanted.emplace();
    for (const auto& [name, indexes] : *partitions) {
      for (const std::int32_t index : indexes) wanted->push_back({name, index});
    }
  }
  CO_TRY_ASSIGN(const auto found, co_await view::describe_log_dirs(client_, broker, std::move(wanted)));
  LogDirs dirs{.is_cordoned = !found.empty()};
  for (const view::LogDir& dir : found) {
    if (dir.error != kafka::ErrorCode::kNone) continue;
    dirs.is_cordoned = dirs.is_cordoned && dir.is_cordoned;
    if (dir.total_bytes > 0 && dir.usable_bytes) {
      dirs.total_bytes = base::saturating_add(dirs.total_bytes, *dir.total_bytes);
      dirs.usable_bytes = base::saturating_add(dirs.usable_bytes, *dir.usable_bytes);
    }
    for (const view::ReplicaSize& replica : dir.replicas) {
      if (!replica.is_future)
        dirs.replicas[replica.where.topic].emplace_back(replica.where.partition, replica.bytes);
    }
  }
  co_return dirs;
}

aio::Task<view::ClusterTraffic> KafkaTopicAdmin::describe_traffic(std::vector<std::int32_t> brokers) {
  return view::read_traffic(client_, std::move(brokers), true);
}

}  // namespace penstock::reconcile
