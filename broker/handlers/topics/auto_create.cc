#include "broker/handlers/topics/auto_create.h"

#include <algorithm>

#include "broker/coordinator/runtime/internal_topics.h"
#include "broker/handlers/access.h"
#include "broker/handlers/audit/audit_log.h"
#include "broker/handlers/backup_guards.h"
#include "broker/handlers/config.h"
#include "broker/handlers/logger.h"
#include "broker/handlers/topics/mutation_quota.h"
#include "broker/metadata/controller_api.h"
#include "broker/metadata/image_source.h"

namespace penstock::handlers {

namespace {

// The answer waits for it, and so do those about topics that exist. The client asks again anyway.
constexpr std::int32_t kCreateTimeoutMs = 1'000;
// Of one request, which may name a million. Those that are left over get their turn when the client asks
// again.
constexpr std::size_t kCreatedMax = 1'000;
// At a time: the controller refuses altogether what makes more than 10,000 partitions.
constexpr std::size_t kCreatedAtOnce = 100;

using kafka::CreateTopicsRequest;
using kafka::ErrorCode;

CreateTopicsRequest::CreatableTopic with_defaults(std::string name) {
  CreateTopicsRequest::CreatableTopic topic;
  topic.name = std::move(name);
  topic.num_partitions = -1;
  topic.replication_factor = -1;
  return topic;
}

// An internal topic has partitions and configs of its own.
CreateTopicsRequest::CreatableTopic topic_to_make(const RequestContext& context, std::string name) {
  const auto internal = coordinator::find_internal_topic(*context.services.internal_topics, name);
  CreateTopicsRequest::CreatableTopic topic = with_defaults(std::move(name));
  if (!internal) return topic;
  const std::size_t live_brokers = context.services.images->current()->brokers().size();
  topic.num_partitions = internal->partitions;
  topic.replication_factor = static_cast<std::int16_t>(
      std::min<std::size_t>(live_brokers, static_cast<std::size_t>(internal->replicas)));
  for (const auto& [key, value] : internal->configs) topic.configs.push_back({.name = key, .value = value});
  return topic;
}

aio::Task<kafka::CreateTopicsResponse> create(RequestContext& context,
                                              std::vector<CreateTopicsRequest::CreatableTopic> topics) {
  CreateTopicsRequest request;
  request.topics = std::move(topics);
  request.timeout_ms = kCreateTimeoutMs;
  auto response = co_await context.services.controller->ask(
      context.reactor, std::move(request), std::string(context.client_host), context.disconnected);
  AuditEntries created;
  for (const auto& result : response.topics) {
    const auto error = static_cast<ErrorCode>(result.error_code);
    if (error == ErrorCode::kNone) {
      log.info("Auto-created topic {}", result.name);
      created.add(result.error_code, audit_field("topic", result.name));
    } else if (error == ErrorCode::kRequestTimedOut) {
      // Every client asks again and again until there is a controller.
      log.debug("Auto topic creation for {} timed out waiting for the active controller", result.name);
    } else if (error != ErrorCode::kTopicAlreadyExists) {
      log.warn("Auto topic creation failed for {} with error {}: {}", result.name, kafka::error_name(error),
               result.error_message.value_or(""));
    }
  }
  co_await created.write(context, "AutoCreateTopics");
  co_return response;
}

aio::Task<> create_in_parts(RequestContext& context,
                            std::vector<CreateTopicsRequest::CreatableTopic> topics) {
  const base::MonoTime until = context.reactor.now() + base::milliseconds(kCreateTimeoutMs);
  std::size_t begin = 0;
  while (begin < topics.size() && context.reactor.now() < until) {
    const std::size_t end = std::min(begin + kCreatedAtOnce, topics.size());
    std::vector<CreateTopicsRequest::CreatableTopic> part;
    // What is over the quota gets its turn when the client asks again.
    Mutations mutations(context, 0);
    for (; begin < end; ++begin) {
      if (mutations.admit_creation(topics[begin])) part.push_back(std::move(topics[begin]));
    }
    kafka::CreateTopicsResponse response;
    if (!part.empty()) response = co_await create(context, std::move(part));
    mutations.settle(response.topics, response.throttle_time_ms);
  }
}

}  // namespace

bool is_valid_topic_name(std::string_view name) {
  if (name.empty() || name == "." || name == ".." || name.size() > 249) return false;
  return std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  });
}

aio::Task<std::vector<std::pair<std::string, ErrorCode>>> answer_missing_topics(
    RequestContext& context, std::vector<std::string> names, bool may_create) {
  std::vector<std::pair<std::string, ErrorCode>> answers;
  std::vector<CreateTopicsRequest::CreatableTopic> wanted;
  may_create &= !is_restoring(context.services);
  const bool may_create_any =
      may_create && !names.empty() && has_cluster_right(context, security::Operation::kCreate);
  for (std::string& name : names) {
    ErrorCode error = ErrorCode::kUnknownTopicOrPartition;
    if (may_create && !may_create_any && !may_on_topic(context, security::Operation::kCreate, name)) {
      error = ErrorCode::kTopicAuthorizationFailed;
    } else if (!is_valid_topic_name(name)) {
      error = ErrorCode::kInvalidTopicException;
    } else if (may_create && wanted.size() < kCreatedMax) {
      wanted.push_back(topic_to_make(context, name));
    }
    answers.emplace_back(std::move(name), error);
  }
  co_await create_in_parts(context, std::move(wanted));
  co_return answers;
}

aio::Task<ErrorCode> ensure_internal_topic(RequestContext& context, std::string name) {
  if (context.services.images->current()->topic(name) != nullptr) co_return ErrorCode::kNone;
  std::vector<CreateTopicsRequest::CreatableTopic> wanted;
  wanted.push_back(topic_to_make(context, name));
  co_await create(context, std::move(wanted));
  co_return context.services.images->current()->topic(name) != nullptr ? ErrorCode::kNone
                                                                       : ErrorCode::kCoordinatorNotAvailable;
}

}  // namespace penstock::handlers
