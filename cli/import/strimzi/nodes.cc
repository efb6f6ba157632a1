#include <algorithm>
#include <map>

#include "cli/import/pools.h"
#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

NodeGroup read_group(const std::string& name, const Field& spec) {
  const Field replicas = spec["replicas"].required();
  return {name, spec, spec["roles"], spec["storage"],
          checked_replicas(replicas, replicas.integer().value_or(1))};
}

std::vector<NodeGroup> read_pools(const Migration& migration) {
  std::vector<NodeGroup> groups;
  for (Source* pool : migration.pools) {
    consume_pool_metadata(*pool);
    NodeGroup group = read_group(pool->name(), pool->spec());
    group.old_labels = kube::text_map(kube::object_at(pool->object(), "/metadata/labels"));
    for (const Field& role : group.spec["roles"].items()) {
      const auto name = role.choice({{"broker", "broker"}, {"controller", "controller"}});
      group.has_brokers = group.has_brokers || name == "broker";
      group.has_controllers = group.has_controllers || name == "controller";
    }
    if (!group.has_brokers && !group.has_controllers) {
      group.spec["roles"].report(Severity::kError, "The pool has no role.",
                                 "List broker, controller or both.");
    } else if (group.replicas == 0) {
      group.spec.drop(Severity::kNote, "The pool has no nodes, so it is omitted.", kNoAction);
    } else {
      groups.push_back(std::move(group));
    }
  }
  return groups;
}

std::vector<NodeGroup> read_groups(const Migration& migration) {
  const Field kafka = migration.kafka->spec()["kafka"];
  if (!migration.pools.empty()) {
    for (const char* key : {"replicas", "storage"})
      kafka[key].drop(Severity::kNote, "The cluster's node pools override this setting.", kNoAction);
    return read_pools(migration);
  }
  if (!kafka["replicas"]) return {};
  NodeGroup group = read_group("kafka", kafka);
  group.has_brokers = true;
  if (group.replicas == 0) return {};
  return {std::move(group)};
}

// Strimzi's pods also have the labels of their Kafka and KafkaNodePool resources.
void add_strimzi_labels(const Migration& migration, NodeGroup& group) {
  const std::string& cluster = migration.old_name;
  std::map<std::string, std::string> labels = {
      {"app.kubernetes.io/name", "kafka"},
      {"app.kubernetes.io/instance", cluster},
      {"app.kubernetes.io/part-of", "strimzi-" + cluster},
      {"app.kubernetes.io/managed-by", "strimzi-cluster-operator"},
      {kStrimziClusterLabel, cluster},
      {"strimzi.io/kind", "Kafka"},
      {"strimzi.io/name", cluster + "-kafka"},
      {"strimzi.io/component-type", "kafka"},
      {"strimzi.io/pool-name", group.name},
      {"strimzi.io/controller", "strimzipodset"},
      {"strimzi.io/controller-name", cluster + "-" + group.name},
      {"strimzi.io/broker-role", group.has_brokers ? "true" : "false"},
      {"strimzi.io/controller-role", group.has_controllers ? "true" : "false"}};
  labels.merge(group.old_labels);
  labels.merge(kube::text_map(kube::object_at(migration.kafka->object(), "/metadata/labels")));
  group.old_labels = std::move(labels);
}

// Returns the setting that applies to a group. As in Strimzi, a pool's setting replaces that of the Kafka
// resource. `section` is empty or "template".
Field setting_of(const Migration& migration, const NodeGroup& group, std::string_view section,
                 std::string_view key) {
  const auto of = [&](const Field& spec) { return section.empty() ? spec[key] : spec[section][key]; };
  Field shared = of(migration.kafka->spec()["kafka"]);
  if (migration.pools.empty() || !of(group.spec)) return shared;
  if (std::ranges::all_of(migration.groups,
                          [&](const NodeGroup& one) { return static_cast<bool>(of(one.spec)); }))
    shared.drop(Severity::kNote, "The cluster's node pools override this setting.", kNoAction);
  return of(group.spec);
}

Json strimzi_pod_template(const Migration& migration, const NodeGroup& group) {
  const Field pod = setting_of(migration, group, "template", "pod");
  const Field container = setting_of(migration, group, "template", "kafkaContainer");
  return translate_pod_template(
      migration,
      {pod["metadata"]["labels"], pod["metadata"]["annotations"], fields_of(pod),
       fields_of(pod["securityContext"]), fields_of(container["securityContext"]), container["env"].items()});
}

// The policy applies to all PVCs, so one retained claim retains them all.
void add_reclaim_policy(const std::vector<Volume>& volumes, Json& storage) {
  const bool retains = std::ranges::any_of(volumes, &Volume::has_retained_claim);
  for (const Volume& volume : volumes) {
    for (const Field& claim : volume.deleted_claims) {
      if (retains) {
        claim.report(Severity::kWarning,
                     "All PVCs share one reclaim policy, so these are retained like the others.",
                     "To delete all PVCs with the cluster, set spec.storage.reclaimPolicy to Delete.");
      } else {
        storage["reclaimPolicy"] = "Delete";
        claim.report(Severity::kNote, "The PVCs are deleted with the cluster, but not after a scale-down.",
                     "Delete the PVCs of removed brokers yourself.");
      }
    }
  }
}

void report_no_brokers(const Migration& migration, const Field& kafka) {
  const Field replicas = kafka["replicas"];
  if (!migration.pools.empty()) {
    replicas.report(Severity::kError,
                    "No KafkaNodePool of this cluster has the role broker and at least one replica.",
                    "Add the brokers' pool, which needs the label strimzi.io/cluster, to the input.");
  } else if (replicas) {
    replicas.report(Severity::kError, "The cluster has 0 brokers.", "Set it to at least 1.");
  } else {
    replicas.report(Severity::kError, "The input defines no brokers for this cluster.",
                    "Add its KafkaNodePools to the input. If they are there, check their kind, their label "
                    "strimzi.io/cluster and the other findings.");
  }
}

}  // namespace

void translate_nodes(Migration& migration, Json& spec) {
  const Field kafka = migration.kafka->spec()["kafka"];
  migration.groups = read_groups(migration);
  if (std::ranges::none_of(migration.groups, &NodeGroup::has_brokers)) {
    report_no_brokers(migration, kafka);
    return;
  }
  std::vector<Volume> volumes;
  for (NodeGroup& group : migration.groups) {
    group.storage = volumes.emplace_back(translate_storage(group.storage_field)).storage;
    add_strimzi_labels(migration, group);
    note_template_labels(setting_of(migration, group, "template", "pod")["metadata"]["labels"], group);
  }
  assign_pools(migration, spec);
  find_node_ids(migration);
  for (NodeGroup& group : migration.groups) {
    translate_claim_metadata(setting_of(migration, group, "template", "persistentVolumeClaim")["metadata"],
                             group.storage);
    group.resources = translate_resources(setting_of(migration, group, "", "resources"));
    group.pod_template = strimzi_pod_template(migration, group);
  }
  describe_pools(migration, spec);
  add_reclaim_policy(volumes, spec["storage"]);
}

}  // namespace penstock::importer::strimzi
