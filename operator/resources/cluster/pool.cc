#include "operator/resources/cluster/pool.h"

#include <charconv>
#include <string_view>

#include <nlohmann/json.hpp>

namespace penstock::resources {
namespace {

constexpr std::string_view kClaimPrefix = "data-";

std::optional<Node> node_named(const kube::ObjectMeta& cluster, std::int32_t node_id_base,
                               const std::string& pool, std::string_view name) {
  std::int32_t ordinal = -1;
  std::from_chars(name.data() + (name.rfind('-') + 1), name.data() + name.size(), ordinal);
  if (ordinal < 0) return std::nullopt;
  Node node = node_at(cluster, node_id_base, pool, ordinal);
  return node.pod == name ? std::optional(std::move(node)) : std::nullopt;
}

}  // namespace

std::string brokers_service_name(const kube::ObjectMeta& cluster) { return cluster.name + "-brokers"; }

std::string set_name(const kube::ObjectMeta& cluster, const std::string& pool) {
  return pool.empty() ? cluster.name : cluster.name + "-" + pool;
}

Node node_at(const kube::ObjectMeta& cluster, std::int32_t node_id_base, const std::string& pool,
             std::int32_t ordinal) {
  Node node{.pool = pool, .ordinal = ordinal, .id = (pool.empty() ? node_id_base : 0) + ordinal};
  node.pod = set_name(cluster, pool) + "-" + std::to_string(ordinal);
  node.claim = std::string(kClaimPrefix) + node.pod;
  node.host = node.pod + "." + brokers_service_name(cluster) + "." + cluster.ns + ".svc";
  return node;
}

std::optional<Node> node_of_pod(const kube::ObjectMeta& cluster, std::int32_t node_id_base, const Json& pod) {
  return node_named(cluster, node_id_base, kube::label_of(pod, kPoolLabel), kube::name_of(pod));
}

std::optional<Node> node_of_claim(const kube::ObjectMeta& cluster, std::int32_t node_id_base,
                                  const Json& claim) {
  const std::string name = kube::name_of(claim);
  if (!name.starts_with(kClaimPrefix)) return std::nullopt;
  return node_named(cluster, node_id_base, kube::label_of(claim, kPoolLabel),
                    std::string_view(name).substr(kClaimPrefix.size()));
}

}  // namespace penstock::resources
