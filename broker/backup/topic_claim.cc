#include "broker/backup/topic_claim.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/aio/concurrently.h"
#include "broker/backup/partition_restore.h"
#include "broker/replication/types.h"
#include "kafka/messages/create_partitions_request.h"
#include "kafka/messages/create_partitions_response.h"
#include "kafka/messages/delete_topics_request.h"
#include "kafka/messages/delete_topics_response.h"
#include "kafka/own_topic_configs.h"
#include "kafka/restore_configs.h"
#include "kafka/topic_lifecycle.h"

namespace penstock::backup {

namespace {

// A client or the operator can recreate a topic between its deletion and its replacement.
constexpr int kReplacementsMax = 10;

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
  if (existing.partitions.size() <= topic.source->partitions.size() ||
      !kafka::is_deletion_protected(
          job.cluster.image()->configs({metadata::ResourceType::kTopic, topic.name})))
    return {};
  return topic_exists(
      job, topic,
      fmt::format("has {} partitions instead of {}, and its deletion protection prevents a replacement",
                  existing.partitions.size(), topic.source->partitions.size()));
}

aio::Task<base::Result<>> confirm_empty(JobContext& job, const RestoredTopic& topic) {
  const auto confirm = [&](std::size_t i) -> aio::Task<base::Result<>> {
    CO_TRY_ASSIGN(const std::int64_t end, co_await read_only_end(job, topic, static_cast<std::int32_t>(i)));
    // Another broker may run the same restore.
    if (end == 0 || is_claimed(job, topic)) co_return base::Result<>{};
    co_return topic_exists(job, topic, "has held records");
  };
  co_return co_await aio::run_concurrently(job.cluster.reactor(), topic.created->partitions.size(),
                                           kLocalPartitionsAtOnce, confirm);
}

// A read-only topic grows only to the count that its owner has announced.
aio::Task<base::Result<>> add_partitions(JobContext& job, RestoredTopic& topic) {
  const auto count = static_cast<std::int32_t>(topic.source->partitions.size());
  CO_TRY(co_await alter_topic(job, topic.name,
                              {{std::string(kafka::kMirrorPartitionsConfig), std::to_string(count)}}));
  kafka::CreatePartitionsRequest request;
  request.timeout_ms = job.cluster.timeout_ms();
  request.topics.push_back({.name = topic.name, .count = count, .assignments = std::nullopt});
  CO_TRY(co_await job.cluster.retry(
      "cannot add partitions to " + topic.name, [&]() -> aio::Task<base::Result<>> {
        CO_TRY_ASSIGN(const auto response, co_await job.cluster.call(job.cluster.self(), request));
        if (response.results.empty()) co_return incomplete_response();
        const auto& row = response.results.front();
        // An earlier attempt may have added them.
        if (row.error_code == kafka::to_wire(kafka::ErrorCode::kInvalidPartitions))
          co_return base::Result<>{};
        co_return check_response(row.error_code, row.error_message);
      }));
  co_return co_await job.cluster.wait_for_image("the partitions of " + topic.name,
                                                [&](const metadata::MetadataImage& image) {
                                                  const TopicPtr current = image.topic(topic.created->id);
                                                  return !current || current->partition_count() >= count;
                                                });
}

// Further partitions would send a key's new records to another partition than its restored ones.
// REQUIRES: confirm_empty() has succeeded for the topic with this ID.
aio::Task<base::Result<>> delete_empty_topic(JobContext& job, RestoredTopic& topic) {
  const metadata::ImagePtr before = job.cluster.image();
  for (const auto& [name, value] : before->configs({metadata::ResourceType::kTopic, topic.name})) {
    if (!kafka::is_restore_config(name)) topic.configs[name] = value;
  }
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = job.cluster.timeout_ms();
  request.topics.push_back({.name = std::nullopt, .topic_id = topic.created->id});
  co_return co_await job.cluster.retry(
      "cannot replace the empty topic " + topic.name, [&]() -> aio::Task<base::Result<>> {
        CO_TRY_ASSIGN(const auto response, co_await job.cluster.call(job.cluster.self(), request));
        if (response.responses.empty()) co_return incomplete_response();
        const auto& row = response.responses.front();
        if (row.error_code == kafka::to_wire(kafka::ErrorCode::kUnknownTopicId)) co_return base::Result<>{};
        co_return check_response(row.error_code, row.error_message);
      });
}

// Changes the partition count instead if that differs from the backup's, and the caller then claims again.
aio::Task<base::Result<>> record_claim(JobContext& job, RestoredTopic& topic) {
  CO_TRY(co_await confirm_empty(job, topic));
  CO_TRY(check_still_owned(job, topic));
  const std::size_t count = topic.created->partitions.size();
  // Partitions that were added before the topic became read-only have not been checked.
  const TopicPtr current = job.cluster.image()->topic(topic.created->id);
  if (!current || current->partitions.size() != count) co_return base::Result<>{};
  if (const std::size_t wanted = topic.source->partitions.size(); count != wanted) {
    CO_TRY(co_await (count < wanted ? add_partitions(job, topic) : delete_empty_topic(job, topic)));
    if (count > wanted) topic.replaced_id = topic.created->id;
    job.progress.warn(
        fmt::format("The empty topic {} had {} partitions, and was given the backup's {}. If it has a "
                    "KafkaTopic, that must not ask for fewer. If it asks for more, new records of a key go "
                    "to another partition than its restored ones.",
                    topic.name, count, wanted));
    co_return base::Result<>{};
  }
  const Configs existing = job.cluster.image()->configs({metadata::ResourceType::kTopic, topic.name});
  ClusterClient::ConfigChanges changes = {{std::string(kafka::kRestoreSourceConfig), topic.owner},
                                          {std::string(kafka::kRetentionHoldConfig), "true"},
                                          {std::string(kafka::kMirrorPartitionsConfig), std::nullopt}};
  for (const auto& [name, value] : topic.configs) {
    if (!existing.contains(name)) changes.emplace(name, value);
  }
  co_return co_await alter_topic(job, topic.name, std::move(changes));
}

aio::Task<base::Result<>> try_claim(JobContext& job, RestoredTopic& topic) {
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
    CO_TRY(co_await alter_topic(
        job, topic.name,
        {{read_only, std::nullopt}, {std::string(kafka::kMirrorPartitionsConfig), std::nullopt}}));
  co_return claimed;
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
  for (int attempt = 0; attempt < kReplacementsMax; ++attempt) {
    CO_TRY(co_await try_claim(job, topic));
    if (is_claimed(job, topic) && topic.created->partitions.size() == topic.source->partitions.size())
      co_return base::Result<>{};
  }
  co_return base::fail(
      base::Errc::kConflict,
      fmt::format(
          "the topic {} keeps being recreated with more partitions than the backup has; stop its clients",
          topic.name));
}

}  // namespace penstock::backup
