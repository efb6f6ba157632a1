// The brokers' configuration, as a ConfigMap that their pods mount.
//
// It also has which properties the operator set on the brokers while they ran, as dynamic defaults of the
// cluster: these it keeps as they are here, and takes back when they are asked for no more. All others are
// somebody else's. The defaults outlive the ConfigMap on the volumes of the metadata quorum, and so do their
// names and values, as an annotation of the claims. Threads: pure functions.
#pragma once

#include <map>
#include <string>

#include "operator/resources/desired/desired.h"

namespace penstock::resources {

inline constexpr const char* kLiveConfigAnnotation = "penstock.dev/live-config";

struct BrokerConfig {
  std::string properties;                     // server.properties
  std::map<std::string, std::string> live{};  // Set while they ran.

  friend bool operator==(const BrokerConfig&, const BrokerConfig&) = default;
};

// Named after its content: a new revision is a new object, and old pods keep theirs.
Json build_config_map(const KafkaCluster& cluster, const BrokerConfig& config);
// Nothing of what is no such ConfigMap.
BrokerConfig read_broker_config(const Json& config_map);

// BrokerConfig::live as the annotation has it; empty when there is nothing of it.
std::string live_config_text(const BrokerConfig& config);
std::map<std::string, std::string> live_config_of(const Json& claim);

}  // namespace penstock::resources
