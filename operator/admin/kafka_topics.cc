// The calls of KafkaTopicAdmin that see and make topics. Thousands come at once: each call has many of them.
#include <algorithm>
#include <utility>

#include "kafka/client/configs.h"
#include "kafka/config_error.h"
#include "kafka/error_codes.h"
#include "kafka/messages/create_topics_request.h"
#include "kafka/messages/create_topics_response.h"
#include "kafka/restore_configs.h"
#include "operator/admin/kafka_answers.h"
#include "operator/admin/kafka_topic_admin.h"

namespace penstock::reconcile {
namespace {

using base::fail;
using base::Result;
using kafka::ErrorCode;

TopicState state_of(const view::Topic& found) {
  TopicState state;
  state.id = found.id.to_string();
  state.partitions = static_cast<std::int32_t>(found.partitions.size());
  state.layout = layout_of(found);
  for (const PartitionState& partition : state.layout) {
    const auto replicas = static_cast<std::int32_t>(partition.replicas.size());
    const bool is_first = &partition == &state.layout.front();
    state.replication_factor = is_first ? replicas : std::min(state.replication_factor, replicas);
  }
  return state;
}

void add_configs(const view::Configs& configs, TopicState& state) {
  state.configs = configs.values(view::ConfigSource::kTopic);
  // Brokers report these two as defaults, so that other tools do not copy them. Pending deletions depend on
  // them.
  for (const std::string_view name : {kafka::kRestoreSourceConfig, kafka::kMirrorOriginConfig}) {
    if (const view::Config* origin = configs.find(name); origin != nullptr && origin->value)
      state.configs[origin->name] = *origin->value;
  }
  state.config_error = configs.text(kafka::kTopicConfigError);
  state.min_isr = static_cast<std::int32_t>(configs.number("min.insync.replicas").value_or(state.min_isr));
}

kafka::CreateTopicsRequest::CreatableTopic row_of(NewTopic topic) {
  kafka::CreateTopicsRequest::CreatableTopic row;
  row.name = std::move(topic.name);
  row.num_partitions = topic.partitions;
  row.replication_factor = static_cast<std::int16_t>(topic.replication_factor);
  for (const auto& [key, value] : topic.configs) {
    kafka::CreateTopicsRequest::CreatableTopicConfig config;
    config.name = key;
    config.value = value;
    row.configs.push_back(std::move(config));
  }
  return row;
}

Result<TopicState> state_of(const kafka::CreateTopicsResponse::CreatableTopicResult& made) {
  TRY(check_answer(made.error_code, made.error_message));
  TopicState state;
  state.id = made.topic_id.to_string();
  state.partitions = made.num_partitions;
  state.replication_factor = made.replication_factor;
  view::Configs configs;
  for (std::size_t i = 0; made.configs && i < made.configs->size(); ++i)
    configs.configs.push_back({{(*made.configs)[i].name, (*made.configs)[i].value}});
  std::ranges::sort(configs.configs, {}, &view::Config::name);
  add_configs(configs, state);
  return state;
}

}  // namespace

aio::Task<std::vector<KafkaTopicAdmin::Described>> KafkaTopicAdmin::describe_each(
    std::vector<std::string> topics) {
  const Result<TopicStates> states = co_await describe_topics(topics);
  std::vector<Described> answers;
  for (const std::string& topic : topics) {
    if (!states) {
      answers.push_back(fail(states.error()));
    } else if (const auto found = states->find(topic); found == states->end()) {
      answers.push_back(std::nullopt);
    } else if (!found->second) {
      answers.push_back(fail(found->second.error()));
    } else {
      answers.push_back(*found->second);
    }
  }
  co_return answers;
}

aio::Task<KafkaTopicAdmin::Described> KafkaTopicAdmin::describe(std::string topic) {
  return described_.ask(std::move(topic));
}

aio::Task<Result<TopicStates>> KafkaTopicAdmin::describe_topics(std::vector<std::string> topics) {
  CO_TRY_ASSIGN(const view::Cluster cluster, co_await view::describe_topics(client_, {std::move(topics)}));
  TopicStates states;
  for (const auto& [name, code] : cluster.refused) {
    if (code != ErrorCode::kUnknownTopicOrPartition)
      states.emplace(name, fail(check_answer(kafka::to_wire(code), {}).error()));
  }
  view::ConfigQuery query;
  for (const view::Topic& topic : cluster.topics) query.names.push_back(topic.name);
  CO_TRY_ASSIGN(const auto described, co_await view::describe_configs(client_, std::move(query)));
  for (const view::Configs& configs : described) {
    if (configs.code == ErrorCode::kUnknownTopicOrPartition) continue;  // It has just been deleted.
    // Deletions depend on the configs, so a topic whose configs are unknown must not look like one without
    // any.
    Result<TopicState> state =
        configs.error ? fail(*configs.error) : Result<TopicState>(state_of(*cluster.topic(configs.name)));
    if (state) add_configs(configs, *state);
    states.insert_or_assign(configs.name, std::move(state));
  }
  co_return states;
}

aio::Task<std::vector<Result<TopicState>>> KafkaTopicAdmin::create_each(std::vector<NewTopic> topics) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kServerTimeoutMs;
  for (const NewTopic& topic : topics) request.topics.push_back(row_of(topic));
  const auto response = co_await client_.create_topics(std::move(request));
  std::vector<Result<TopicState>> answers;
  for (NewTopic& topic : topics) {
    if (!response) {
      answers.push_back(fail(response.error()));
      continue;
    }
    const auto made = std::ranges::find(response->topics, topic.name,
                                        &kafka::CreateTopicsResponse::CreatableTopicResult::name);
    answers.push_back(made == response->topics.end() ? fail(kafka::missing_result("CreateTopics"))
                                                     : state_of(*made));
    if (answers.back()) answers.back()->configs = std::move(topic.configs);
  }
  co_return answers;
}

// Only the broker knows which of its configs gives a topic its default, so this validates the creation of a
// topic. That creates nothing, and does not count against the mutation quota.
aio::Task<Result<Configs>> KafkaTopicAdmin::describe_topic_defaults() {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kServerTimeoutMs;
  request.validate_only = true;
  request.topics.push_back(row_of(NewTopic{"penstock-operator-defaults-probe", 1, 1, {}}));
  CO_TRY_ASSIGN(const auto response, co_await client_.create_topics(std::move(request)));
  if (response.topics.empty()) co_return fail(kafka::missing_result("CreateTopics"));
  const auto& result = response.topics.front();
  CO_TRY(check_answer(result.error_code, result.error_message));
  if (!result.configs || result.configs->empty()) co_return fail(kafka::missing_result("CreateTopics"));
  Configs defaults;
  for (const auto& config : *result.configs) {
    if (config.value) defaults[config.name] = *config.value;
  }
  co_return defaults;
}

aio::Task<Result<TopicState>> KafkaTopicAdmin::create(NewTopic topic) {
  auto made = co_await made_.ask(topic);
  if (made || made.error().code() != base::Errc::kInvalidArgument) co_return made;
  // It may be refused for its company: too many partitions at once, or a name that comes twice.
  std::vector<NewTopic> alone;
  alone.push_back(std::move(topic));
  auto answers = co_await create_each(std::move(alone));
  co_return std::move(answers[0]);
}

}  // namespace penstock::reconcile
