// The objects by which clients come in from outside of Kubernetes, and the Secrets with keys.
//
// A listener has an entrance for each broker, and one that leads to any of them. Each is a Service, with a
// TLSRoute or Route before it where the listener is of that type. Threads: pure functions.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "operator/resources/desired/desired.h"

namespace penstock::resources {

// On the Services of entrances.
inline constexpr const char* kListenerLabel = "penstock.dev/listener";
inline constexpr const char* kListenerTypeLabel = "penstock.dev/listener-type";
// How often a broker's address has become another. Brokers read theirs when they start, so it is on the pods.
inline constexpr const char* kAddressChangesAnnotation = "penstock.dev/address-changes";
// This marks a Service whose broker has an entry in the listener's `brokers`.
inline constexpr const char* kBrokerSettingsAnnotation = "penstock.dev/broker-settings";

struct Entrance {
  const Listener& listener;
  std::optional<Node> node;  // None: where clients begin.
  bool is_closed = false;    // If it is set, the Service gets its address but selects no pod.

  EndpointSettings settings() const {
    return listener.settings_of(node ? std::optional(node->id) : std::nullopt);
  }
};

struct Address {
  std::string host;  // Empty: that of a machine of the Kubernetes cluster.
  std::int32_t port = 0;

  std::string to_string() const;
};

// "demo-vpc-2", "demo-vpc-bootstrap"
std::string entrance_name(const KafkaCluster& cluster, const Entrance& entrance);
Json build_entrance_service(const KafkaCluster& cluster, const Entrance& entrance);
// Without an apiVersion. It belongs to its Service, and goes with it.
Json build_route(const KafkaCluster& cluster, const Entrance& entrance, const Json& service);
// Returns whether an OpenShift Route must be recreated to get the host that `wanted` requests.
bool needs_new_host(const Json& wanted, const Json& live);
// Returns whether a Service must be recreated to get the listener's load balancer class.
bool needs_new_class(const Listener& listener, const Json& service);
// Returns nothing until Kubernetes has assigned the address. `route` is null if the listener has no routes.
std::optional<Address> address_of(const KafkaCluster& cluster, const Entrance& entrance, const Json& service,
                                  const Json& route);
// Returns the address that the ConfigMap of build_addresses() has for a broker.
std::optional<Address> recorded_address(const Json& config_map, const std::string& pod,
                                        const std::string& listener);

// The hosts that brokers advertise on each Kubernetes node, for listeners that select an address type.
struct NodeHosts {
  std::map<std::string, std::string> by_key;
  std::map<std::string, std::string> node_ip_by_pod;
  bool has_changed = false;  // This is true if a node with a broker has another host than before.
};
inline std::string node_host_key(const std::string& listener, const std::string& node_ip) {
  return listener + "@" + node_ip;
}

// By pod, then by listener.
using Addresses = std::map<std::string, std::map<std::string, Address>>;
std::string addresses_name(const KafkaCluster& cluster);
// A ConfigMap with a file for each broker's --addresses. `live`: the one that there is, or null; what it has
// of the listeners in `kept` stays. If the nodes' entries would exceed 768 KiB in all files together, each
// file has only those of its pod's node.
Json build_addresses(const KafkaCluster& cluster, const Addresses& addresses, const NodeHosts& nodes,
                     const Json& live, const std::set<std::string>& kept);
// Returns that ConfigMap with entries for the given nodes, without changing any address that it has. Returns
// null if there are no nodes or no files.
Json with_new_nodes(const KafkaCluster& cluster, const NodeHosts& nodes, const Json& live);
std::int32_t address_changes(const Json& config_map);

// Returns the DNS name that is the subject of a listener's Certificate, or an empty string if none has at
// most 64 bytes. Vault checks the common name against the same allowed domains as `names`, and ACME requires
// it to be one of them. `preferred` is chosen if it qualifies, and otherwise the shortest name.
std::string choose_common_name(const std::set<std::string>& names, const std::string& preferred);
// For cert-manager. An empty `common_name` is omitted.
Json build_certificate(const KafkaCluster& cluster, const Listener& listener,
                       const std::set<std::string>& names, const std::set<std::string>& addresses,
                       const std::string& common_name);

Json build_key_secret(const KafkaCluster& cluster, const std::string& name,
                      const std::map<std::string, std::string>& entries);

}  // namespace penstock::resources
