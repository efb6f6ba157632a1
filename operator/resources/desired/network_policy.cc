// Who reaches the brokers' pods: everybody, but for two ports; with listeners, whom each is for.
//
// A NetworkPolicy can only open. Whoever closes the namespace to others by policies of their own therefore
// wants spec.networkPolicy: None.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/resources/desired/build_json.h"

namespace penstock::resources {
namespace {

Json tcp(int first, int last) {
  Json port = {{"protocol", "TCP"}, {"port", first}};
  if (last > first) port["endPort"] = last;
  return port;
}

// The metrics name topics, groups and users. A pod chooses its own labels, so those count only in the
// cluster's namespace. Labeling a namespace takes an administrator.
Json collectors() {
  const Json names = Json::array({"alloy", "opentelemetry-collector", "prometheus", "vmagent"});
  const Json by_name = {{"key", "app.kubernetes.io/name"}, {"operator", "In"}, {"values", names}};
  const Json labeled = {{"matchLabels", {{kCollectorLabel, "true"}}}};
  return Json::array({
      Json{{"namespaceSelector", labeled}},
      Json{{"podSelector", {{"matchExpressions", Json::array({by_name})}}}},
      Json{{"podSelector", labeled}},
  });
}

// `peers`: null for everybody.
Json open(int port, Json peers) {
  Json rule = {{"ports", Json::array({tcp(port, port)})}};
  if (!peers.is_null()) rule["from"] = std::move(peers);
  return rule;
}

// And for `peers`.
Json for_operator(int port, Json peers, const BuildOptions& options) {
  // An operator outside of Kubernetes could be anywhere.
  if (options.operator_namespace.empty()) return open(port, nullptr);
  const Json labels = {{"kubernetes.io/metadata.name", options.operator_namespace}};
  peers.push_back({{"namespaceSelector", {{"matchLabels", labels}}}});
  return open(port, std::move(peers));
}

Json nodes_of(const KafkaCluster& cluster) { return {{"matchLabels", {{kClusterLabel, cluster.meta.name}}}}; }

Json policy(const KafkaCluster& cluster, Json ingress) {
  Json object = object_of(cluster, "networking.k8s.io/v1", "NetworkPolicy", cluster.meta.name, "broker");
  object["spec"] = {{"podSelector", nodes_of(cluster)},
                    {"policyTypes", Json::array({"Ingress"})},
                    {"ingress", std::move(ingress)}};
  return sealed(std::move(object));
}

}  // namespace

Json build_network_policy(const KafkaCluster& cluster, const BuildOptions& options, int controller_port) {
  const Json nodes = nodes_of(cluster);
  // The client port by itself: where a network does not know ranges, only their first port is open.
  const Json others = Json::array({tcp(kClientPort, kClientPort), tcp(1, controller_port - 1),
                                   tcp(controller_port + 1, kAdminPort - 1), tcp(kAdminPort + 1, 65535)});
  Json ingress = Json::array(
      {Json{{"ports", others}},
       Json{{"ports", Json::array({tcp(controller_port, controller_port), tcp(kAdminPort, kAdminPort)})},
            {"from", Json::array({Json{{"podSelector", nodes}}})}}});
  // The kubelet's probes come from the pod's own node, which no policy keeps out.
  ingress.push_back(for_operator(kAdminPort, collectors(), options));
  return policy(cluster, std::move(ingress));
}

Json build_listener_policy(const KafkaCluster& cluster, const ClusterIdentity& identity,
                           const BuildOptions& options, bool has_keyless_pods, const Json& kept,
                           const std::set<int>& unenforced) {
  const Json nodes = Json::array({Json{{"podSelector", nodes_of(cluster)}}});
  Json readers = collectors();
  readers.push_back(nodes[0]);  // People run the doctor in the brokers' pods.
  Json ingress = Json::array(
      {open(identity.controller_port, nodes), for_operator(kReplicationPort, nodes, options),
       for_operator(kAdminPort, nodes, options), for_operator(kMonitorPort, std::move(readers), options)});
  if (has_keyless_pods) ingress.push_back(for_operator(kAdminPort, collectors(), options));
  const Json own_namespace = Json::array({Json{{"podSelector", Json::object()}}});
  // Who has not written the plain listener down keeps it as it was when the cluster was made.
  if (!identity.is_guarded) {
    if (has_keyless_pods || cluster.security.listeners.empty()) ingress.push_back(open(kClientPort, nullptr));
  } else if (has_keyless_pods) {
    ingress.push_back(for_operator(kClientPort, own_namespace, options));
  } else if (cluster.security.listeners.empty()) {
    ingress.push_back(open(kClientPort, own_namespace));
  }
  for (const Json& rule : kept)
    if (std::find(ingress.begin(), ingress.end(), rule) == ingress.end()) ingress.push_back(rule);
  for (const Listener& listener : cluster.security.listeners) {
    const bool is_unenforced = unenforced.contains(listener.port);
    const auto has_same_port = [&listener](const Json& rule) {
      return kube::int_at(rule, "/ports/0/port") == listener.port;
    };
    if (is_unenforced && std::ranges::any_of(kept, has_same_port)) continue;
    const bool is_for_everyone = !is_unenforced && (listener.authenticates() || listener.is_external());
    Json peers = is_for_everyone || !identity.is_guarded ? Json() : own_namespace;
    if (!listener.peers_json.empty()) {
      peers = Json::parse(listener.peers_json);
      peers.push_back(nodes[0]);  // People run the tools in the brokers' pods.
    }
    ingress.push_back(open(listener.port, std::move(peers)));
  }
  return policy(cluster, std::move(ingress));
}

}  // namespace penstock::resources
