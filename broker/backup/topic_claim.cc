#include "broker/backup/topic_claim.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/aio/concurrently.h"
#include "broker/backup/partition_restore.h"
#include "broker/replication/types.h"
#include "kafka/restore_configs.h"
#include "kafka/topic_lifecycle.h"

namespace penstock::backup {

namespace {

std::unexpected<base::Error> topic_exists(JobContext& job, const RestoredTopic& topic, std::string_view why) {
  return job.fail("TopicExists", base::Errc::kAlreadyExists,
                  fmt::format("the topic {} {}; restore it under another name", topic.name, why));
}

bool is_claimed(JobContext& job, const RestoredTopic& topic) {
  const metadata::ImagePtr image = job.cluster.image();
  return topic_config(*image, topic.name, kafka::kRestoreSourceConfig) == topic.owner &&
         topic_config(*image, topic.name, kafka::kReadOnlyConfig) == topic.owner;
}

base::Result<> check_shape(JobContext& job, const RestoredTopic& topic, const metadata::Topic& existing) {
  const std::string owner = topic_config(*job.cluster.image(), topic.name, kafka::kReadOnlyConfig);
  if (!kafka::lifecycle::next(kafka::lifecycle::state_of(owner, topic.owner),
                              kafka::lifecycle::Event::kRestore))
    return topic_exists(job, topic, "is read-only for " + owner);
  if (existing.partitions.size() == topic.source->partitions.size()) return {};
  return topic_exists(job, topic,
                      fmt::format("exists with {} partitions instead of {}", existing.partitions.size(),
                                  topic.source->partitions.size()));
}

aio::Task<base::Result<>> confirm_empty(JobContext& job, const RestoredTopic& topic) {
  const auto confirm = [&](std::size_t i) -> aio::Task<base::Result<>> {
    CO_TRY_ASSIGN(const std::int64_t end, co_await read_only_end(job, topic, static_cast<std::int32_t>(i)));
    // Another broker may run the same restore.
    if (end == 0 || is_claimed(job, topic)) co_return base::Result<>{};
    co_return topic_exists(job, topic, "has held records");
  };
  co_return co_await aio::run_concurrently(job.cluster.reactor(), topic.source->partitions.size(),
                                           kPartitionsAtOnce, confirm);
}

aio::Task<base::Result<>> record_claim(JobContext& job, const RestoredTopic& topic) {
  CO_TRY(co_await confirm_empty(job, topic));
  CO_TRY(check_still_owned(job, topic));
  const Configs existing = job.cluster.image()->configs({metadata::ResourceType::kTopic, topic.name});
  ClusterClient::ConfigChanges changes = {{std::string(kafka::kRestoreSourceConfig), topic.owner},
                                          {std::string(kafka::kRetentionHoldConfig), "true"}};
  for (const auto& [name, value] : topic.configs) {
    if (!existing.contains(name)) changes.emplace(name, value);
  }
  co_return co_await alter_topic(job, topic.name, std::move(changes));
}

}  // namespace

aio::Task<base::Result<>> check_claimable(JobContext& job, const RestoredTopic& topic) {
  const TopicPtr existing = job.cluster.image()->topic(topic.name);
  if (!existing) co_return co_await validate_topic(job, topic);
  CO_TRY(check_shape(job, topic, *existing));
  // claim_topic() decides on a topic that an earlier attempt has made read-only, and releases it if need be.
  if (topic_config(*job.cluster.image(), topic.name, kafka::kReadOnlyConfig) == topic.owner)
    co_return base::Result<>{};
  co_return co_await job.cluster.retry("cannot restore " + topic.name, [&]() -> aio::Task<base::Result<>> {
    CO_TRY_ASSIGN(const auto ends,
                  co_await job.cluster.list_offsets(job.cluster.image(), peers::partitions_of({existing}),
                                                    replication::kLatestTimestamp));
    if (std::ranges::all_of(ends, [](std::int64_t end) { return end == 0; })) co_return base::Result<>{};
    co_return topic_exists(job, topic, "has held records");
  });
}

aio::Task<base::Result<>> claim_topic(JobContext& job, RestoredTopic& topic) {
  CO_TRY(co_await create_topic(job, topic));
  CO_TRY(check_shape(job, topic, *topic.created));
  if (is_claimed(job, topic)) co_return base::Result<>{};
  const std::string read_only(kafka::kReadOnlyConfig);
  if (topic_config(*job.cluster.image(), topic.name, read_only).empty()) {
    // Without this, an abandoned restore's claim would come back into effect over a producer's records.
    CO_TRY(co_await alter_topic(
        job, topic.name,
        {{read_only, topic.owner}, {std::string(kafka::kRestoreSourceConfig), std::nullopt}}));
  }
  const base::Result<> claimed = co_await record_claim(job, topic);
  const bool is_refused = !claimed && (claimed.error().code() == base::Errc::kAlreadyExists ||
                                       claimed.error().code() == base::Errc::kInvalidArgument);
  if (is_refused && !is_claimed(job, topic))
    CO_TRY(co_await alter_topic(job, topic.name, {{read_only, std::nullopt}}));
  co_return claimed;
}

}  // namespace penstock::backup
