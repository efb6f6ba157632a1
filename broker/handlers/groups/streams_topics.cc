#include "broker/handlers/groups/streams_topics.h"

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordinator/group/streams/configured_topology.h"
#include "broker/handlers/group_access.h"
#include "broker/handlers/logger.h"
#include "broker/handlers/topics/mutation_quota.h"
#include "broker/metadata/controller_api.h"

namespace penstock::handlers {

namespace {

using coordinator::StreamsInternalTopic;
using kafka::ErrorCode;

constexpr std::int32_t kStreamsCreateTimeoutMs = 1'000;
// The controller rejects a request that creates more than 10,000 partitions as a whole.
constexpr std::int64_t kStreamsPartitionsAtOnce = 10'000;
constexpr std::size_t kStreamsTopicsAtOnce = 100;

kafka::CreateTopicsRequest::CreatableTopic to_creatable_topic(const StreamsInternalTopic& topic) {
  kafka::CreateTopicsRequest::CreatableTopic creatable;
  creatable.name = topic.name;
  creatable.num_partitions = topic.partitions;
  creatable.replication_factor = topic.replication_factor == 0 ? std::int16_t{-1} : topic.replication_factor;
  for (const auto& config : topic.topic_configs)
    creatable.configs.push_back({.name = config.key, .value = config.value});
  return creatable;
}

std::string unauthorized_topics_detail(const RequestContext& context,
                                       const std::vector<StreamsInternalTopic>& topics) {
  constexpr std::size_t kListBytesMax = 4'096;
  if (has_cluster_right(context, security::Operation::kCreate)) return {};
  std::string names;
  for (const StreamsInternalTopic& topic : topics) {
    if (names.size() > kListBytesMax) break;
    if (!may_on_topic(context, security::Operation::kCreate, topic.name))
      names += (names.empty() ? "" : ", ") + topic.name;
  }
  return names.empty() ? names : fmt::format("; Unauthorized to CREATE on topics {}.", names);
}

std::string creation_errors_detail(const coordinator::TopicCreationCache& cache,
                                   const std::vector<StreamsInternalTopic>& topics) {
  constexpr std::size_t kShownMax = 3;
  std::string errors;
  std::size_t count = 0;
  for (const StreamsInternalTopic& topic : topics) {
    const std::optional<std::string> error = cache.error_of(topic.name);
    if (error && ++count <= kShownMax)
      errors += fmt::format("{}{} ({})", count > 1 ? ", " : "", topic.name, *error);
  }
  if (count > kShownMax) errors += fmt::format(" and {} more", count - kShownMax);
  return count == 0 ? errors : fmt::format("; Creation failed: {}.", errors);
}

void record_creation(coordinator::TopicCreationCache& cache,
                     const kafka::CreateTopicsResponse::CreatableTopicResult& result) {
  const auto error = static_cast<ErrorCode>(result.error_code);
  if (error == ErrorCode::kNone) log.info("Created internal topic {} for a streams group", result.name);
  // After a timeout the controller may still create the topic, and the next heartbeat finds out.
  if (error == ErrorCode::kNone || error == ErrorCode::kTopicAlreadyExists ||
      error == ErrorCode::kRequestTimedOut)
    return cache.finish(result.name, std::nullopt);
  std::string message = result.error_message.value_or("");
  if (message.empty()) message = kafka::error_message(error);
  log.warn("Failed to create internal topic {} for a streams group: {:.1000}", result.name, message);
  cache.finish(result.name, std::move(message));
}

aio::Task<> create_in_batches(RequestContext& context, const std::vector<StreamsInternalTopic>& topics,
                              base::Duration retry_after) {
  coordinator::TopicCreationCache& cache = context.services.groups->topic_creations();
  const base::MonoTime until = context.reactor.now() + base::milliseconds(kStreamsCreateTimeoutMs);
  for (auto next = topics.begin(); next != topics.end() && context.reactor.now() < until;) {
    const base::MonoTime now = context.reactor.now();
    kafka::CreateTopicsRequest request;
    request.timeout_ms = kStreamsCreateTimeoutMs;
    Mutations mutations(context, 0);
    for (std::int64_t partitions = 0; next != topics.end() && request.topics.size() < kStreamsTopicsAtOnce;
         ++next) {
      if (partitions > 0 && partitions + next->partitions > kStreamsPartitionsAtOnce) break;
      if (!cache.try_begin(next->name, now, now + retry_after)) continue;
      auto creatable = to_creatable_topic(*next);
      if (mutations.admit_creation(creatable)) {
        partitions += next->partitions;
        request.topics.push_back(std::move(creatable));
      } else {
        cache.finish(next->name, std::string(kafka::error_message(ErrorCode::kThrottlingQuotaExceeded)));
      }
    }
    if (request.topics.empty()) break;
    auto response = co_await context.services.controller->ask(
        context.reactor, std::move(request), std::string(context.client_host), context.disconnected);
    mutations.settle(response.topics, response.throttle_time_ms);
    for (const auto& result : response.topics) record_creation(cache, result);
  }
}

}  // namespace

aio::Task<> create_streams_topics(RequestContext& context, coordinator::StreamsHeartbeatResult& result) {
  std::string detail = unauthorized_topics_detail(context, result.missing_topics);
  if (detail.empty()) {
    const auto retry_after = 2 * base::milliseconds(result.response.heartbeat_interval_ms);
    co_await create_in_batches(context, result.missing_topics, retry_after);
    detail = creation_errors_detail(context.services.groups->topic_creations(), result.missing_topics);
  }
  for (auto& status : *result.response.status) {
    if (status.status_code == std::to_underlying(coordinator::StreamsStatusCode::kMissingInternalTopics))
      status.status_detail += detail;
  }
}

}  // namespace penstock::handlers
