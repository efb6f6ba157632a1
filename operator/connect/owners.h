// Decides which resource owns a name in Kafka or in Kafka Connect. The oldest one does, unless it is being
// deleted.
//
// Threads: It has pure functions. Lifetime: A returned pointer is valid until the store changes.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "operator/controller/store.h"

namespace penstock::reconcile {

// Returns an older KafkaConnect that has the group ID or one of the topics of `connect`, or null.
const kube::Json* find_rival_connect(const Store& store, const kube::Json& connect);

// Returns whether a KafkaConnector asks for this connector of this KafkaConnect.
bool claims_connector(const kube::Json& resource, const std::string& ns, const std::string& connect,
                      const std::string& connector);
// Returns the KafkaConnector that owns a connector, or null.
const kube::Json* find_connector_owner(const Store& store, const std::string& ns, const std::string& connect,
                                       const std::string& connector);
// Returns the owners among these KafkaConnectors, by the names of their connectors.
std::map<std::string, const kube::Json*> find_connector_owners(
    const std::vector<const kube::Json*>& candidates, const std::string& ns, const std::string& connect);

}  // namespace penstock::reconcile
