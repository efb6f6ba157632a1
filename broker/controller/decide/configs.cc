// IncrementalAlterConfigs and AlterConfigs.
#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/config_text.h"
#include "broker/controller/broker_change.h"
#include "broker/controller/decide/decide.h"
#include "broker/controller/mirror_change.h"
#include "broker/controller/refusals.h"
#include "broker/metadata/config_validation.h"
#include "broker/metadata/group_keys.h"
#include "broker/metadata/min_isr.h"
#include "kafka/config/kafka_configs.h"
#include "kafka/own_topic_configs.h"

namespace penstock::metadata {

using kafka::ErrorCode;
using kafka::to_wire;

namespace {

// Of the values that one request sets: what is appended to long lists is more than it says itself, and every
// node must be able to read the batch.
constexpr std::size_t kConfigBytesMax = kBytesPerOperationMax;
// A request cannot hold a longer one, nor can a record; but what is appended to a list adds up.
constexpr std::size_t kConfigValueBytesMax = INT16_MAX;
// Group configs need no group and outlive it, so only this limit on config_bytes() bounds them.
constexpr std::size_t kGroupConfigBytesMax = std::size_t{64} << 20;

enum class Operation : std::int8_t { kSet = 0, kDelete = 1, kAppend = 2, kSubtract = 3 };

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> items = base::split_config_list(text);
  std::erase(items, "");
  return items;
}

const kafka::KafkaConfig* find_kafka_config(const Resource& resource, const std::string& name) {
  // Kafka allows APPEND and SUBTRACT for no group config, not even for a list.
  if (resource.type == ResourceType::kGroup) return nullptr;
  return resource.type == ResourceType::kTopic ? kafka::find_kafka_topic_config(name)
                                               : kafka::find_kafka_broker_config(name);
}

// Returns the list that APPEND and SUBTRACT start from. It fails instead of returning a fallback, which the
// operation would store as if the user had chosen it.
base::Result<std::string> list_in_effect(const ControllerView& view, const Resource& resource,
                                         const kafka::KafkaConfig& config) {
  const Configs& configs = view.image.configs(resource);
  if (const auto found = configs.find(config.name); found != configs.end()) return found->second;
  if (resource.type == ResourceType::kTopic) {
    TopicValue value = view.configs.topic_value(view.image, resource.name, config.name);
    if (value.error) return base::fail(base::Errc::kInvalidArgument, std::move(*value.error));
    return std::move(value.text);
  }
  const base::Properties fixed = view.configs.broker_properties({}, {});
  for (const Configs* inherited : {&view.image.configs({ResourceType::kBroker, ""}), &fixed}) {
    if (const auto found = inherited->find(config.name); found != inherited->end()) return found->second;
  }
  return std::string(config.default_text.value_or(""));
}

std::string change_list(Operation operation, const std::string& from, const std::string& by) {
  auto items = split_list(from);
  auto named = split_list(by);
  if (operation == Operation::kAppend) {
    std::set<std::string> present(items.begin(), items.end());
    for (auto& item : named) {
      if (present.insert(item).second) items.push_back(std::move(item));
    }
  } else {
    const std::set<std::string> gone(named.begin(), named.end());
    std::erase_if(items, [&](const std::string& item) { return gone.contains(item); });
  }
  std::string text;
  for (const auto& item : items) text += (text.empty() ? "" : ",") + item;
  return text;
}

Refused check_resource(const ControllerView& view, const Resource& resource) {
  if (resource.type == ResourceType::kTopic) {
    if (view.image.topic(resource.name)) return {};
    return {ErrorCode::kUnknownTopicOrPartition,
            fmt::format("The topic '{}' does not exist.", resource.name)};
  }
  if (resource.type == ResourceType::kGroup) {
    if (!resource.name.empty()) return {};
    return {ErrorCode::kInvalidRequest, "Default group resources are not allowed."};
  }
  if (resource.type == ResourceType::kBroker) {
    if (resource.name.empty()) return {};
    std::int32_t id = -1;
    const auto* end = resource.name.data() + resource.name.size();
    const auto parsed = std::from_chars(resource.name.data(), end, id);
    if (parsed.ec != std::errc() || parsed.ptr != end || id < 0) {
      return {ErrorCode::kInvalidRequest,
              fmt::format("Unable to parse broker name '{}' as an integer.", resource.name)};
    }
    if (view.image.broker(kafka::NodeId(id)) == nullptr) {
      return {ErrorCode::kBrokerIdNotRegistered, fmt::format("No broker with id {} found.", id)};
    }
    return {};
  }
  return {ErrorCode::kInvalidRequest,
          fmt::format("Configs of resource type {} cannot be altered.", static_cast<int>(resource.type))};
}

// ELRs were counted by the old min.insync.replicas.
void clear_elr(const ControllerView& view, const Resource& resource, Records& records) {
  kafka::ClearElrRecord clear;
  if (resource.type == ResourceType::kTopic) clear.topic_name = resource.name;
  records.emplace_back(clear);
  // Where nobody is in sync nothing is committed meanwhile: the ELR stays what it was, or the partition would
  // have no replica left that may lead it.
  const auto keep = [&](const Topic& topic) {
    for (std::int32_t i = 0; i < topic.partition_count(); ++i) {
      const Partition* partition = topic.partition(kafka::PartitionId(i));
      if (partition == nullptr || !partition->isr.empty()) continue;
      if (partition->elr.empty() && partition->last_known_elr.empty()) continue;
      kafka::PartitionChangeRecord record;
      record.topic_id = topic.id;
      record.partition_id = i;
      record.eligible_leader_replicas = partition->elr;
      record.last_known_elr = partition->last_known_elr;
      records.emplace_back(std::move(record));
    }
  };
  if (resource.type != ResourceType::kTopic) {
    view.image.for_each_topic(keep);
  } else if (const auto topic = view.image.topic(resource.name)) {
    keep(*topic);
  }
}

Refused change_configs(const ControllerView& view, const Resource& resource, const Configs& to,
                       const std::set<std::string>& touched, Records& records) {
  if (auto refused = check_configs(view, resource, to, touched)) return refused;
  const Configs& from = view.image.configs(resource);
  for (const auto& name : touched) {
    const auto before = from.find(name);
    const auto after = to.find(name);
    const bool is_same =
        before == from.end() ? after == to.end() : after != to.end() && after->second == before->second;
    if (is_same) continue;
    kafka::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(resource.type);
    record.resource_name = resource.name;
    record.name = name;
    record.value.reset();
    if (after != to.end()) record.value = after->second;
    records.emplace_back(std::move(record));
    if (name == kMinIsr && view.is_elr_enabled()) clear_elr(view, resource, records);
  }
  return {};
}

Refused check_min_isr_change(const Resource& resource, bool is_removal) {
  if (!resource.name.empty()) {
    return {ErrorCode::kInvalidConfig,
            "Broker-level min.insync.replicas cannot be altered while ELR is enabled."};
  }
  if (is_removal) {
    return {ErrorCode::kInvalidConfig,
            "Cluster-level min.insync.replicas cannot be removed while ELR is enabled."};
  }
  return {};
}

// `total_bytes` is the size of all group configs, including the changes accepted so far in this request. A
// change that does not grow it is always accepted.
Refused count_group_configs(const ControllerView& view, const Resource& resource, const Configs& to,
                            std::size_t& total_bytes) {
  const std::size_t after =
      total_bytes - config_bytes(resource, view.image.configs(resource)) + config_bytes(resource, to);
  if (after > total_bytes && after > kGroupConfigBytesMax) {
    return {
        ErrorCode::kPolicyViolation,
        fmt::format("The configs of all groups would exceed {} bytes. Delete the configs of unused groups.",
                    kGroupConfigBytesMax)};
  }
  total_bytes = after;
  return {};
}

// collect(asked, resource, to, touched) reads what is asked of one resource: its configs after the change and
// the names that may differ.
template <typename Response, typename Request, typename Collect>
Decision<Response> alter_each(const ControllerView& view, const Request& request, Collect collect) {
  Decision<Response> decision;
  std::size_t bytes = 0;
  std::size_t group_bytes = view.image.group_config_bytes();
  std::map<Resource, int> counts;
  const auto resource_of = [](const auto& asked) {
    return Resource{static_cast<ResourceType>(asked.resource_type), asked.resource_name};
  };
  for (const auto& asked : request.resources) ++counts[resource_of(asked)];
  for (const auto& asked : request.resources) {
    const Resource resource = resource_of(asked);
    Refused refused = check_resource(view, resource);
    if (counts[resource] > 1) {
      refused = {ErrorCode::kInvalidRequest, "Each resource must appear at most once."};
    }
    Configs to;
    std::set<std::string> touched;
    Records records;
    if (!refused) refused = collect(asked, resource, to, touched);
    const bool is_from_mirror = std::ranges::any_of(
        asked.configs, [](const auto& config) { return config.name == kafka::kMirrorOriginConfig; });
    if (!refused) refused = check_mirror_change(view.image.configs(resource), to, is_from_mirror);
    if (!refused) refused = change_configs(view, resource, to, touched, records);
    if (!refused && resource.type == ResourceType::kGroup) {
      refused = count_group_configs(view, resource, to, group_bytes);
      // Each record repeats the group ID, which can be as long as a value.
      if (!refused) bytes += records.size() * resource.name.size();
    }
    for (const auto& name : touched) bytes += refused || !to.contains(name) ? 0 : to.at(name).size();
    if (decision.records.size() + records.size() > kRecordsPerOperationMax || bytes > kConfigBytesMax) {
      return {.response = refuse_too_large(request)};
    }
    typename Response::AlterConfigsResourceResponse result;
    result.resource_type = asked.resource_type;
    result.resource_name = asked.resource_name;
    result.error_code = to_wire(refused.code);
    result.error_message.reset();
    if (refused) result.error_message = refused.message;
    decision.response.responses.push_back(std::move(result));
    if (!refused && !request.validate_only) {
      decision.records.insert(decision.records.end(), records.begin(), records.end());
    }
  }
  return decision;
}

}  // namespace

Refused check_configs(const ControllerView& view, const Resource& resource, const Configs& to,
                      const std::set<std::string>& touched) {
  for (const auto& name : touched) {
    const auto value = to.find(name);
    if (value == to.end() || value->second.size() <= kConfigValueBytesMax) continue;
    return {ErrorCode::kInvalidConfig, fmt::format("The configuration value cannot be added because it "
                                                   "exceeds the maximum value size of {} bytes.",
                                                   kConfigValueBytesMax)};
  }
  if (resource.type == ResourceType::kTopic) {
    if (auto valid =
            validate_topic_configs(view.configs, view.image, view.image.configs(resource), to, touched);
        !valid) {
      return {ErrorCode::kInvalidConfig, valid.error().what()};
    }
    return {};
  }
  if (resource.type == ResourceType::kGroup) {
    const auto valid = validate_group_configs(view.configs.group_protocols(), to, touched);
    return valid ? Refused{} : Refused{ErrorCode::kInvalidConfig, valid.error().what()};
  }
  const Configs& from = view.image.configs(resource);
  for (const auto& name : touched) {
    // What is taken back, or stays as it was, needs nobody to apply it.
    const auto value = to.find(name);
    const auto before = from.find(name);
    if (value == to.end() || (before != from.end() && before->second == value->second)) continue;
    if (auto refused = check_broker_change(view.configs, resource.name, name, value->second)) return refused;
  }
  const Configs& cluster_defaults =
      resource.name.empty() ? to : view.image.configs({ResourceType::kBroker, ""});
  if (auto refused = check_broker_combination(view.configs.broker_properties(cluster_defaults, to), touched))
    return refused;
  if (!touched.contains(std::string(kMinIsr)) || !view.is_elr_enabled()) return {};
  return check_min_isr_change(resource, !to.contains(kMinIsr));
}

Decision<kafka::IncrementalAlterConfigsResponse> decide(
    const ControllerView& view, const kafka::IncrementalAlterConfigsRequest& request) {
  const auto collect = [&view](const auto& asked, const Resource& resource, Configs& to,
                               std::set<std::string>& touched) -> Refused {
    to = view.image.configs(resource);
    for (const auto& config : asked.configs) {
      const auto operation = static_cast<Operation>(config.config_operation);
      if (config.config_operation < 0 || config.config_operation > 3) {
        return {ErrorCode::kInvalidRequest,
                fmt::format("Unknown config operation {}", config.config_operation)};
      }
      if (!touched.insert(config.name).second) {
        return {ErrorCode::kInvalidRequest,
                fmt::format("Error due to duplicate config keys: {}", config.name)};
      }
      if (operation == Operation::kDelete) {
        to.erase(config.name);
        continue;
      }
      if (!config.value) {
        return {ErrorCode::kInvalidRequest, "Null value not supported for : " + config.name};
      }
      if (operation == Operation::kSet) {
        to[config.name] = *config.value;
        continue;
      }
      const kafka::KafkaConfig* known = find_kafka_config(resource, config.name);
      if (known == nullptr || known->type != base::ConfigType::kList) {
        return {ErrorCode::kInvalidConfig,
                fmt::format("Can't {} to key {} because its type is not LIST.",
                            operation == Operation::kAppend ? "APPEND" : "SUBTRACT", config.name)};
      }
      const auto from = list_in_effect(view, resource, *known);
      if (!from) return {ErrorCode::kInvalidConfig, from.error().what()};
      to[config.name] = change_list(operation, *from, *config.value);
    }
    return {};
  };
  return alter_each<kafka::IncrementalAlterConfigsResponse>(view, request, collect);
}

Decision<kafka::AlterConfigsResponse> decide(const ControllerView& view,
                                             const kafka::AlterConfigsRequest& request) {
  const auto collect = [&view](const auto& asked, const Resource& resource, Configs& to,
                               std::set<std::string>& touched) -> Refused {
    // What is not named goes back to its default: that is what makes this API the old one.
    for (const auto& [name, value] : view.image.configs(resource)) {
      touched.insert(name);
      // A tool that does not know these would otherwise release a hold, and so delete records.
      if (kafka::is_own_topic_config(name) || kafka::is_mirror_definition(name)) to[name] = value;
    }
    for (const auto& config : asked.configs) {
      if (!config.value) {
        return {ErrorCode::kInvalidRequest, "Null value not supported for : " + config.name};
      }
      to[config.name] = *config.value;
      touched.insert(config.name);
    }
    return {};
  };
  return alter_each<kafka::AlterConfigsResponse>(view, request, collect);
}

}  // namespace penstock::metadata
