// The topic configs that Kafka does not have. DescribeConfigs lists each only if it is set.
//
// Threads: It has constants and pure functions.
#pragma once

#include <string_view>

#include "base/config_text.h"
#include "kafka/restore_configs.h"

namespace penstock::kafka {

// While this is true, the controller refuses to delete the topic.
inline constexpr const char* kDeletionProtectionConfig = "penstock.deletion.protection";
// While this is true, leaders handle acks=1 as acks=all. The broker config of this name is its default.
inline constexpr const char* kForceAcksAllConfig = "penstock.force.acks.all";

constexpr bool is_own_topic_config(std::string_view name) {
  return is_restore_config(name) || name == kDeletionProtectionConfig || name == kForceAcksAllConfig;
}

// A value that cannot be read protects the topic too.
template <typename Configs>
bool is_deletion_protected(const Configs& topic_configs) {
  const auto found = topic_configs.find(kDeletionProtectionConfig);
  return found != topic_configs.end() && base::parse_config_boolean(found->second) != false;
}

}  // namespace penstock::kafka
