#include "cli/topics/topic_admin.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "cli/client/client_error.h"
#include "cli/client/kafka_tool.h"
#include "cli/framework/output.h"
#include "kafka/client/cluster.h"
#include "kafka/client/gap.h"
#include "kafka/error_codes.h"
#include "kafka/messages/create_partitions_request.h"
#include "kafka/messages/create_partitions_response.h"
#include "kafka/messages/create_topics_request.h"
#include "kafka/messages/create_topics_response.h"
#include "kafka/messages/delete_topics_request.h"
#include "kafka/messages/delete_topics_response.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::Error;
using base::fail;
using base::Result;
using kafka::AdminClient;
using kafka::ErrorCode;

namespace {

constexpr std::int32_t kRequestTimeoutMs = 30000;

// Kafka's tool also logs the exception to stderr, and scripts look for its class there.
Error log_refusal(std::int16_t code, const std::optional<std::string>& message) {
  Error error = kafka::response_error(code, message);
  if (const std::string prefix = java_exception_prefix(code); !prefix.empty())
    fmt::print(stderr, "ERROR {}{}\n", prefix, error.what());
  return error;
}

// As Kafka's tool reads an expression: commas are alternatives, quotes around it go.
std::string to_expression(std::string text) {
  std::ranges::replace(text, ',', '|');
  std::erase(text, ' ');
  while (text.starts_with('"') || text.starts_with('\'')) text.erase(0, 1);
  while (text.ends_with('"') || text.ends_with('\'')) text.pop_back();
  return text;
}

Task<Result<>> create(AdminClient& admin, TopicRequest request) {
  const std::string name = *request.topic;
  if (name.find_first_of("._") != std::string::npos) {
    print_out(
        "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could "
        "collide. "
        "To avoid issues it is best to use either, but not both.\n");
  }
  CO_TRY_ASSIGN(const bool is_created, co_await create_topic(admin, std::move(request)));
  if (!is_created) co_return Result<>{};
  print_out("Created topic {}.\n", name);
  co_return Result<>{};
}

Task<Result<>> print_topics(AdminClient& admin, TopicRequest request) {
  request.if_exists = true;  // No match is an empty list.
  const auto topics = co_await find_topics(admin, std::move(request));
  if (!topics) co_return fail(topics.error());
  std::string text;
  for (const FoundTopic& topic : *topics) text += fmt::format("{}{}", text.empty() ? "" : "\n", topic.name);
  print_out("{}\n", text);
  co_return Result<>{};
}

Task<Result<>> alter(AdminClient& admin, TopicRequest request) {
  const auto topics = co_await find_topics(admin, request);
  if (!topics) co_return fail(topics.error());
  if (topics->empty()) co_return Result<>{};
  co_return co_await grow_topics(admin, *topics, std::move(request));
}

Task<Result<>> remove_topics(AdminClient& admin, TopicRequest request) {
  const auto topics = co_await find_topics(admin, std::move(request));
  if (!topics) co_return fail(topics.error());
  if (topics->empty()) co_return Result<>{};
  co_return co_await delete_topics(admin, *topics);
}

}  // namespace

Task<Result<std::vector<FoundTopic>>> find_topics(AdminClient& admin, TopicRequest request) {
  const RE2 expression(request.topic ? to_expression(*request.topic) : ".*", RE2::Quiet);
  if (!expression.ok()) {
    co_return fail(Errc::kInvalidArgument, fmt::format("{} is an invalid regex.", *request.topic));
  }
  CO_TRY_ASSIGN(const view::Cluster cluster, co_await view::describe_topics(admin, {}));
  std::vector<FoundTopic> found;
  for (const view::Topic& topic : cluster.topics) {
    if (request.exclude_internal && topic.is_internal) continue;
    if (request.topic_id ? topic.id == *request.topic_id : RE2::FullMatch(topic.name, expression))
      found.push_back({topic.name, topic.id, static_cast<std::int32_t>(topic.partitions.size())});
  }
  if (found.empty() && !request.if_exists) {
    if (request.topic_id) {
      co_return fail(Errc::kNotFound,
                     fmt::format("TopicId '{}' does not exist as expected", request.topic_id->to_string()));
    }
    if (request.topic && !request.topic->empty()) {
      co_return fail(Errc::kNotFound, fmt::format("Topic '{}' does not exist as expected", *request.topic));
    }
  }
  co_return found;
}

Task<Result<bool>> create_topic(AdminClient& admin, TopicRequest request) {
  kafka::CreateTopicsRequest message;
  message.timeout_ms = kRequestTimeoutMs;
  auto& topic = message.topics.emplace_back();
  topic.name = *request.topic;
  topic.num_partitions = request.assignment.empty() ? request.partitions.value_or(-1) : -1;
  topic.replication_factor =
      request.assignment.empty() ? request.replication_factor.value_or(-1) : std::int16_t{-1};
  for (std::size_t i = 0; i < request.assignment.size(); ++i) {
    topic.assignments.push_back({static_cast<std::int32_t>(i), request.assignment[i]});
  }
  for (const auto& [key, value] : request.configs) topic.configs.push_back({key, value});
  const auto response = co_await admin.create_topics(std::move(message));
  if (!response) co_return fail(response.error());
  for (const auto& result : response->topics) {
    if (result.error_code == kafka::to_wire(ErrorCode::kTopicAlreadyExists) && request.if_not_exists)
      co_return false;
    if (result.error_code != 0) co_return fail(log_refusal(result.error_code, result.error_message));
  }
  co_return true;
}

Task<Result<>> grow_topics(AdminClient& admin, std::vector<FoundTopic> topics, TopicRequest request) {
  kafka::CreatePartitionsRequest message;
  message.timeout_ms = kRequestTimeoutMs;
  for (const FoundTopic& found : topics) {
    auto& topic = message.topics.emplace_back();
    topic.name = found.name;
    topic.count = *request.partitions;
    topic.assignments.reset();
    if (request.assignment.empty()) continue;
    topic.assignments.emplace();
    for (auto i = static_cast<std::size_t>(found.partition_count); i < request.assignment.size(); ++i) {
      topic.assignments->push_back({request.assignment[i]});
    }
  }
  const auto response = co_await admin.create_partitions(std::move(message));
  if (!response) co_return fail(response.error());
  for (const auto& result : response->results) {
    if (result.error_code != 0) co_return fail(log_refusal(result.error_code, result.error_message));
  }
  co_return Result<>{};
}

Task<Result<>> delete_topics(AdminClient& admin, std::vector<FoundTopic> topics) {
  kafka::DeleteTopicsRequest message;
  message.timeout_ms = kRequestTimeoutMs;
  for (const FoundTopic& found : topics) {
    message.topics.emplace_back().name = found.name;
    message.topic_names.push_back(found.name);
  }
  const auto response = co_await admin.delete_topics(std::move(message));
  if (!response) co_return fail(response.error());
  for (const auto& result : response->responses) {
    if (result.error_code != 0) co_return fail(log_refusal(result.error_code, result.error_message));
  }
  co_return Result<>{};
}

Task<Result<>> execute(AdminClient& admin, TopicRequest request) {
  switch (request.action) {
    case TopicAction::kCreate:
      co_return co_await create(admin, std::move(request));
    case TopicAction::kList:
      co_return co_await print_topics(admin, std::move(request));
    case TopicAction::kDescribe:
      co_return co_await describe_topics(admin, std::move(request));
    case TopicAction::kAlter:
      co_return co_await alter(admin, std::move(request));
    case TopicAction::kDelete:
      co_return co_await remove_topics(admin, std::move(request));
  }
  co_return fail(Errc::kInternal, "internal error: unknown action");
}

}  // namespace penstock::cli
