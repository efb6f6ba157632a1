// Finds the IDs of Strimzi's nodes, to which the overrides of a listener refer.
// Source: Strimzi's NodeIdAssignor.
#include <algorithm>
#include <set>

#include "base/config_text.h"
#include "base/text.h"
#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

// Returns the first free ID in ranges such as "[3, 10-20]", or else the lowest free ID.
std::int64_t take_node_id(const std::string& ranges, std::set<std::int64_t>& used) {
  for (const std::string& range : base::split_words(ranges, "[], ")) {
    const auto ends = base::split(range, '-');
    const auto first = base::parse_config_integer(base::ConfigType::kInt, ends.front());
    const auto last = base::parse_config_integer(base::ConfigType::kInt, ends.back());
    if (!first || !last) continue;
    for (std::int64_t id = *first; id <= *last; ++id) {
      if (used.insert(id).second) return id;
    }
  }
  std::int64_t id = 0;
  while (!used.insert(id).second) ++id;
  return id;
}

// Without a status, the IDs depend on the order in which the pools were created. Overrides for exactly as
// many IDs as there are brokers are better evidence.
void prefer_ids_of_overrides(Migration& migration) {
  std::set<std::int64_t> listed;
  for (const Json& listener : kube::list_at(migration.kafka->object(), "/spec/kafka/listeners")) {
    for (const Json& broker : kube::list_at(listener, "/configuration/brokers")) {
      if (const auto id = kube::int_at(broker, "/broker")) listed.insert(*id);
    }
  }
  if (std::ssize(listed) != migration.brokers) return;
  std::map<std::int64_t, std::int64_t*> assumed;
  for (NodeGroup& group : migration.groups) {
    if (!group.has_brokers) continue;
    for (std::int64_t& id : group.old_ids) assumed[id] = &id;
  }
  auto next = listed.begin();
  for (const auto& [id, place] : assumed) *place = *next++;
}

}  // namespace

void find_node_ids(Migration& migration) {
  const auto object_of = [&migration](const NodeGroup& group) -> const Json& {
    const auto pool = std::ranges::find(migration.pools, group.name, &Source::name);
    return (pool == migration.pools.end() ? migration.kafka : *pool)->object();
  };
  std::set<std::int64_t> used;
  for (NodeGroup& group : migration.groups) {
    for (const Json& item : kube::list_at(object_of(group), "/status/nodeIds")) {
      const auto id = kube::int_at(item, "");
      if (id && used.insert(*id).second && std::ssize(group.old_ids) < group.replicas)
        group.old_ids.push_back(*id);
    }
  }
  migration.assumes_node_ids = used.empty() && !migration.pools.empty();
  for (NodeGroup& group : migration.groups) {
    const std::string ranges = kube::annotation_of(object_of(group), "strimzi.io/next-node-ids");
    while (std::ssize(group.old_ids) < group.replicas) group.old_ids.push_back(take_node_id(ranges, used));
  }
  if (migration.assumes_node_ids) prefer_ids_of_overrides(migration);
}

}  // namespace penstock::importer::strimzi
