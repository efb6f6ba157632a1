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

constexpr bool is_own_topic_config(std::string_view name) {
  return is_restore_config(name) || name == kDeletionProtectionConfig;
}

// A value that cannot be read protects the topic too.
template <typename Configs>
bool is_deletion_protected(const Configs& topic_configs) {
  const auto found = topic_configs.find(kDeletionProtectionConfig);
  return found != topic_configs.end() && base::parse_config_boolean(found->second) != false;
}

}  // namespace penstock::kafka
