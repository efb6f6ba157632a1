#include "broker/backup/restored_topic.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "broker/backup/topic_entries.h"
#include "kafka/error_codes.h"
#include "kafka/messages/create_topics_request.h"
#include "kafka/messages/create_topics_response.h"
#include "kafka/restore_configs.h"

namespace penstock::backup {

namespace {

aio::Task<base::Result<>> send_create_topic(JobContext& job, const RestoredTopic& topic, bool is_validation) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = job.cluster.timeout_ms();
  request.validate_only = is_validation;
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic.name;
  wanted.num_partitions = static_cast<std::int32_t>(topic.source->partitions.size());
  wanted.replication_factor = static_cast<std::int16_t>(restored_replicas(job, *topic.source));
  for (const auto& [name, value] : topic.read_only_configs())
    wanted.configs.push_back({.name = name, .value = value});
  CO_TRY_ASSIGN(const auto response, co_await job.cluster.call(job.cluster.self(), std::move(request)));
  if (response.topics.empty()) co_return incomplete_response();
  const auto& row = response.topics.front();
  const auto error = static_cast<kafka::ErrorCode>(row.error_code);
  if (error == kafka::ErrorCode::kTopicAlreadyExists) co_return base::Result<>{};
  // The replication factor fits the cluster, so its brokers are only fenced for the moment.
  if (error == kafka::ErrorCode::kInvalidReplicationFactor)
    co_return base::fail(base::Errc::kUnavailable,
                         row.error_message.value_or("too few brokers are available"));
  co_return check_response(row.error_code, row.error_message);
}

}  // namespace

Configs RestoredTopic::read_only_configs() const {
  Configs all = configs;
  all[std::string(kafka::kReadOnlyConfig)] = owner;
  all[std::string(kafka::kRetentionHoldConfig)] = "true";
  return all;
}

void choose_configs(JobContext& job, RestoredTopic& topic, bool suspends_retention) {
  RestoredConfigs restored =
      restored_configs(*topic.source, job.configs.topic_values(*job.cluster.image(), "").properties);
  if (!restored.pinned.empty()) {
    job.progress.warn(fmt::format("Topics now set {} themselves, because this cluster has other defaults.",
                                  fmt::join(restored.pinned, " and ")));
  }
  if (!restored.adjusted.empty()) {
    job.progress.warn(
        fmt::format("The topic {} has another {}, because the source's contradicted its other configs.",
                    topic.name, fmt::join(restored.adjusted, " and ")));
  }
  topic.configs = std::move(restored.configs);
  if (!suspends_retention && topic.configs.contains(kafka::kRetentionHoldConfig)) {
    job.progress.warn(
        fmt::format("The topic {0} had a retention hold and keeps it. Release it with `penstock backup "
                    "release-retention --topic {0}` and the options that select this cluster.",
                    topic.name));
  }
  if (suspends_retention) topic.configs[std::string(kafka::kRetentionHoldConfig)] = "true";
}

std::int64_t restored_replicas(const JobContext& job, const TopicEntry& topic) {
  // Fenced brokers count, so that a restart does not lower the replication factor.
  return std::min<std::int64_t>(std::ssize(job.cluster.image()->brokers()), topic.replication_factor);
}

aio::Task<base::Result<>> validate_topic(JobContext& job, const RestoredTopic& topic) {
  co_return co_await job.cluster.retry("cannot create the topic " + topic.name,
                                       [&] { return send_create_topic(job, topic, true); });
}

aio::Task<base::Result<>> create_topic(JobContext& job, RestoredTopic& topic) {
  CO_TRY(co_await job.cluster.retry("cannot create the topic " + topic.name,
                                    [&] { return send_create_topic(job, topic, false); }));
  co_return co_await job.cluster.wait_for_image(
      "the topic " + topic.name, [&](const metadata::MetadataImage& image) {
        topic.created = image.topic(topic.name);
        return topic.created && topic.created->id != topic.replaced_id;
      });
}

aio::Task<base::Result<>> alter_topic(JobContext& job, const std::string& name,
                                      ClusterClient::ConfigChanges changes) {
  CO_TRY(co_await job.cluster.alter_configs({metadata::ResourceType::kTopic, name}, changes));
  co_return co_await job.cluster.wait_for_image(
      "the configs of " + name, [&](const metadata::MetadataImage& image) {
        return std::ranges::all_of(changes, [&](const auto& change) {
          return topic_config(image, name, change.first) == change.second.value_or("");
        });
      });
}

aio::Task<base::Result<>> release_topic(JobContext& job, const RestoredTopic& topic,
                                        ClusterClient::ConfigChanges changes) {
  CO_TRY(check_still_owned(job, topic));
  changes[std::string(kafka::kReadOnlyConfig)] = std::nullopt;
  if (!topic.configs.contains(kafka::kRetentionHoldConfig))
    changes[std::string(kafka::kRetentionHoldConfig)] = std::nullopt;
  co_return co_await alter_topic(job, topic.name, std::move(changes));
}

base::Result<> check_still_owned(JobContext& job, const RestoredTopic& topic) {
  const metadata::ImagePtr image = job.cluster.image();
  if (!image->topic(topic.created->id)) {
    return job.fail("TopicDeleted", base::Errc::kNotFound,
                    fmt::format("the topic {} was deleted during its restore", topic.name));
  }
  if (topic_config(*image, topic.name, kafka::kReadOnlyConfig) == topic.owner) return {};
  return base::fail(base::Errc::kConflict,
                    fmt::format("the restore of {} was completed or abandoned elsewhere", topic.name));
}

}  // namespace penstock::backup
