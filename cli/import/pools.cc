#include "cli/import/pools.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/import/pod_template.h"
#include "operator/kube/object/object.h"
#include "operator/resources/desired/pool_ids.h"

namespace penstock::importer {
namespace {

constexpr std::size_t kPoolNameMax = 11;
constexpr std::int64_t kPoolReplicasMax = 100;

std::string pool_name_for(const NodeGroup& group, std::set<std::string>& taken) {
  std::string stem = base::replace_all(group.name, ".", "-");
  if (stem.empty() || stem.front() < 'a' || stem.front() > 'z') stem.insert(0, "p");
  std::string name(base::trim_end(std::string_view(stem).substr(0, kPoolNameMax), "-"));
  for (int number = 2; !taken.insert(name).second; ++number) {
    const std::string suffix = std::to_string(number);
    name = stem.substr(0, kPoolNameMax - suffix.size()) + suffix;
  }
  if (name != group.name) {
    group.spec.report(
        Severity::kNote,
        fmt::format("The pool is named {}, because a name has at most {} letters, digits and dashes.", name,
                    kPoolNameMax),
        "To choose another name, edit spec.pools before you apply the result.");
  }
  return name;
}

void add_pool(NodeGroup& group, const char* role, std::int64_t replicas, std::set<std::string>& names,
              Json& spec) {
  group.pool = pool_name_for(group, names);
  spec["pools"].push_back({{"name", group.pool}, {"replicas", replicas}, {"roles", Json::array({role})}});
  group.first_id = std::ssize(names) * resources::kPoolIds;
}

// The quorum runs in one controller pool, or else on the default brokers.
void add_quorum(std::vector<NodeGroup>& groups, const NodeGroup& primary, std::set<std::string>& names,
                Json& spec) {
  std::vector<NodeGroup*> hosts;
  std::int64_t wanted = 0;
  for (NodeGroup& group : groups) {
    if (!group.has_controllers) continue;
    hosts.push_back(&group);
    wanted += group.replicas;
  }
  if (hosts.empty()) return;
  const auto dedicated = std::ranges::find(hosts, false, &NodeGroup::has_brokers);
  std::int64_t voters = wanted == 1 ? 1 : wanted <= 3 ? 3 : 5;
  const NodeGroup* host = &primary;
  if (dedicated != hosts.end()) {
    host = *dedicated;
    add_pool(**dedicated, "Controller", voters, names, spec);
    for (NodeGroup* group : hosts) {
      if (!group->has_brokers) group->pool = host->pool;
    }
  } else {
    voters = primary.replicas < 3 ? 1 : primary.replicas >= 5 && wanted >= 5 ? 5 : 3;
    if (voters == 5) spec["voters"] = voters;
  }
  if (voters == wanted && hosts.size() == 1) return;
  for (const NodeGroup* group : hosts) {
    group->roles_field.report(
        Severity::kWarning,
        fmt::format(
            "The quorum has 1, 3 or 5 voters in one pool, so {} controllers become {} on the nodes of {}.",
            wanted, voters, host->name),
        "To change that, edit the pool with the role Controller in spec.pools, or add one.");
  }
}

// Controller groups that become one pool are often pinned to one zone each. The pool may use all those zones.
Json merged_pod_template(const Target& target, const NodeGroup& first) {
  constexpr const char* kTerms =
      "/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution/nodeSelectorTerms";
  Json result = first.pod_template;
  for (const NodeGroup& group : target.groups) {
    if (group.pool != first.pool) continue;
    if (group.pod_template != first.pod_template || group.resources != first.resources ||
        group.storage != first.storage) {
      group.spec.report(Severity::kWarning,
                        fmt::format("These controllers get the storage, resources and pod template of {}, "
                                    "with the required node affinity of both.",
                                    first.name),
                        "Check that the controller pool can run in all its zones.");
    }
    if (kube::list_at(result, kTerms).empty()) continue;
    Json& terms = result["spec"]["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
                        ["nodeSelectorTerms"];
    for (const Json& term : kube::list_at(group.pod_template, kTerms)) {
      if (std::find(terms.begin(), terms.end(), term) == terms.end()) terms.push_back(term);
    }
  }
  return result;
}

}  // namespace

std::int64_t checked_replicas(const Field& field, std::int64_t replicas) {
  if (replicas >= 0 && replicas <= kPoolReplicasMax) return replicas;
  field.report(Severity::kError, fmt::format("The value must be between 0 and {}.", kPoolReplicasMax),
               "Split a larger pool into several.");
  return 1;
}

// Kubernetes accepts 0.5 for a quantity, but the KafkaCluster's schema accepts only integers and strings.
Json translate_resources(const Field& resources) {
  Json result = Json::object();
  const auto lacks = [&](const char* name) {
    return !resources["requests"][name] && !resources["limits"][name];
  };
  if (lacks("cpu") || lacks("memory")) {
    resources.report(Severity::kNote,
                     "If CPU or memory has neither a request nor a limit, it gets a default request that "
                     "suits only a trial.",
                     "For production, set spec.resources or the pool's resources.");
  }
  for (const char* part : {"requests", "limits"}) {
    for (const auto& [name, field] : resources[part].members()) {
      const Json& value = field.take();
      result[part][name] = value.is_number_float() ? Json(value.dump()) : value;
    }
  }
  return result;
}

void translate_claim_metadata(const Field& metadata, Json& storage) {
  for (const char* group : {"labels", "annotations"}) copy_template_keys(metadata[group], group, storage);
  if (!storage.contains("annotations")) return;
  for (const auto& [key, value] : metadata["annotations"].members()) {
    if (key == "argocd.argoproj.io/sync-options") {
      value.report(Severity::kNote, "The operator sets this annotation itself.", kNoAction);
    } else if (key.starts_with("pv.kubernetes.io/") || key.starts_with("volume.kubernetes.io/") ||
               key.starts_with("volume.beta.kubernetes.io/")) {
      value.report(Severity::kWarning, "This annotation is reserved for Kubernetes.",
                   "To choose a storage class, set spec.storage.storageClassName.");
    } else {
      continue;
    }
    storage["annotations"].erase(key);
  }
  if (storage["annotations"].empty()) storage.erase("annotations");
}

void assign_pools(Target& target, Json& spec) {
  // The primary group becomes the default brokers. They can host the quorum, so dual-role nodes come first.
  NodeGroup& primary = *std::ranges::max_element(target.groups, {}, [](const NodeGroup& group) {
    return std::tuple(group.has_brokers, group.has_controllers, group.replicas);
  });
  spec["replicas"] = primary.replicas;
  std::set<std::string> names;
  add_quorum(target.groups, primary, names, spec);
  // A pool cannot go back from the class in spec.storage to the default class. With dedicated controllers,
  // the primary group can instead be the pool that follows spec.replicas, and keep its class to itself.
  const auto has_class = [](const NodeGroup& group) { return group.storage.contains("storageClassName"); };
  if (!names.empty() && has_class(primary) && !std::ranges::all_of(target.groups, has_class)) {
    add_pool(primary, "Broker", primary.replicas, names, spec);
    spec["pools"].back().erase("replicas");
  }
  for (NodeGroup& group : target.groups) {
    if (!group.has_brokers) continue;
    target.brokers += group.replicas;
    if (&group != &primary) add_pool(group, "Broker", group.replicas, names, spec);
  }
}

void describe_pools(const Target& target, Json& spec) {
  const auto group_of = [&target](const std::string& pool) {
    return std::ranges::find(target.groups, pool, &NodeGroup::pool);
  };
  const bool has_default_brokers = group_of("") != target.groups.end();
  NodeGroup primary = has_default_brokers ? *group_of("") : target.groups.front();
  if (!has_default_brokers) {
    primary.storage = {{"size", kube::value_at(primary.storage, "/size")}};
    primary.resources = primary.pod_template = Json::object();
  }
  spec["storage"] = primary.storage;
  if (!primary.resources.empty()) spec["resources"] = primary.resources;
  if (!primary.pod_template.empty()) spec["podTemplate"] = primary.pod_template;
  if (!spec.contains("pools")) return;
  for (Json& pool : spec["pools"]) {
    const NodeGroup& group = *group_of(kube::text_at(pool, "/name"));
    pool["storage"] = group.storage;
    for (const char* key : {"storageClassName", "labels", "annotations"}) {
      if (!primary.storage.contains(key) || group.storage.contains(key)) continue;
      group.storage_field.report(
          Severity::kWarning,
          fmt::format("The pool sets no {} for its PVCs, so it inherits spec.storage.{}.", key, key),
          fmt::format("If that does not suit the pool, set its own storage.{}.", key));
    }
    if (group.resources != primary.resources) pool["resources"] = group.resources;
    Json pod_template = merged_pod_template(target, group);
    if (pod_template == primary.pod_template) continue;
    if (!primary.pod_template.empty()) pool["inheritPodTemplate"] = false;
    if (!pod_template.empty()) pool["podTemplate"] = std::move(pod_template);
  }
}

}  // namespace penstock::importer
