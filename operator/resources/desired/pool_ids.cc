#include "operator/resources/desired/pool_ids.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/resources/desired/build_json.h"

namespace penstock::resources {

bool PoolIds::add(const KafkaCluster& cluster) {
  bool is_any_new = false;
  for (const Pool& pool : cluster.pools) {
    if (pool.name.empty() || !bases.emplace(pool.name, next).second) continue;
    next += kPoolIds;
    is_any_new = true;
  }
  return is_any_new;
}

void PoolIds::note(const std::string& pool, std::int32_t ordinal) {
  if (pool.empty()) return;
  const std::int32_t base = ordinal / kPoolIds * kPoolIds;
  bases.emplace(pool, base);
  next = std::max(next, base + kPoolIds);
}

std::string pool_ids_name(const KafkaCluster& cluster) { return cluster.meta.name + "-pools"; }

Json build_pool_ids(const KafkaCluster& cluster, const PoolIds& ids) {
  Json object = object_of(cluster, "v1", "ConfigMap", pool_ids_name(cluster), "pools");
  object["data"] = {{"nodeIdBases", Json(ids.bases).dump()}, {"nextNodeIdBase", std::to_string(ids.next)}};
  return object;
}

base::Result<PoolIds> read_pool_ids(const Json& config_map) {
  const std::string where = "ConfigMap " + kube::read_meta(config_map).key();
  const auto bases = kube::parse_json(kube::text_at(config_map, "/data/nodeIdBases"));
  const auto next = kube::parse_json(kube::text_at(config_map, "/data/nextNodeIdBase"));
  if (!bases || !bases->is_object() || !next || !next->is_number_integer())
    return base::fail(base::Errc::kCorrupt,
                      where + " has a missing or invalid nodeIdBases or nextNodeIdBase");
  PoolIds ids{.next = next->get<std::int32_t>()};
  for (const auto& [pool, base] : bases->items()) {
    if (!base.is_number_integer())
      return base::fail(base::Errc::kCorrupt,
                        where + ": the first node ID of pool " + pool + " is not a number");
    ids.bases[pool] = base.get<std::int32_t>();
  }
  return ids;
}

}  // namespace penstock::resources
