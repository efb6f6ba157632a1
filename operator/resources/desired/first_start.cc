#include "operator/resources/desired/first_start.h"

#include <charconv>

#include <nlohmann/json.hpp>

#include "base/config.h"
#include "base/text.h"
#include "operator/resources/desired/build_json.h"

namespace penstock::resources {

using base::Errc;
using base::fail;

std::string first_start_name(const KafkaCluster& cluster) { return cluster.meta.name + "-first-start"; }

std::vector<Node> initial_controllers(const KafkaCluster& cluster, const ClusterIdentity& identity) {
  std::vector<Node> nodes;
  for (std::size_t i = 0; i < identity.directory_ids.size(); ++i) {
    const std::int32_t ordinal = identity.first_voter + static_cast<std::int32_t>(i);
    nodes.push_back(node_at(cluster.meta, identity.node_id_base, identity.voters_pool, ordinal));
  }
  return nodes;
}

Json build_first_start(const KafkaCluster& cluster, const ClusterIdentity& identity, const NodeIds& formatted,
                       const std::string& cluster_id, const std::string& former_hosts) {
  std::string controllers;
  for (const Node& node : initial_controllers(cluster, identity)) {
    const auto index = static_cast<std::size_t>(node.ordinal - identity.first_voter);
    controllers += (controllers.empty() ? "" : ",") + std::to_string(node.id) + "@" + node.host + ":" +
                   std::to_string(identity.controller_port) + ":" + identity.directory_ids[index];
  }
  std::string ids;
  for (const std::int32_t id : formatted) ids += (ids.empty() ? "" : ",") + std::to_string(id);
  Json object = object_of(cluster, "v1", "ConfigMap", first_start_name(cluster), "first-start");
  std::string text = "initial.controllers=" + controllers + "\nformatted=" + ids + "\n";
  text += "namespace=" + cluster.meta.ns + "\n";
  if (!former_hosts.empty()) text += "former.hosts=" + former_hosts + "\n";
  if (!cluster_id.empty() && cluster_id != identity.cluster_id) text += "cluster.id=" + cluster_id + "\n";
  object["data"][kFirstStartFile] = std::move(text);
  return object;
}

std::string read_cluster_id(const Json& first_start) {
  const std::string text = kube::member_text(kube::value_at(first_start, "/data"), kFirstStartFile);
  const base::Properties properties = base::parse_properties(text).value_or(base::Properties());
  const auto found = properties.find("cluster.id");
  return found == properties.end() ? "" : found->second;
}

base::Result<NodeIds> read_formatted(const Json& config_map) {
  const std::string text = kube::member_text(kube::value_at(config_map, "/data"), kFirstStartFile);
  const auto properties = base::parse_properties(text);
  if (!properties) return fail(properties.error().context(kFirstStartFile));
  const auto found = properties->find("formatted");
  if (found == properties->end())
    return fail(Errc::kCorrupt, std::string(kFirstStartFile) + " has no property 'formatted'");
  NodeIds ids;
  for (const std::string_view one : base::split_terminated(found->second, ',')) {
    std::int32_t id = 0;
    const auto parsed = std::from_chars(one.data(), one.data() + one.size(), id);
    if (parsed.ec != std::errc() || parsed.ptr != one.data() + one.size())
      return fail(Errc::kCorrupt,
                  std::string(kFirstStartFile) + ": '" + std::string(one) + "' is not a valid node ID");
    ids.insert(id);
  }
  return ids;
}

}  // namespace penstock::resources
