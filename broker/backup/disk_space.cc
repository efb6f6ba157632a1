#include "broker/backup/disk_space.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "broker/backup/topic_entries.h"
#include "broker/peers/disk_space.h"

namespace penstock::backup {

namespace {

constexpr base::Duration kDiskSpacePause = base::milliseconds(250);
constexpr base::Duration kDiskSpaceWaitMax = base::seconds(300);

std::unexpected<base::Error> lack_of_space(JobContext& job, kafka::NodeId broker, std::int64_t needed,
                                           std::int64_t space) {
  return job.fail(
      "InsufficientDiskSpace", base::Errc::kNoSpace,
      fmt::format("broker {} has {} bytes of disk space for the restore, which needs {}; expand its "
                  "volume and repeat the restore",
                  broker, space, needed));
}

}  // namespace

aio::Task<base::Result<>> check_disk_space(JobContext& job, std::span<const RestoredTopic> topics) {
  std::map<kafka::NodeId, std::int64_t> needs;
  std::vector<TopicPtr> local;
  for (const RestoredTopic& topic : topics) {
    if (frees_local_disk(*topic.source)) continue;
    local.push_back(topic.created);
    for (std::size_t i = 0; i < topic.plans.size(); ++i) {
      for (const std::int32_t broker : topic.created->partitions[i]->replicas)
        needs[kafka::NodeId(broker)] += topic.plans[i].size_bytes;
    }
  }
  for (const auto& [broker, bytes] : needs) {
    const auto space = co_await peers::read_disk_space(job.cluster, broker, local);
    if (space && space->free_bytes + space->used_bytes < bytes)
      co_return lack_of_space(job, broker, bytes, space->free_bytes + space->used_bytes);
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> wait_for_disk_space(JobContext& job, const RestoredTopic& topic, std::int32_t index,
                                              std::int64_t bytes) {
  ClusterClient& cluster = job.cluster;
  const base::MonoTime deadline = cluster.reactor().now() + kDiskSpaceWaitMax;
  CO_TRY(check_still_owned(job, topic));
  const TopicPtr current = cluster.image()->topic(topic.created->id);
  const TopicPtr placed = current ? current : topic.created;
  for (const std::int32_t replica : placed->partition(kafka::PartitionId(index))->replicas) {
    const kafka::NodeId broker(replica);
    while (true) {
      const auto space = co_await peers::read_disk_space(cluster, broker);
      if (!space || space->free_bytes >= bytes) break;
      if (!job.configs.has_tiered_storage() || cluster.reactor().now() >= deadline)
        co_return lack_of_space(job, broker, bytes, space->free_bytes);
      CO_TRY(co_await cluster.pause(kDiskSpacePause));
      CO_TRY(check_still_owned(job, topic));
    }
  }
  co_return base::Result<>{};
}

}  // namespace penstock::backup
