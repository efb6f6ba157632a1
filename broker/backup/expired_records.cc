#include "broker/backup/expired_records.h"

#include <algorithm>

#include <fmt/format.h>

#include "broker/backup/topic_entries.h"
#include "kafka/own_topic_configs.h"

namespace penstock::backup {

TopicEntry with_own_configs(JobContext& job, const RestoredTopic& topic) {
  TopicEntry effective = *topic.source;
  for (const auto& [name, value] :
       job.cluster.image()->configs({metadata::ResourceType::kTopic, topic.name})) {
    if (!kafka::is_own_topic_config(name)) effective.configs[name] = value;
  }
  return effective;
}

aio::Task<base::Result<>> check_expired_records(JobContext& job, RestoredTopic& topic) {
  const std::optional<std::int64_t> retention_ms = applied_retention_ms(with_own_configs(job, topic));
  const std::int64_t now_ms = job.cluster.reactor().wall_ms();
  if (topic.configs.contains(kafka::kRetentionHoldConfig) || !retention_ms || *retention_ms >= now_ms)
    co_return base::Result<>{};
  std::vector<std::int64_t> first_kept;
  CO_TRY(co_await job.cluster.retry(
      "cannot list the offsets of " + topic.name, [&]() -> aio::Task<base::Result<>> {
        CO_TRY(check_still_owned(job, topic));
        CO_TRY_ASSIGN(first_kept, co_await job.cluster.list_offsets(job.cluster.image(),
                                                                    peers::partitions_of({topic.created}),
                                                                    now_ms - *retention_ms));
        co_return base::Result<>{};
      }));
  std::int64_t expired = 0;
  std::int64_t all = 0;
  for (std::size_t i = 0; i < topic.plans.size(); ++i) {
    const std::int64_t end = topic.plans[i].end_offset;
    const std::int64_t start = std::min(topic.source->partitions[i].start_offset, end);
    expired += (first_kept[i] < 0 ? end : std::clamp(first_kept[i], start, end)) - start;
    all += end - start;
  }
  if (expired == 0) co_return base::Result<>{};
  topic.configs[std::string(kafka::kRetentionHoldConfig)] = "true";
  job.progress.warn(fmt::format(
      "Of the {} offsets of {}, {} are older than its retention.ms of {}, so its retention stays suspended. "
      "Resume it with `penstock backup release-retention --topic {}` and the options that select this "
      "cluster, which deletes those records.",
      all, topic.name, expired, *retention_ms, topic.name));
  co_return base::Result<>{};
}

}  // namespace penstock::backup
