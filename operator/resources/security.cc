#include "operator/resources/security.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "base/text.h"
#include "operator/resources/crds.h"
#include "operator/resources/desired.h"
#include "operator/resources/duration.h"
#include "operator/resources/pod_security.h"
#include "operator/resources/pod_template.h"

namespace penstock::resources {
namespace {

// In the order of their enums.
constexpr auto kTypes = std::to_array<std::string_view>(
    {"Internal", "NodePort", "LoadBalancer", "TLSRoute", "Route", "ClusterIP"});
constexpr auto kPhases = std::to_array<std::string_view>({"off", "plain", "accept", "dial", "require"});
constexpr int kGatewayPort = 443;

std::string json_at(const Json& object, std::string_view path) {
  const Json& value = kube::value_at(object, path);
  return value.is_null() ? "" : value.dump();
}

Listener read_listener(const std::string& cluster_name, const Json& item) {
  Listener listener;
  listener.name = item["name"];
  listener.port = item["port"];
  listener.type =
      static_cast<Listener::Type>(std::ranges::find(kTypes, kube::text_at(item, "/type")) - kTypes.begin());
  listener.has_tls = item.contains("tls");
  for (const Json& one : kube::list_at(item, "/authentication")) {
    listener.authentication.push_back(one["type"]);
    if (one["type"] == "OAuthBearer")
      listener.oauth = {kube::text_at(one, "/issuer"), kube::text_at(one, "/audience"), one["jwksUri"]};
  }
  listener.issuer_json = json_at(item, "/tls/issuerRef");
  listener.secret = listener.issuer_json.empty() ? kube::text_at(item, "/tls/certificateRef/name")
                                                 : issued_name(cluster_name, listener.name);
  listener.bootstrap_host = kube::text_at(item, "/bootstrap/host");
  listener.bootstrap_node_port = kube::int_at(item, "/bootstrap/nodePort");
  listener.host_template =
      kube::text_at(item, "/hostTemplate", kube::text_at(item, "/advertisedHostTemplate"));
  listener.advertised_port = kube::int_at(item, "/advertisedPort").value_or(kGatewayPort);
  listener.annotations = kube::text_map(kube::object_at(item, "/annotations"));
  for (const Json& range : kube::list_at(item, "/loadBalancerSourceRanges"))
    listener.source_ranges.push_back(range);
  listener.peers_json = json_at(item, "/networkPolicyPeers");
  listener.parents_json = json_at(item, "/parentRefs");
  return listener;
}

const Json& broker_of(const Json& pod) {
  static const Json kNone;
  for (const Json& container : kube::list_at(pod, "/spec/containers"))
    if (kube::text_at(container, "/name") == kBrokerContainer) return container;
  return kNone;
}

}  // namespace

bool Listener::takes(std::string_view authentication_type) const {
  return std::ranges::find(authentication, authentication_type) != authentication.end();
}

std::string Listener::type_name() const { return std::string(kTypes[static_cast<std::size_t>(type)]); }

bool Listener::is_plain() const { return is_open_plaintext() && port == kClientPort; }

std::string Listener::kafka_name() const { return base::to_upper(is_plain() ? "plaintext" : name); }

bool PodListener::serves(const Listener& listener) const {
  return port == listener.port && name == (listener.is_plain() ? "" : listener.name) &&
         has_tls == listener.has_tls && authenticates == listener.authenticates();
}

Security read_security(const std::string& cluster_name, const Json& spec) {
  Security security;
  security.has_authorizer = spec.contains("authorization");
  security.is_asked = security.has_authorizer || spec.contains("listeners") || spec.contains("certificates");
  if (spec.contains("nodeTLS")) security.has_node_tls = spec["nodeTLS"] == "Required";
  for (const Json& item : kube::list_at(spec, "/listeners"))
    security.listeners.push_back(read_listener(cluster_name, item));
  for (const Json& user : kube::list_at(spec, "/authorization/superUsers"))
    security.super_users.push_back(user);
  Json certificates = kube::object_at(spec, "/certificates");
  add_defaults(kube::value_at(schema_of("KafkaCluster"), "/properties/spec/properties/certificates"),
               certificates);
  security.ca_secret = kube::text_at(certificates, "/caSecretRef/name");
  security.duration_ms = parse_duration_ms(kube::text_at(certificates, "/duration")).value_or(0);
  security.renew_before_ms = parse_duration_ms(kube::text_at(certificates, "/renewBefore")).value_or(0);
  return security;
}

std::string phase_name(NodeTls phase) { return std::string(kPhases[static_cast<std::size_t>(phase)]); }

std::optional<NodeTls> phase_named(std::string_view name) {
  const auto found = std::ranges::find(kPhases, name);
  if (found == kPhases.end()) return std::nullopt;
  return static_cast<NodeTls>(found - kPhases.begin());
}

bool has_port(const Json& pod, int port) {
  return std::ranges::any_of(kube::list_at(broker_of(pod), "/ports"),
                             [port](const Json& one) { return kube::int_at(one, "/containerPort") == port; });
}

std::vector<PodListener> listeners_of(const Json& pod) {
  std::vector<PodListener> listeners;
  const std::string arguments = kube::list_at(broker_of(pod), "/args").dump();
  for (const Json& one : kube::list_at(broker_of(pod), "/ports")) {
    const int port = kube::int_at(one, "/containerPort").value_or(0);
    std::string name = kube::text_at(one, "/name");
    const bool has_tls = name.starts_with(kTlsPortPrefix);
    if (!has_tls && !name.starts_with(kTcpPortPrefix)) {
      if (port == kClientPort) listeners.push_back({"", port});
      continue;
    }
    name.erase(0, (has_tls ? kTlsPortPrefix : kTcpPortPrefix).size());
    // spec.podTemplate can add ports with such names.
    if (!arguments.contains(base::to_upper(name) + "://")) continue;
    const std::string prefix = "listener.name." + name + ".";
    listeners.push_back({.name = name,
                         .port = port,
                         .is_external = arguments.contains("{" + name + ".port}"),
                         .has_tls = has_tls,
                         .authenticates = arguments.contains(prefix + "sasl.enabled.mechanisms=") ||
                                          arguments.contains(prefix + "ssl.client.auth=")});
  }
  return listeners;
}

NodeTls made_for(const Json& pod) {
  if (has_port(pod, kMonitorPort)) return NodeTls::kAccept;
  return has_port(pod, kReplicationPort) ? NodeTls::kPlain : NodeTls::kOff;
}

std::vector<Listener> listeners_in(const Security& security, NodeTls phase) {
  if (phase >= NodeTls::kAccept && !security.listeners.empty()) return security.listeners;
  return {Listener{.name = "PLAINTEXT", .port = kClientPort}};
}

}  // namespace penstock::resources
