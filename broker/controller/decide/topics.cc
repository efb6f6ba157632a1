// CreateTopics and DeleteTopics.
#include <algorithm>

#include <fmt/format.h>

#include "broker/controller/decide/decide.h"
#include "broker/controller/refusals.h"
#include "kafka/own_topic_configs.h"

namespace penstock::metadata {

using kafka::ErrorCode;
using kafka::to_wire;

namespace {

constexpr std::size_t kNameCharsMax = 249;
constexpr std::string_view kMetadataTopic = "__cluster_metadata";

// Why a name is not a topic's; empty when it is.
std::string name_fault(const std::string& name) {
  if (name.empty()) return "the empty string is not allowed";
  if (name == "." || name == "..") return fmt::format("'{}' is not allowed", name);
  if (name.size() > kNameCharsMax) {
    return fmt::format("the length of '{}' is longer than the max allowed length {}", name, kNameCharsMax);
  }
  const bool is_legal = std::ranges::all_of(name, [](unsigned char c) {
    return (c < 128 && std::isalnum(c) != 0) || c == '.' || c == '_' || c == '-';
  });
  if (is_legal) return {};
  return fmt::format("'{}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'",
                     name);
}

// Names that differ in '.' and '_' alone get the same metric names.
std::string collision_key(std::string name) {
  std::ranges::replace(name, '.', '_');
  return name;
}

using ShownConfigs = std::vector<kafka::CreateTopicsResponse::CreatableTopicConfigs>;

// Sorted by name. Made once for all topics of a request: each has little that differs.
ShownConfigs show_defaults(const BrokerConfigView& view, const MetadataImage& image) {
  ShownConfigs configs;
  for (auto& entry : view.describe_topic_defaults(image)) {
    auto& shown = configs.emplace_back();
    shown.name = std::move(entry.name);
    shown.value = std::move(entry.value);
    shown.read_only = entry.is_read_only;
    shown.config_source = static_cast<std::int8_t>(entry.source);
    shown.is_sensitive = entry.is_sensitive;
  }
  return configs;
}

ShownConfigs show_configs(ShownConfigs configs, const kafka::CreateTopicsRequest::CreatableTopic& topic) {
  for (const auto& own : topic.configs) {
    const auto found = std::ranges::lower_bound(configs, own.name, {},
                                                [](const auto& c) -> const std::string& { return c.name; });
    if (found == configs.end() || found->name != own.name) continue;
    found->value = own.value;
    found->config_source = static_cast<std::int8_t>(ConfigSource::kTopic);
  }
  return configs;
}

template <typename Items, typename Project>
auto count_names(const Items& items, Project project) {
  std::map<std::string, int> counts;
  for (const auto& item : items) ++counts[project(item)];
  return counts;
}

// `created` by the same request: names by their collision_key().
Refused check_new_name(const ControllerView& view, const std::string& name,
                       const std::map<std::string, std::string>& created) {
  if (name == kMetadataTopic) {
    return {ErrorCode::kInvalidRequest,
            fmt::format("Creation of internal topic {} is prohibited.", kMetadataTopic)};
  }
  if (const std::string fault = name_fault(name); !fault.empty()) {
    return {ErrorCode::kInvalidTopicException, "Topic name is invalid: " + fault};
  }
  if (view.image.topic(name)) {
    return {ErrorCode::kTopicAlreadyExists, fmt::format("Topic '{}' already exists.", name)};
  }
  std::string other;
  if (const auto topic = view.image.colliding_topic(name)) other = topic->name;
  if (const auto found = created.find(collision_key(name)); found != created.end()) other = found->second;
  if (other.empty()) return {};
  return {ErrorCode::kInvalidTopicException,
          fmt::format("Topic '{}' collides with existing topic: {}", name, other)};
}

Refused create_topic(const ControllerView& view, const kafka::CreateTopicsRequest::CreatableTopic& topic,
                     kafka::CreateTopicsResponse::CreatableTopicResult& result, Records& records) {
  Configs configs;
  std::set<std::string> touched;
  for (const auto& config : topic.configs) {
    if (!config.value) {
      return {ErrorCode::kInvalidConfig, "Null value not supported for topic configs: " + config.name};
    }
    configs[config.name] = *config.value;
    touched.insert(config.name);
  }
  const Resource resource{ResourceType::kTopic, topic.name};
  if (auto refused = check_configs(view, resource, configs, touched)) return refused;
  std::vector<std::vector<std::int32_t>> placement;
  if (auto refused = place_new_topic(view, topic, placement)) return refused;
  kafka::TopicRecord record;
  record.name = topic.name;
  record.topic_id = base::Uuid::random(view.random);
  const base::Uuid id = record.topic_id;
  records.emplace_back(std::move(record));
  for (const auto& [name, value] : configs) {
    kafka::ConfigRecord config;
    config.resource_type = static_cast<std::int8_t>(ResourceType::kTopic);
    config.resource_name = topic.name;
    config.name = name;
    config.value = value;
    records.emplace_back(std::move(config));
  }
  for (std::size_t i = 0; i < placement.size(); ++i) {
    if (auto refused = partition_record(view, id, static_cast<std::int32_t>(i), placement[i], records))
      return refused;
  }
  result.topic_id = id;
  result.num_partitions = static_cast<std::int32_t>(placement.size());
  result.replication_factor = static_cast<std::int16_t>(placement.front().size());
  return {};
}

}  // namespace

Decision<kafka::CreateTopicsResponse> decide(const ControllerView& view,
                                             const kafka::CreateTopicsRequest& request) {
  Decision<kafka::CreateTopicsResponse> decision;
  // A new topic is two records at least: what cannot fit costs no more than a look at the names.
  const auto fresh = std::ranges::count_if(
      request.topics, [&view](const auto& topic) { return !view.image.topic(topic.name); });
  if (2 * static_cast<std::size_t>(fresh) > kRecordsPerOperationMax)
    return {.response = refuse_too_large(request)};
  const auto counts = count_names(request.topics, [](const auto& topic) { return topic.name; });
  std::set<std::string> answered;
  std::map<std::string, std::string> created;  // By what must not collide.
  std::optional<ShownConfigs> defaults;
  Records records;
  for (const auto& topic : request.topics) {
    kafka::CreateTopicsResponse::CreatableTopicResult result;
    Refused refused;
    if (counts.at(topic.name) > 1) {
      if (!answered.insert(topic.name).second) continue;
      refused = {ErrorCode::kInvalidRequest, "Duplicate topic name."};
    } else if (refused = check_new_name(view, topic.name, created); !refused) {
      const std::size_t before = records.size();
      refused = create_topic(view, topic, result, records);
      if (refused) records.resize(before);
    }
    if (records.size() > kRecordsPerOperationMax) return {.response = refuse_too_large(request)};
    result.name = topic.name;
    if (refused) {
      result.configs.reset();
      result.error_code = to_wire(refused.code);
      result.error_message = refused.message;
    } else {
      created.emplace(collision_key(topic.name), topic.name);
      if (!defaults) defaults = show_defaults(view.configs, view.image);
      result.configs = show_configs(*defaults, topic);
      result.error_message.reset();
      if (request.validate_only) result.topic_id = {};
    }
    decision.response.topics.push_back(std::move(result));
  }
  if (!request.validate_only) decision.records = std::move(records);
  return decision;
}

Decision<kafka::DeleteTopicsResponse> decide(const ControllerView& view,
                                             const kafka::DeleteTopicsRequest& request) {
  Decision<kafka::DeleteTopicsResponse> decision;
  auto targets = request.topics;
  for (const auto& name : request.topic_names) {
    kafka::DeleteTopicsRequest::DeleteTopicState state;
    state.name = name;
    targets.push_back(std::move(state));
  }
  const auto refuse = [&](const auto& target, ErrorCode code, std::string message) {
    kafka::DeleteTopicsResponse::DeletableTopicResult result;
    result.name = target.name;
    result.topic_id = target.topic_id;
    result.error_code = to_wire(code);
    result.error_message = std::move(message);
    decision.response.responses.push_back(std::move(result));
  };
  std::map<base::Uuid, int> seen;
  const auto resolve = [&](const auto& target) {
    return target.name ? view.image.topic(*target.name) : view.image.topic(target.topic_id);
  };
  for (const auto& target : targets) {
    if (const auto topic = resolve(target)) ++seen[topic->id];
  }
  for (const auto& target : targets) {
    if (!view.options.is_topic_deletion_enabled) {
      refuse(target, ErrorCode::kTopicDeletionDisabled, "Topic deletion is disabled.");
      continue;
    }
    if (target.name && !target.topic_id.is_zero()) {
      refuse(target, ErrorCode::kInvalidRequest, "You may not specify both topic name and topic id.");
      continue;
    }
    if (!target.name && target.topic_id.is_zero()) {
      refuse(target, ErrorCode::kInvalidRequest, "Neither topic name nor id were specified.");
      continue;
    }
    const auto topic = resolve(target);
    if (!topic) {
      const auto code = target.name ? ErrorCode::kUnknownTopicOrPartition : ErrorCode::kUnknownTopicId;
      refuse(target, code, std::string(kafka::error_message(code)));
      continue;
    }
    if (seen[topic->id] > 1) {
      refuse(target, ErrorCode::kInvalidRequest,
             target.name ? "Duplicate topic name." : "Duplicate topic id.");
      continue;
    }
    if (kafka::is_deletion_protected(view.image.configs({ResourceType::kTopic, topic->name}))) {
      refuse(target, ErrorCode::kPolicyViolation,
             "The topic is protected from deletion by its config penstock.deletion.protection, which a "
             "KafkaTopic sets with spec.deletionProtection.");
      continue;
    }
    if (decision.records.size() == kRecordsPerOperationMax) return {.response = refuse_too_large(request)};
    kafka::RemoveTopicRecord record;
    record.topic_id = topic->id;
    decision.records.emplace_back(record);
    kafka::DeleteTopicsResponse::DeletableTopicResult result;
    result.name = topic->name;
    result.topic_id = topic->id;
    decision.response.responses.push_back(std::move(result));
  }
  return decision;
}

}  // namespace penstock::metadata
