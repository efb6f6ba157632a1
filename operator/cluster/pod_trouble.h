// Explains why a pod does not exist or does not run (steps/pod_trouble.cc).
//
// Threads: one reactor. Errors: a cause that cannot be found is an empty string.
#pragma once

#include <string>
#include <vector>

#include "operator/cluster/cluster_context.h"

namespace penstock::reconcile {

// Returns what the scheduler or the kubelet reports about the pod.
std::string why_not_running(const Json& pod);

// Returns the names of the pods that the StatefulSet should have and that do not exist.
std::vector<std::string> missing_pods(const Store& store, const Json& stateful_set);

// Returns why the API server recently rejected a pod of the StatefulSet named `set`.
aio::Task<std::string> why_not_made(ClusterContext& context, std::string set);

// Returns a clause such as "its node a is not ready", or an empty string.
std::string why_node_is_down(const Store& store, const Json& pod);

// Returns the cause and the remedy if a deleted pod has outlived its grace period, or an empty string.
std::string why_not_terminating(const Store& store, const Json& pod, std::int64_t wall_ms);

}  // namespace penstock::reconcile
