#include "operator/resources/cluster/listener_checks.h"

#include <algorithm>
#include <map>
#include <string>

#include <fmt/format.h>

namespace penstock::resources {
namespace {

// Returns a description of each thing that no other endpoint of the cluster may use.
std::vector<std::string> exclusive_values(const Listener& listener, std::optional<std::int32_t> node_id) {
  const EndpointSettings own = listener.settings_of(node_id);
  std::vector<std::string> values;
  if (own.node_port != 0) values.push_back(fmt::format("node port {}", own.node_port));
  // Listeners may use the same names on different Gateways or networks.
  if (listener.has_routes() && !own.route_host.empty())
    values.push_back(fmt::format("host {} in listener {}", own.route_host, listener.name));
  if (node_id && !own.advertised_host.empty() && own.advertised_port != 0)
    values.push_back(fmt::format("advertised address {}:{} in listener {}", own.advertised_host,
                                 own.advertised_port, listener.name));
  return values;
}

// `owners` maps each exclusive value to its endpoint. Returns an empty string if there is no fault.
std::string check_endpoint(const Listener& listener, std::optional<std::int32_t> node_id,
                           std::map<std::string, std::string>& owners) {
  const std::string name = node_id ? fmt::format("broker {}", *node_id) : "bootstrap";
  const EndpointSettings own = listener.settings_of(node_id);
  for (const auto& [label, value] : own.labels)
    if (label.starts_with("penstock.dev/")) return "the label " + label + " is reserved for the operator";
  for (const std::string& value : exclusive_values(listener, node_id)) {
    const auto [owner, is_new] = owners.emplace(value, name);
    if (!is_new) return fmt::format("{} is used by both {} and {}", value, owner->second, name);
  }
  return {};
}

std::set<std::string> named_hosts(const Listener& listener,
                                  const std::map<std::int32_t, EndpointSettings>& more_brokers) {
  std::set<std::string> hosts;
  const auto add = [&hosts](const EndpointSettings& one) {
    hosts.insert({one.route_host, one.advertised_host, one.load_balancer_ip});
  };
  add(listener.defaults);
  add(listener.bootstrap);
  for (const auto& entry : listener.brokers) add(listener.settings_of(entry.first));
  for (const auto& entry : more_brokers) add(listener.settings_of(entry.first));
  hosts.erase("");
  return hosts;
}

}  // namespace

bool lacks_host(const Listener& listener, std::int32_t node_id) {
  const EndpointSettings own = listener.settings_of(node_id);
  if (listener.type == Listener::Type::kTlsRoute) return own.route_host.empty();
  return listener.type == Listener::Type::kNodePort && own.advertised_host.empty() &&
         !listener.is_at_host_address();
}

std::optional<FieldError> find_listener_fault(const std::vector<Listener>& listeners,
                                              const std::set<std::int32_t>& node_ids) {
  std::map<std::string, std::string> owners;
  for (const Listener& listener : listeners) {
    const std::string path = "spec.listeners." + listener.name;
    std::set<std::optional<std::int32_t>> endpoints = {std::nullopt};
    for (const auto& entry : listener.brokers) endpoints.insert(entry.first);
    for (const std::int32_t id : node_ids) {
      if (lacks_host(listener, id))
        return FieldError{path, fmt::format("broker {0} has no {1}. Add it to brokers, or set {1}Template.",
                                            id, listener.has_routes() ? "host" : "advertisedHost")};
      // A template alone gives each broker its own host.
      if (!listener.brokers.empty()) endpoints.insert(id);
    }
    for (const auto& id : endpoints)
      if (std::string fault = check_endpoint(listener, id, owners); !fault.empty())
        return FieldError{path, std::move(fault)};
  }
  return std::nullopt;
}

bool share_a_host(const Listener& one, const Listener& other) {
  const std::set<std::string> hosts = named_hosts(one, other.brokers);
  return std::ranges::any_of(named_hosts(other, one.brokers),
                             [&hosts](const std::string& host) { return hosts.contains(host); });
}

}  // namespace penstock::resources
