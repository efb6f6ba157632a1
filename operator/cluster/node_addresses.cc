#include "operator/cluster/node_addresses.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/config.h"
#include "base/text.h"
#include "operator/controller/nodes.h"

namespace penstock::reconcile {
namespace {

// Kubernetes does not validate these addresses, so one that could corrupt a properties file is skipped.
std::vector<std::string> node_addresses_of_type(const Json& node, std::string_view type) {
  constexpr std::size_t kHostBytesMax = 253;
  std::vector<std::string> found;
  for (const Json& one : kube::list_at(node, "/status/addresses")) {
    std::string host = base::to_lower(kube::text_at(one, "/address"));
    if (kube::text_at(one, "/type") == type && !host.empty() && host.size() <= kHostBytesMax &&
        host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.:-") == std::string::npos)
      found.push_back(std::move(host));
  }
  return found;
}

// The fallback order is Strimzi's.
std::string preferred_node_address(const Json& node, const char* preferred) {
  for (const char* type : {preferred, "ExternalDNS", "ExternalIP", "InternalDNS", "InternalIP", "Hostname"}) {
    if (const auto found = node_addresses_of_type(node, type); !found.empty()) return found.front();
  }
  return {};
}

// Returns the address that the kubelet reports as a pod's status.hostIP, or an empty string.
std::string primary_node_ip(const Json& node) {
  for (const char* type : {"InternalIP", "ExternalIP"}) {
    if (const auto found = node_addresses_of_type(node, type); !found.empty()) return found.front();
  }
  return {};
}

base::Properties recorded_node_hosts(const ClusterContext& context, const std::string& listener) {
  const Json& files = kube::object_at(
      context.deps.store.config_maps.find(context.cluster.meta.ns, addresses_name(context.cluster)), "/data");
  base::Properties hosts;
  for (const Json& file : files)
    hosts.merge(base::parse_properties(kube::text_at(file, "")).value_or(base::Properties()));
  const std::string prefix = resources::node_host_key(listener, "");
  std::erase_if(hosts, [&prefix](const auto& entry) { return !entry.first.starts_with(prefix); });
  for (auto& [key, host] : hosts) host = std::string(base::trim(host, "[]"));
  return hosts;
}

// A container that restarts before its pod is replaced still needs the entries of an earlier spec.
void keep_former_node_hosts(const ClusterContext& context, std::set<std::string> done,
                            resources::NodeHosts& hosts) {
  std::vector<const Json*> pods = context.pods();
  for (const resources::PoolPlan& pool : context.plan.pools)
    pods.push_back(&kube::value_at(context.live_set(pool.pool), "/spec/template"));
  for (const Json* pod : pods) {
    for (const resources::PodListener& one : resources::listeners_of(*pod)) {
      if (!one.is_external || done.contains(one.name) ||
          !kube::list_at(*pod, "/spec/containers")
               .dump()
               .contains("{" + resources::node_host_key(one.name, "")))
        continue;
      done.insert(one.name);
      for (const auto& entry : recorded_node_hosts(context, one.name)) hosts.by_key.insert(entry);
    }
  }
}

void add_nodes_with_brokers(const ClusterContext& context, const resources::Listener& listener,
                            const base::Properties& recorded, resources::NodeHosts& hosts) {
  const Store& store = context.deps.store;
  for (const Json* pod : context.pods()) {
    const Json& node = store.nodes.find("", kube::text_at(*pod, "/spec/nodeName"));
    const std::string ip = kube::text_at(*pod, "/status/hostIP", primary_node_ip(node));
    if (ip.empty()) continue;
    hosts.node_ip_by_pod[kube::name_of(*pod)] = ip;
    const std::string key = resources::node_host_key(listener.name, ip);
    std::string host = preferred_node_address(node, listener.node_address_type.c_str());
    if (const auto before = recorded.find(key); before != recorded.end()) {
      // A stopped machine loses its external address, which is no reason to restart the other brokers.
      if (host.empty() || is_not_ready(node) || !store.sees_nodes()) host = before->second;
      hosts.has_changed = hosts.has_changed || host != before->second;
    }
    // Without an entry, the broker could not start and serve its other listeners.
    if (host.empty() && store.of_nodes == Store::Sight::kRefused) host = ip;
    if (!host.empty()) hosts.by_key[key] = host;
  }
}

void add_nodes_without_brokers(const ClusterContext& context, const base::Properties& candidates,
                               resources::NodeHosts& hosts) {
  constexpr std::size_t kFilesBytesMax = 512 << 10;
  constexpr std::size_t kPunctuationBytesMax = 11;
  std::size_t files = 0;
  for (const resources::PoolPlan& pool : context.plan.pools)
    files += pool.has_brokers ? static_cast<std::size_t>(pool.replicas) : 0;
  files = std::max(files, context.pods().size());
  std::size_t bytes = 0;
  for (const auto& [key, host] : hosts.by_key) bytes += key.size() + host.size() + kPunctuationBytesMax;
  for (const auto& [key, host] : candidates) {
    if (hosts.by_key.contains(key)) continue;
    bytes += key.size() + host.size() + kPunctuationBytesMax;
    if (bytes * files > kFilesBytesMax) break;
    hosts.by_key[key] = host;
  }
}

void report_unreadable_nodes(const Store& store, const std::string& listener, bool has_recorded_hosts,
                             NodeAddresses& result, StepOutcome& outcome) {
  outcome.look_again = base::seconds(5);
  const std::string message = "Listener " + listener +
                              " sets preferredNodePortAddressType, but the operator cannot read nodes. "
                              "Apply manifests/nodes.yaml, or remove the field.";
  const bool is_refused = store.of_nodes == Store::Sight::kRefused;
  if (is_refused) outcome.findings.push_back({Severity::kDegraded, "NodeAddressUnknown", message});
  if (has_recorded_hosts) return;
  result.obstacle = is_refused ? waiting("NodeAddressUnknown", message)
                               : progressing("Waiting for the node addresses of listener " + listener);
}

}  // namespace

NodeAddresses resolve_node_addresses(const ClusterContext& context,
                                     const std::vector<resources::Listener>& listeners,
                                     StepOutcome& outcome) {
  const Store& store = context.deps.store;
  NodeAddresses result;
  base::Properties candidates;
  std::set<std::string> resolved;
  for (const resources::Listener& listener : listeners) {
    if (!listener.is_at_host_address() || listener.node_address_type.empty()) continue;
    resolved.insert(listener.name);
    const base::Properties recorded = recorded_node_hosts(context, listener.name);
    add_nodes_with_brokers(context, listener, recorded, result.hosts);
    if (store.sees_nodes()) {
      for (const Json* node : store.nodes.all()) {
        if (const std::string ip = primary_node_ip(*node); !ip.empty())
          candidates[resources::node_host_key(listener.name, ip)] =
              preferred_node_address(*node, listener.node_address_type.c_str());
      }
      continue;
    }
    candidates.insert(recorded.begin(), recorded.end());
    const auto is_on_loopback = [](const Json* pod) {
      return kube::text_at(*pod, "/status/hostIP", "127.0.0.1") == "127.0.0.1";
    };
    // penstock-local serves no nodes.
    if (store.of_nodes == Store::Sight::kRefused && context.deps.options.operator_namespace.empty() &&
        std::ranges::all_of(context.pods(), is_on_loopback)) {
      candidates[resources::node_host_key(listener.name, "127.0.0.1")] = "127.0.0.1";
    } else {
      report_unreadable_nodes(store, listener.name, !recorded.empty(), result, outcome);
    }
  }
  keep_former_node_hosts(context, std::move(resolved), result.hosts);
  add_nodes_without_brokers(context, candidates, result.hosts);
  return result;
}

}  // namespace penstock::reconcile
