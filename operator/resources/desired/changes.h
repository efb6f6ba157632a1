// What a change of a resource changes: what the operator does by, and `penstock plan` tells beforehand.
//
// Threads: pure functions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/config.h"
#include "operator/resources/desired/desired.h"
#include "operator/resources/topic/config_changes.h"

namespace penstock::resources {

// The ConfigMap that a pod has its configuration from, by the pod's spec; empty when there is none.
std::string mounted_config(const Json& pod_spec);
// The properties for which a broker that was `started` with these restarts. `live`: those that are set while
// it runs.
std::vector<std::string> outdated_properties(const base::Properties& started, const base::Properties& wanted,
                                             const Configs& live);
// The fields of a pod template that a pod, or another template, does not have so: "image", "resources".
std::vector<std::string> changed_fields(const Json& pod_template, const Json& pod);

// Whether the nodes are to have TLS between them.
bool wants_node_tls(const KafkaCluster& cluster, const ClusterIdentity& identity);

}  // namespace penstock::resources
