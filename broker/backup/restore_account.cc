#include "broker/backup/restore_account.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/quantity_words.h"
#include "broker/backup/topic_entries.h"
#include "broker/peers/disk_space.h"

namespace penstock::backup {

namespace {

std::int64_t planned_bytes(const RestoredTopic& topic) {
  std::int64_t bytes = 0;
  for (const PartitionPlan& plan : topic.plans) bytes += plan.size_bytes;
  return bytes;
}

// A topic that exists keeps its replicas, unless it is replaced.
std::int64_t expected_replicas(const JobContext& job, const RestoredTopic& topic, const TopicPtr& existing) {
  if (!existing || existing->partitions.size() > topic.plans.size() || !existing->partitions.front())
    return restored_replicas(job, *topic.source);
  return std::ssize(existing->partitions.front()->replicas);
}

aio::Task<> account_for_disk_space(JobContext& job, std::int64_t needed, std::vector<TopicPtr> reclaimed) {
  const auto space = co_await peers::read_total_disk_space(job.cluster, std::move(reclaimed));
  const std::int64_t available = space ? space->free_bytes + space->used_bytes : 0;
  const account::State checked = available >= needed ? account::State::kIncluded : account::State::kMissing;
  job.progress.record(
      space ? checked : account::State::kOmitted, "DiskSpace",
      fmt::format("All replicas need {}, without tiered topics, and the brokers {}.",
                  base::bytes_text(needed),
                  space ? "have " + base::bytes_text(available) : "do not report their free space"));
}

}  // namespace

aio::Task<> account_for_topics(JobContext& job, std::span<const RestoredTopic> topics,
                               bool is_for_new_cluster) {
  using account::State;
  const metadata::ImagePtr image = job.cluster.image();
  std::int64_t partitions = 0;
  std::int64_t offsets = 0;
  std::int64_t bytes = 0;
  std::int64_t disk_bytes = 0;
  std::vector<std::string> with_fewer_replicas;
  std::vector<TopicPtr> reclaimed = is_for_new_cluster ? user_topics(*image) : std::vector<TopicPtr>();
  for (const RestoredTopic& topic : topics) {
    const TopicPtr existing = is_for_new_cluster ? nullptr : image->topic(topic.name);
    const std::int64_t replicas = expected_replicas(job, topic, existing);
    if (existing) reclaimed.push_back(existing);
    if (replicas < topic.source->replication_factor) with_fewer_replicas.push_back(topic.name);
    partitions += std::ssize(topic.plans);
    for (std::size_t i = 0; i < topic.plans.size(); ++i)
      offsets += topic.plans[i].end_offset - topic.source->partitions[i].start_offset;
    bytes += planned_bytes(topic);
    if (frees_local_disk(*topic.source)) continue;
    disk_bytes += planned_bytes(topic) * replicas;
    if (!is_tiered(*topic.source)) continue;
    job.progress.record(
        State::kMissing, "TieredStorage/" + topic.name,
        fmt::format("The topic {} has remote.log.copy.disable, so all of its {} stay on the disk of "
                    "each replica. To tier them, set that config to false afterwards.",
                    topic.name, base::bytes_text(planned_bytes(topic))));
  }
  job.progress.record(
      State::kIncluded, "Topics",
      fmt::format("{} with {}, and the topic configs.", base::counted(std::ssize(topics), "topic"),
                  base::counted(partitions, "partition")));
  job.progress.record(State::kIncluded, "Records",
                      fmt::format("{} in {}.", base::counted(offsets, "offset"), base::bytes_text(bytes)));
  if (with_fewer_replicas.empty()) {
    job.progress.record(State::kIncluded, "Replicas", "Each topic has the replication factor of the backup.");
  } else {
    job.progress.record(
        State::kMissing, "Replicas",
        fmt::format("Topics that had more replicas now have fewer, because this cluster has no more "
                    "brokers or the topic existed: {}.",
                    base::some_of(with_fewer_replicas)));
  }
  co_await account_for_disk_space(job, disk_bytes, std::move(reclaimed));
}

}  // namespace penstock::backup
