// Guards the topic configs that hold the state of a restore or a mirror. See kafka/restore_configs.h.
#pragma once

#include <string>

#include "broker/handlers/access.h"
#include "broker/metadata/image_source.h"
#include "kafka/restore_configs.h"

namespace penstock::handlers {

// A mirror creates topics and ACLs with the brokers' permissions, so its administrators need ClusterAction.
inline bool may_administer_mirrors(const RequestContext& context) {
  if (context.trace != nullptr)
    context.trace->note(security::ResourceKind::kCluster, security::kClusterResource);
  return context.services.authorizer->authorize({.principal = context.principal,
                                                 .host = context.client_host,
                                                 .operation = security::Operation::kClusterAction,
                                                 .kind = security::ResourceKind::kCluster,
                                                 .name = security::kClusterResource,
                                                 .is_administrative = true});
}

// Returns whether the principal may apply these configs of a request. A tool may repeat a value that is set.
template <typename Config>
bool may_change_job_state(const RequestContext& context, const std::string& topic,
                          const std::vector<Config>& configs) {
  bool changes_mirror = false;
  for (const Config& config : configs) {
    // Deleting the reason for which a topic has stopped resumes it.
    if (kafka::is_mirror_definition(config.name) ||
        (config.name == kafka::kMirrorStoppedConfig && !config.value)) {
      changes_mirror = true;
      continue;
    }
    if (!kafka::is_job_state_config(config.name)) continue;
    const metadata::ImagePtr image = context.services.images->current();
    const metadata::Configs& before = image->configs({metadata::ResourceType::kTopic, topic});
    const auto found = before.find(config.name);
    bool is_repeated = found != before.end() && config.value == found->second;
    if constexpr (requires { config.config_operation; }) is_repeated &= config.config_operation == 0;
    if (!is_repeated) return may_on_cluster(context, security::Operation::kClusterAction);
  }
  return !changes_mirror || may_administer_mirrors(context);
}

inline bool is_read_only(const metadata::MetadataImage& image, const std::string& topic) {
  return image.configs({metadata::ResourceType::kTopic, topic}).contains(kafka::kReadOnlyConfig);
}

// Returns the mirror that still fetches the topic, or an empty string.
inline std::string active_mirror_of(const metadata::MetadataImage& image, const std::string& topic) {
  const metadata::Configs& configs = image.configs({metadata::ResourceType::kTopic, topic});
  const auto owner = configs.find(kafka::kReadOnlyConfig);
  if (owner == configs.end() || configs.contains(kafka::kMirrorStoppedConfig)) return {};
  const std::string mirror(kafka::mirror_of_owner(owner->second));
  const metadata::Configs& defaults = image.configs({metadata::ResourceType::kBroker, ""});
  return defaults.contains(std::string(kafka::kMirrorSpecPrefix) + mirror) ? mirror : std::string();
}

// Returns whether the topic's mirror has announced this partition count.
inline bool is_mirrored_growth(const metadata::MetadataImage& image, const std::string& topic,
                               std::int32_t count) {
  const metadata::Configs& configs = image.configs({metadata::ResourceType::kTopic, topic});
  const auto announced = configs.find(kafka::kMirrorPartitionsConfig);
  return announced != configs.end() && announced->second == std::to_string(count);
}

}  // namespace penstock::handlers
