#include "broker/peers/disk_space.h"

#include <algorithm>
#include <utility>

#include "broker/replication/disk_admission.h"
#include "kafka/client/messages.h"

namespace penstock::peers {

namespace {

constexpr base::Duration kDiskSpaceTimeout = base::seconds(2);

}  // namespace

aio::Task<std::optional<DiskSpace>> read_disk_space(const ClusterClient& cluster, kafka::NodeId broker,
                                                    std::vector<TopicPtr> topics) {
  const metadata::ImagePtr image = cluster.image();
  if (image->broker(broker) == nullptr || image->broker(broker)->is_fenced) co_return std::nullopt;
  std::vector<view::TopicPartition> wanted;
  for (const TopicPartition& partition : partitions_of(topics))
    wanted.push_back({partition.topic->name, partition.index});
  const auto response = co_await cluster.call(broker, view::log_dirs_request(wanted), kDiskSpaceTimeout);
  const auto dirs = response ? view::to_log_dirs(*response) : base::fail(response.error());
  if (!dirs || dirs->size() != 1 || !dirs->front().usable_bytes) co_return std::nullopt;
  const view::LogDir& dir = dirs->front();
  const std::int64_t kept = replication::disk_margin_bytes(dir.total_bytes.value_or(-1));
  co_return DiskSpace{.free_bytes = std::max<std::int64_t>(*dir.usable_bytes - kept, 0),
                      .used_bytes = dir.bytes};
}

aio::Task<std::optional<DiskSpace>> read_total_disk_space(const ClusterClient& cluster,
                                                          std::vector<TopicPtr> topics) {
  std::optional<DiskSpace> total;
  const metadata::ImagePtr image = cluster.image();
  for (const auto& [id, broker] : image->brokers()) {
    const auto space = co_await read_disk_space(cluster, id, topics);
    if (!space) continue;
    if (!total) total.emplace();
    total->free_bytes += space->free_bytes;
    total->used_bytes += space->used_bytes;
  }
  co_return total;
}

}  // namespace penstock::peers
