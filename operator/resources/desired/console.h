// The objects of spec.console: a Service, and what runs behind it (docs/operations/console.md).
//
// The Service owns the rest, which so goes with it. Only it has the cluster's label: the console's pod is no
// node, to the operator, to the disruption budget, or to the policy that opens the nodes' own ports. Threads:
// pure functions.
#pragma once

#include <string>
#include <vector>

#include "operator/resources/desired/desired.h"

namespace penstock::resources {

inline constexpr int kConsolePort = 9640;
// On its StatefulSet and its pod, with the name of the cluster.
inline constexpr const char* kConsoleLabel = "penstock.dev/console";

// How the console gets to the brokers.
struct ConsoleRoute {
  Listener listener;
  std::string trusted;  // In PEM; empty for the system's authorities.
};

// Whether the console can use it: it is within Kubernetes, and takes passwords or tokens or asks for nothing.
bool suits_console(const Listener& listener);

std::string console_name(const KafkaCluster& cluster);
// By which it is asked for within Kubernetes, the longest last.
std::vector<std::string> console_service_hosts(const KafkaCluster& cluster);
// The Secret with its certificate: the user's, or ours; empty when it speaks plain HTTP. `spec` is
// spec.console.
std::string console_keys_name(const KafkaCluster& cluster, const Json& spec);
Json build_console_service(const KafkaCluster& cluster);
// `spec` is spec.console; `service` is as the API server has it.
Json build_console_set(const KafkaCluster& cluster, const Json& spec, const ConsoleRoute& route,
                       const Json& service, const PodDefaults& defaults, const BuildOptions& options);
// The console has its own ServiceAccount, because the brokers' may have a role for the backup bucket.
Json build_console_account(const KafkaCluster& cluster, const Json& service, const BuildOptions& options);
// Open to its own namespace; to the peers of a listener that has no other guard than those.
Json build_console_policy(const KafkaCluster& cluster, const Listener& listener, const Json& service);
// For the brokers' policy: opens the port to the console.
Json console_rule(const KafkaCluster& cluster, int port);

}  // namespace penstock::resources
