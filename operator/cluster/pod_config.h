// What the brokers' pods were started with, against what they are to run with (ClusterContext::config).
//
// Threads: pure functions.
#pragma once

#include <string>
#include <vector>

#include "base/config.h"
#include "operator/cluster/cluster_context.h"
#include "operator/resources/desired/changes.h"

namespace penstock::reconcile {

using resources::mounted_config;
// That of the pods that are made now.
std::string mounted_by_sets(const ClusterContext& context);
// Its server.properties; empty when there is no such ConfigMap.
base::Properties properties_of(const ClusterContext& context, const std::string& config_map_name);

// The properties that a restart would change: the pod was started with other values, and they are not set
// while brokers run either.
std::vector<std::string> outdated_properties(const ClusterContext& context, const Json& pod);

// What a restart of the pod changes, for people: "log.retention.hours, image".
std::string what_restart_changes(const ClusterContext& context, const Json& pod);

}  // namespace penstock::reconcile
