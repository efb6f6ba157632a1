#include "operator/admin/kafka_topic_admin.h"

#include <algorithm>
#include <utility>

#include "base/uuid.h"
#include "kafka/error_codes.h"
#include "kafka/messages/create_partitions_request.h"
#include "kafka/messages/create_partitions_response.h"
#include "kafka/messages/delete_topics_request.h"
#include "kafka/messages/delete_topics_response.h"
#include "kafka/messages/incremental_alter_configs_request.h"
#include "kafka/messages/incremental_alter_configs_response.h"
#include "operator/admin/kafka_answers.h"
#include "operator/admin/node_dialer.h"
#include "operator/resources/cluster/security.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using base::fail;
using base::Result;
using kafka::ErrorCode;

kafka::AdminClientOptions options_for(std::vector<kafka::Endpoint> bootstrap) {
  kafka::AdminClientOptions options;
  options.bootstrap = std::move(bootstrap);
  options.client_id = "penstock-operator";
  // Short: the pass is tried again anyway, and a status that says what is wrong should not wait.
  options.call_timeout = base::seconds(4);
  options.request_timeout = base::seconds(3);
  options.connect_timeout = base::seconds(2);
  options.rest_after_silence = base::seconds(2);
  options.waits_for_mutation_quota = false;
  return options;
}

}  // namespace

KafkaTopicAdmin::KafkaTopicAdmin(aio::Reactor& reactor, aio::Transport& transport, base::Random& random,
                                 std::vector<kafka::Endpoint> bootstrap)
    : KafkaTopicAdmin(reactor, transport, random, options_for(std::move(bootstrap))) {}

KafkaTopicAdmin::KafkaTopicAdmin(aio::Reactor& reactor, aio::Transport& transport, base::Random& random,
                                 kafka::AdminClientOptions options)
    : client_(reactor, transport, random, std::move(options)),
      described_(reactor, [this](std::vector<std::string> names) { return describe_each(std::move(names)); }),
      made_(reactor, [this](std::vector<NewTopic> topics) { return create_each(std::move(topics)); }),
      altered_(reactor, [this](std::vector<Alteration> rows) { return alter_each(std::move(rows)); }) {}

aio::Task<> KafkaTopicAdmin::stop() { co_await client_.stop(); }

aio::Task<Result<std::vector<view::Configs>>> KafkaTopicAdmin::describe_configs(view::ConfigQuery query) {
  CO_TRY_ASSIGN(auto all, co_await view::describe_configs(client_, std::move(query)));
  if (all.size() > 1)
    std::erase_if(all, [](const auto& one) { return one.code == ErrorCode::kUnknownTopicOrPartition; });
  for (const view::Configs& one : all) {
    if (one.error) co_return fail(*one.error);
  }
  co_return all;
}

aio::Task<std::vector<Result<>>> KafkaTopicAdmin::alter_each(std::vector<Alteration> rows) {
  kafka::IncrementalAlterConfigsRequest request;
  for (const Alteration& row : rows) {
    request.validate_only = row.is_only_checked;
    kafka::IncrementalAlterConfigsRequest::AlterConfigsResource resource;
    resource.resource_type = row.resource_type;
    resource.resource_name = row.name;
    for (const auto& [key, value] : row.changes) {
      kafka::IncrementalAlterConfigsRequest::AlterableConfig config;
      config.name = key;
      config.config_operation = value ? kafka::kConfigSet : kafka::kConfigDelete;
      config.value = value;
      resource.configs.push_back(std::move(config));
    }
    request.resources.push_back(std::move(resource));
  }
  const auto response = co_await client_.incremental_alter_configs(std::move(request));
  std::vector<Result<>> answers;
  for (const Alteration& row : rows) {
    if (!response) {
      answers.push_back(fail(response.error()));
      continue;
    }
    const auto done = std::ranges::find_if(response->responses, [&row](const auto& one) {
      return one.resource_type == row.resource_type && one.resource_name == row.name;
    });
    answers.push_back(done == response->responses.end()
                          ? fail(kafka::missing_result("IncrementalAlterConfigs"))
                          : check_answer(done->error_code, done->error_message));
  }
  co_return answers;
}

aio::Task<Result<>> KafkaTopicAdmin::alter(Alteration row) {
  std::vector<Alteration> alone;
  alone.push_back(std::move(row));
  co_return (co_await alter_each(std::move(alone)))[0];
}

aio::Task<Result<>> KafkaTopicAdmin::alter_configs(std::string topic, ConfigChanges changes) {
  const Alteration row{kafka::kResourceTopic, std::move(topic), std::move(changes)};
  const auto altered = co_await altered_.ask(row);
  // It may be refused for its company, as a topic that comes twice.
  const bool is_refused = !altered && altered.error().code() == Errc::kInvalidArgument;
  co_return is_refused ? co_await alter(row) : altered;
}

aio::Task<Result<>> KafkaTopicAdmin::set_partitions(std::string topic, std::int32_t partitions) {
  kafka::CreatePartitionsRequest request;
  kafka::CreatePartitionsRequest::CreatePartitionsTopic row;
  row.name = std::move(topic);
  row.count = partitions;
  row.assignments = std::nullopt;
  request.topics.push_back(std::move(row));
  request.timeout_ms = kServerTimeoutMs;
  CO_TRY_ASSIGN(const auto response, co_await client_.create_partitions(std::move(request)));
  if (response.results.empty()) co_return fail(kafka::missing_result("CreatePartitions"));
  co_return check_answer(response.results[0].error_code, response.results[0].error_message);
}

aio::Task<Result<>> KafkaTopicAdmin::remove(std::string topic_id) {
  CO_TRY_ASSIGN(const base::Uuid id, base::Uuid::parse(topic_id));
  kafka::DeleteTopicsRequest request;
  kafka::DeleteTopicsRequest::DeleteTopicState row;
  row.topic_id = id;
  request.topics.push_back(std::move(row));
  request.timeout_ms = kServerTimeoutMs;
  CO_TRY_ASSIGN(const auto response, co_await client_.delete_topics(std::move(request)));
  if (response.responses.empty()) co_return fail(kafka::missing_result("DeleteTopics"));
  const auto& row_done = response.responses[0];
  if (row_done.error_code == kafka::to_wire(ErrorCode::kUnknownTopicId)) co_return Result<>();
  co_return check_answer(row_done.error_code, row_done.error_message);
}

aio::Task<Result<ConfigKinds>> KafkaTopicAdmin::describe_kinds(std::int32_t broker) {
  CO_TRY_ASSIGN(const auto all,
                co_await describe_configs({view::ConfigOwner::kBroker, {std::to_string(broker)}}));
  ConfigKinds kinds;
  for (const view::Config& row : all[0].configs)
    kinds[row.name] = {static_cast<base::ConfigType>(row.type), row.is_read_only};
  co_return kinds;
}

aio::Task<Result<Configs>> KafkaTopicAdmin::describe_defaults() {
  CO_TRY_ASSIGN(const auto all, co_await describe_configs({view::ConfigOwner::kBroker, {""}}));
  co_return all[0].values(view::ConfigSource::kCluster);
}

aio::Task<Result<std::map<std::string, Configs>>> KafkaTopicAdmin::describe_topic_configs(
    std::vector<std::string> topics, std::vector<std::string> keys) {
  return describe_topic_configs_at(view::ConfigSource::kTopic, std::move(topics), std::move(keys));
}

aio::Task<Result<std::map<std::string, Configs>>> KafkaTopicAdmin::describe_effective_configs(
    std::vector<std::string> topics, std::vector<std::string> keys) {
  return describe_topic_configs_at(std::nullopt, std::move(topics), std::move(keys));
}

aio::Task<Result<std::map<std::string, Configs>>> KafkaTopicAdmin::describe_topic_configs_at(
    std::optional<view::ConfigSource> source, std::vector<std::string> topics,
    std::vector<std::string> keys) {
  std::map<std::string, Configs> found;
  CO_TRY_ASSIGN(const auto all,
                co_await describe_configs({.names = std::move(topics), .keys = std::move(keys)}));
  for (const view::Configs& one : all) {
    if (Configs configs = one.values(source); !configs.empty()) found[one.name] = std::move(configs);
  }
  co_return found;
}

aio::Task<Result<std::map<std::int32_t, Configs>>> KafkaTopicAdmin::describe_broker_configs(
    std::vector<std::int32_t> brokers, std::vector<std::string> keys) {
  std::map<std::int32_t, Configs> found;
  view::ConfigQuery query{.owner = view::ConfigOwner::kBroker, .keys = std::move(keys)};
  for (const std::int32_t broker : brokers) query.names.push_back(std::to_string(broker));
  CO_TRY_ASSIGN(const auto all, co_await describe_configs(std::move(query)));
  for (std::size_t i = 0; i < all.size(); ++i) found[brokers[i]] = all[i].values(view::ConfigSource::kBroker);
  co_return found;
}

aio::Task<Result<>> KafkaTopicAdmin::alter_broker_configs(std::int32_t broker, ConfigChanges changes) {
  co_return co_await alter({kafka::kResourceBroker, std::to_string(broker), std::move(changes)});
}

aio::Task<Result<>> KafkaTopicAdmin::alter_defaults(ConfigChanges changes) {
  co_return co_await alter({kafka::kResourceBroker, "", std::move(changes)});
}

aio::Task<Result<>> KafkaTopicAdmin::check_defaults(Configs configs) {
  co_return co_await alter({kafka::kResourceBroker, "", ConfigChanges(configs.begin(), configs.end()), true});
}

std::shared_ptr<KafkaTopicAdmin> KafkaTopicAdmins::make(const std::string& cluster_key,
                                                        const std::string& endpoints) {
  // Endpoints come from pod addresses, which the API server has checked; a bad one leaves a client that
  // reaches none.
  auto bootstrap = kafka::parse_endpoints(endpoints).value_or(std::vector<kafka::Endpoint>{{"127.0.0.1", 1}});
  std::shared_ptr<aio::Transport> as_node;
  if (nodes_ != nullptr && endpoints.ends_with(":" + std::to_string(resources::kReplicationPort)))
    as_node = nodes_->transport_of(cluster_key);
  auto admin = std::make_unique<KafkaTopicAdmin>(reactor_, as_node ? *as_node : transport_, random_,
                                                 std::move(bootstrap));
  // Its connections end before it does, so the last holder hands it over.
  std::shared_ptr<KafkaTopicAdmin> shared(admin.release(), [this, as_node](KafkaTopicAdmin* last) {
    std::unique_ptr<KafkaTopicAdmin> owned(last);
    if (!gate_.is_closed()) aio::spawn(gate_, "retire an admin client", retire(as_node, std::move(owned)));
  });
  std::erase_if(lent_, [](const auto& lent) { return lent.expired(); });
  lent_.push_back(shared);
  return shared;
}

std::shared_ptr<TopicAdmin> KafkaTopicAdmins::of(const std::string& cluster_key,
                                                 const std::string& endpoints) {
  if (stopped_) return stopped_;
  Entry& entry = entries_[cluster_key];
  if (!entry.admin || entry.endpoints != endpoints) entry = {endpoints, make(cluster_key, endpoints)};
  return entry.admin;
}

void KafkaTopicAdmins::forget(const std::string& cluster_key) {
  entries_.erase(cluster_key);
  if (nodes_ != nullptr) nodes_->forget(cluster_key);
}

aio::Task<> KafkaTopicAdmins::retire(std::shared_ptr<aio::Transport>,
                                     std::unique_ptr<KafkaTopicAdmin> admin) {
  co_await admin->stop();
}

aio::Task<> KafkaTopicAdmins::stop() {
  stopped_ = make("", "");
  for (const auto& weak : std::exchange(lent_, {})) {
    if (const auto lent = weak.lock()) co_await lent->stop();
  }
  entries_.clear();
  co_await gate_.close();
}

}  // namespace penstock::reconcile
