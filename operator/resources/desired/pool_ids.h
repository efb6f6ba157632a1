// Which node ids the pools with a name have: a ConfigMap.
//
// A pool has kPoolIds ids from its base on, and so have its pods' ordinals. The base is given once, by name.
// It is never given to another one, also when the pool is long gone: a node id that came back with other data
// behind it could be taken for the one that was.
//
// Threads: values. Bounds: one entry for each name that a pool of the cluster ever had.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/error.h"
#include "operator/resources/cluster/kafka_cluster.h"

namespace penstock::resources {

inline constexpr std::int32_t kPoolIds = 1000;

struct PoolIds {
  std::map<std::string, std::int32_t> bases;
  std::int32_t next = kPoolIds;  // Below are those of the pool without a name.

  // Gives each pool of the cluster a base that has none. Whether there was one.
  bool add(const KafkaCluster& cluster);
  // That a pool of this name has or had a node with this ordinal.
  void note(const std::string& pool, std::int32_t ordinal);
};

std::string pool_ids_name(const KafkaCluster& cluster);
Json build_pool_ids(const KafkaCluster& cluster, const PoolIds& ids);
// ERRORS: kCorrupt.
base::Result<PoolIds> read_pool_ids(const Json& config_map);

}  // namespace penstock::resources
