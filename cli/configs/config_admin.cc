#include "cli/configs/config_admin.h"

#include <algorithm>
#include <set>
#include <span>

#include <fmt/format.h>

#include "cli/configs/user_configs.h"
#include "cli/framework/output.h"
#include "cli/topics/topic_admin.h"
#include "kafka/client/gap.h"
#include "kafka/client/messages.h"
#include "kafka/error_codes.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"
#include "kafka/messages/incremental_alter_configs_request.h"
#include "kafka/messages/incremental_alter_configs_response.h"
#include "kafka/messages/list_config_resources_request.h"
#include "kafka/messages/list_config_resources_response.h"
#include "kafka/messages/list_groups_request.h"
#include "kafka/messages/list_groups_response.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using kafka::AdminClient;

namespace {

using Names = std::vector<std::string>;
using DescribedConfigs = kafka::DescribeConfigsResponse::DescribeConfigsResult;
using Entry = kafka::DescribeConfigsResponse::DescribeConfigsResourceResult;

constexpr std::int8_t kSourceDefaultOfBrokers = 3;
constexpr std::size_t kResourcesPerDescribe = 2000;

std::string_view source_name(std::int8_t source) {
  constexpr std::string_view kNames[] = {"UNKNOWN",
                                         "DYNAMIC_TOPIC_CONFIG",
                                         "DYNAMIC_BROKER_CONFIG",
                                         "DYNAMIC_DEFAULT_BROKER_CONFIG",
                                         "STATIC_BROKER_CONFIG",
                                         "DEFAULT_CONFIG",
                                         "DYNAMIC_BROKER_LOGGER_CONFIG",
                                         "DYNAMIC_CLIENT_METRICS_CONFIG",
                                         "DYNAMIC_GROUP_CONFIG"};
  const auto index = static_cast<std::size_t>(source);
  return source > 0 && index < std::size(kNames) ? kNames[index] : kNames[0];
}

Task<Result<Names>> list_topics(AdminClient& admin) {
  TopicRequest request;
  request.if_exists = true;
  const auto topics = co_await find_topics(admin, std::move(request));
  if (!topics) co_return fail(topics.error());
  Names names;
  for (const FoundTopic& topic : *topics) names.push_back(topic.name);
  co_return names;
}

Task<Result<Names>> list_brokers(AdminClient& admin) {
  const auto cluster = co_await admin.describe_cluster({});
  if (!cluster) co_return fail(cluster.error());
  Names names;
  for (const auto& broker : cluster->brokers) names.push_back(std::to_string(broker.broker_id));
  co_return names;
}

// A group may have configs before it exists. If such groups cannot be listed, `wanted` is assumed to be one.
Task<Result<Names>> list_groups(AdminClient& admin, std::optional<std::string> wanted) {
  const auto groups = co_await admin.list_groups({});
  if (!groups) co_return fail(groups.error());
  if (groups->error_code != 0) co_return fail(kafka::response_error(groups->error_code));
  std::set<std::string> names;
  for (const auto& group : groups->groups) names.insert(group.group_id);
  CO_TRY_ASSIGN(const auto configured, co_await list_configured_groups(admin));
  if (configured) names.insert(configured->begin(), configured->end());
  if (!configured && wanted) names.insert(*wanted);
  co_return Names(names.begin(), names.end());
}

Task<Result<Names>> list_entities(AdminClient& admin, const ConfigRequest& request) {
  if (request.entity->resource_type == kafka::kResourceTopic) return list_topics(admin);
  if (request.entity->type.starts_with("broker")) return list_brokers(admin);
  return list_groups(admin, request.name);
}

Task<Result<std::vector<DescribedConfigs>>> describe_configs(AdminClient& admin, std::int8_t resource_type,
                                                             Names names, bool is_at_controller) {
  auto request = view::configs_request({.owner = static_cast<view::ConfigOwner>(resource_type),
                                        .names = std::move(names),
                                        .with_synonyms = true});
  auto response = co_await (is_at_controller ? admin.ask_broker(kafka::kNoNode, std::move(request))
                                             : admin.describe_configs(std::move(request)));
  if (!response) co_return fail(response.error());
  co_return std::move(response->results);
}

void print_entry(const Entry& entry) {
  std::vector<std::string> synonyms;
  for (const auto& synonym : entry.synonyms) {
    synonyms.push_back(
        fmt::format("{}:{}={}", source_name(synonym.source), synonym.name, synonym.value.value_or("null")));
  }
  print_out("  {}={} sensitive={} synonyms={{{}}}\n", entry.name, output_name(entry.value.value_or("null")),
            entry.is_sensitive, output_name(fmt::to_string(fmt::join(synonyms, ", "))));
}

Result<> print_configs(const ConfigRequest& request, DescribedConfigs& found) {
  const ConfigEntity& entity = *request.entity;
  const std::string& name = found.resource_name;
  if (name.empty()) {
    print_out("Default configs for {} in the cluster are:\n", entity.type);
  } else {
    print_out("{} configs for {} {} are:\n", request.shows_all ? "All" : "Dynamic", entity.singular(),
              output_name(name));
  }
  if (found.error_code != 0) return fail(kafka::response_error(found.error_code, found.error_message));
  const std::int8_t source = name.empty() ? kSourceDefaultOfBrokers : entity.dynamic_source;
  std::ranges::sort(found.configs, {}, &Entry::name);
  for (const Entry& entry : found.configs) {
    if (request.shows_all || entry.config_source == source) print_entry(entry);
  }
  return {};
}

Task<Result<>> print_configs(AdminClient& admin, ConfigRequest request) {
  const ConfigEntity& entity = *request.entity;
  Names names;
  if (request.name) names = {*request.name};
  if (!request.is_at_controller && (!request.name || !request.shows_all)) {
    const auto known = co_await list_entities(admin, request);
    if (!known) co_return fail(known.error());
    if (!request.name) {
      names = *known;
      if (entity.resource_type == kafka::kResourceBroker) names.emplace_back();  // What all have by default.
    } else if (!request.name->empty() && std::ranges::find(*known, *request.name) == known->end()) {
      print_out("The {} '{}' doesn't exist and doesn't have dynamic config.\n", entity.singular(),
                *request.name);
      co_return Result<>{};
    }
  }
  for (std::size_t first = 0; first < names.size(); first += kResourcesPerDescribe) {
    const auto part = std::span(names).subspan(first, std::min(kResourcesPerDescribe, names.size() - first));
    auto described = co_await describe_configs(admin, entity.resource_type, Names(part.begin(), part.end()),
                                               request.is_at_controller);
    if (!described) co_return fail(described.error());
    for (const std::string& name : part) {
      const auto found = std::ranges::find(*described, name, &DescribedConfigs::resource_name);
      if (found == described->end())
        co_return fail(Errc::kCorrupt, "The DescribeConfigs response has no result for " + name);
      CO_TRY(print_configs(request, *found));
    }
  }
  co_return Result<>{};
}

}  // namespace

Task<Result<std::optional<std::vector<std::string>>>> list_configured_groups(AdminClient& admin) {
  kafka::ListConfigResourcesRequest request;
  request.resource_types.push_back(kResourceGroup);
  auto listed = co_await admin.ask_broker(kafka::kNoNode, std::move(request));
  if (!listed && listed.error().code() == Errc::kUnsupported) co_return std::nullopt;
  if (!listed) co_return fail(listed.error());
  if (listed->error_code == kafka::to_wire(kafka::ErrorCode::kClusterAuthorizationFailed))
    co_return std::nullopt;
  if (listed->error_code != 0) co_return fail(kafka::response_error(listed->error_code));
  Names names;
  for (auto& resource : listed->config_resources) {
    if (resource.resource_type == kResourceGroup) names.push_back(std::move(resource.resource_name));
  }
  std::ranges::sort(names);
  co_return names;
}

Task<Result<>> alter_configs(AdminClient& admin, std::int8_t resource_type, ConfigRequest request) {
  kafka::IncrementalAlterConfigsRequest message;
  auto& resource = message.resources.emplace_back();
  resource.resource_type = resource_type;
  resource.resource_name = *request.name;
  for (const std::string& name : request.to_delete)
    resource.configs.push_back({name, kafka::kConfigDelete, ""});
  for (const auto& [name, value] : request.to_set)
    resource.configs.push_back({name, kafka::kConfigSet, value});
  const auto response =
      co_await (request.is_at_controller ? admin.ask_broker(kafka::kNoNode, std::move(message))
                                         : admin.incremental_alter_configs(std::move(message)));
  if (!response) co_return fail(response.error());
  for (const auto& result : response->responses) {
    if (result.error_code != 0)
      co_return fail(kafka::response_error(result.error_code, result.error_message));
  }
  co_return Result<>{};
}

Task<Result<>> execute(AdminClient& admin, ConfigRequest request) {
  kafka::KafkaAccessAdmin access(admin);
  const bool is_of_users = !request.owner.empty();
  if (!request.alters)
    co_return co_await (is_of_users ? describe_user_configs(access, request) : print_configs(admin, request));
  CO_TRY(co_await (is_of_users ? alter_user_configs(access, request)
                               : alter_configs(admin, request.entity->resource_type, request)));
  const ConfigEntity& entity = *request.entity;
  if (request.name->empty()) {
    print_out("Completed updating default config for {} in the cluster.\n", entity.type);
  } else {
    print_out("Completed updating config for {} {}.\n", entity.singular(), *request.name);
  }
  co_return Result<>{};
}

}  // namespace penstock::cli
