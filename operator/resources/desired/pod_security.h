// What listeners, keys and the authorizer make of a node's pod. Included by this module's .cc files only.
//
// All of it is in the arguments and none in server.properties: it changes only by a restart, and controllers
// that are no brokers do not restart for a listener. Threads: pure functions.
#pragma once

#include <string>

#include "operator/resources/desired/plan.h"
#include "operator/resources/schema/reserved_names.h"

namespace penstock::resources {

// The user of our image.
inline constexpr int kUserId = 65532;

// Adds to a pod template whose only container is the broker's; nothing in NodeTls::kOff.
void add_security(const KafkaCluster& cluster, const Pool& pool, const Plan& plan, Json& pod_template);

// "HOST:PORT" for advertised.listeners. `pod_host`: the pod's name within Kubernetes.
std::string advertised_address(const Listener& listener, const std::string& pod_host);
// In pods and Services.
std::string port_name(const Listener& listener);

// Whether add_security() has given the pod one.
bool runs_authorizer(const Json& pod);

}  // namespace penstock::resources
