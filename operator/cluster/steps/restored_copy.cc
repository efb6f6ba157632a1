// Holds a backup that was restored into another namespace until it is activated, and then gives it an
// identity of its own (docs/adr/0020-restored-copies.md).
//
// Activation writes the PVC annotations after the credentials, and removes the original's first-start
// ConfigMap last. No pod runs in between, so an operator that is killed can repeat every write.
#include <algorithm>
#include <optional>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/uuid.h"
#include "operator/cluster/cluster_context.h"
#include "operator/controller/live_objects.h"
#include "operator/controller/logger.h"
#include "operator/controller/ownership.h"
#include "operator/pki/secrets.h"
#include "operator/resources/cluster/listener_checks.h"
#include "operator/resources/desired/first_start.h"
#include "operator/resources/desired/listener_objects.h"
#include "operator/resources/desired/user_grant.h"
#include "operator/resources/schema/diff.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using base::Result;
using resources::Lineage;

constexpr const char* kRestoredCopy = "RestoredCopy";
// On a PVC, while an activation is unfinished: the UID of the KafkaCluster that is being activated.
constexpr const char* kActivatingAnnotation = "penstock.dev/activating";
constexpr auto kActivationRetry = base::seconds(1);

// The objects that carry the cluster's label, whether the operator created them or a restore did.
struct Inventory {
  std::vector<Json> sets;
  std::vector<Json> pods;  // Empty when the inventory comes from the cache, which shows no restored pod then.
  std::vector<Json> claims;
  std::vector<Json> config_maps;
};

bool is_restored_workload(const Json& set_or_pod) {
  return !resources::origin_of_workload(set_or_pod).empty();
}

bool is_local_claim(const Json& claim) {
  return kube::annotation_of(claim, resources::kNamespaceAnnotation) == kube::namespace_of(claim);
}

// Returns nothing unless the cache shows an established cluster without any restored object.
std::optional<Inventory> cached_inventory(const ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const auto cached = [&meta](const kube::ObjectCache& cache) {
    return cache.with_label(meta.ns, resources::kClusterLabel, meta.name);
  };
  if (kube::text_at(controller_of(context.any_set()), "/uid") != meta.uid) return std::nullopt;
  Inventory inventory;
  for (const Json* pod : cached(context.deps.store.pods)) {
    if (is_restored_workload(*pod)) return std::nullopt;
  }
  for (const Json* set : cached(context.deps.store.stateful_sets)) {
    if (is_restored_workload(*set)) return std::nullopt;
    inventory.sets.push_back(*set);
  }
  for (const Json* claim : cached(context.deps.store.claims)) {
    if (!resources::origin_of_claim(*claim).empty()) return std::nullopt;
    inventory.claims.push_back(*claim);
  }
  return inventory;
}

// A restore creates the KafkaCluster moments after its other objects, so the cache may not have those yet.
aio::Task<Result<Inventory>> live_inventory(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const kube::Selection ours{.ns = meta.ns,
                             .label_selector = std::string(resources::kClusterLabel) + "=" + meta.name};
  Inventory inventory;
  const std::pair<kube::Kind, std::vector<Json>*> lists[] = {
      {kube::kStatefulSetKind, &inventory.sets},
      {kube::kPodKind, &inventory.pods},
      {kube::kPersistentVolumeClaimKind, &inventory.claims},
      {kube::kConfigMapKind, &inventory.config_maps}};
  for (const auto& one : lists) {
    CO_TRY_ASSIGN(Json list, co_await context.deps.kube.list(one.first, ours));
    for (Json& item : list["items"]) one.second->push_back(std::move(item));
  }
  std::erase_if(inventory.pods, [&meta](const Json& pod) { return !resources::node_of_pod(meta, 0, pod); });
  co_return inventory;
}

const Json& config_map_named(const Inventory& inventory, const std::string& name) {
  static const Json kMissing;
  const auto found = std::ranges::find(inventory.config_maps, name, kube::name_of);
  return found == inventory.config_maps.end() ? kMissing : *found;
}

bool has_local_set(const Inventory& inventory) {
  return !std::ranges::all_of(inventory.sets, is_restored_workload);
}

// Returns the namespace of the original, or an empty string unless the cluster is a copy that is not active.
std::string find_origin(const ClusterContext& context, const Inventory& inventory) {
  for (const Json& claim : inventory.claims) {
    if (std::string ns = resources::origin_of_claim(claim); !ns.empty()) return ns;
  }
  if (has_local_set(inventory)) return {};
  const Json& first_start = config_map_named(inventory, resources::first_start_name(context.cluster));
  if (first_start.is_object()) return resources::origin_of_first_start(first_start);
  // The PVCs of earlier releases do not name their namespace.
  if (inventory.claims.empty() || std::ranges::any_of(inventory.claims, is_local_claim)) return {};
  for (const std::vector<Json>* workloads : {&inventory.sets, &inventory.pods}) {
    for (const Json& workload : *workloads) {
      if (std::string ns = resources::origin_of_workload(workload); !ns.empty()) return ns;
    }
  }
  return {};
}

// Returns whether the KafkaCluster runs in its own namespace with the cluster ID of our PVCs, and existed
// before all of them. An original's retained PVCs are older than any copy, so it never matches its copy.
bool is_original_of(const Deps& deps, const Json& cluster, const std::vector<Json>& claims) {
  const std::string id = kube::text_at(cluster, "/status/clusterId");
  const std::string created = kube::text_at(cluster, "/metadata/creationTimestamp");
  const auto sets = deps.store.stateful_sets.with_label(kube::namespace_of(cluster), resources::kClusterLabel,
                                                        kube::name_of(cluster));
  const auto is_local_set = [](const Json* set) { return !is_restored_workload(*set); };
  const auto has_same_id = [&id](const Json& claim) {
    return kube::annotation_of(claim, resources::kClusterIdAnnotation) == id;
  };
  const auto is_newer = [&created](const Json& claim) {
    return created < kube::text_at(claim, "/metadata/creationTimestamp");
  };
  return !id.empty() && std::ranges::any_of(sets, is_local_set) && std::ranges::any_of(claims, has_same_id) &&
         std::ranges::all_of(claims, is_newer);
}

// A backup of an earlier release may have no object that names its namespace. Returns the namespace of the
// KafkaCluster that such PVCs were copied from, or an empty string.
std::string find_origin_by_cluster_id(const ClusterContext& context, const Inventory& inventory) {
  const auto& meta = context.cluster.meta;
  if (has_local_set(inventory) || std::ranges::any_of(inventory.claims, is_local_claim) ||
      config_map_named(inventory, resources::first_start_name(context.cluster)).is_object())
    return {};
  for (const Json* other : context.deps.store.clusters.all()) {
    if (kube::name_of(*other) == meta.name && kube::namespace_of(*other) != meta.ns &&
        is_original_of(context.deps, *other, inventory.claims))
      return kube::namespace_of(*other);
  }
  return {};
}

// The copy must keep waiting even if the original is deleted.
aio::Task<Result<>> record_origin(ClusterContext& context, const Inventory& inventory, std::string origin) {
  Json patch;
  patch["metadata"]["annotations"][resources::kNamespaceAnnotation] = std::move(origin);
  for (const Json& claim : inventory.claims)
    CO_TRY(co_await patch_claim(context.deps, context.cluster.meta.ns, kube::name_of(claim), patch));
  co_return Result<>();
}

Lineage local_lineage(const Inventory& inventory) {
  for (const Json& claim : inventory.claims) {
    Lineage lineage = resources::read_lineage(claim);
    if (is_local_claim(claim) && !lineage.originals.empty()) return lineage;
  }
  return {};
}

// Restored volumes must never join a cluster that has run in this namespace.
std::optional<Finding> find_mixed_volumes(const ClusterContext& context, const Inventory& inventory,
                                          const std::string& origin) {
  const auto has_run_here = [&context](const Json& claim) {
    return is_local_claim(claim) &&
           kube::annotation_of(claim, kActivatingAnnotation) != context.cluster.meta.uid;
  };
  if (!has_local_set(inventory) && std::ranges::none_of(inventory.claims, has_run_here)) return std::nullopt;
  const auto claim = std::ranges::find_if_not(
      inventory.claims, [](const Json& one) { return resources::origin_of_claim(one).empty(); });
  const std::string what = claim == inventory.claims.end() ? "A ConfigMap" : "PVC " + kube::name_of(*claim);
  return blocked("Conflicting",
                 fmt::format("{} was restored from namespace {} into an existing cluster. Delete it, or "
                             "restore the whole backup into a namespace without this cluster and its PVCs.",
                             what, origin));
}

// Brokers advertise these hosts, so the clients of the copy would end up at the other cluster.
std::optional<Finding> find_shared_host(const ClusterContext& context) {
  for (const Json* object : context.deps.store.clusters.all()) {
    if (kube::uid_of(*object) == context.cluster.meta.uid) continue;
    const auto other = resources::KafkaCluster::parse(*object);
    if (!other) continue;
    for (const resources::Listener& own : context.cluster.security.listeners) {
      // A node port is unique in a Kubernetes cluster, whichever host it is reached at.
      const auto has_own_port = [](const auto& entry) { return entry.second.advertised_port != 0; };
      if (own.type == resources::Listener::Type::kNodePort && own.defaults.advertised_port == 0 &&
          std::ranges::none_of(own.brokers, has_own_port))
        continue;
      const auto has_same_host = [&own](const resources::Listener& theirs) {
        return resources::share_a_host(own, theirs);
      };
      if (std::ranges::none_of(other->security.listeners, has_same_host)) continue;
      return blocked(
          kRestoredCopy,
          fmt::format("Listener {} of this restored copy has the same hostnames as KafkaCluster "
                      "{}, so its clients would reach that cluster. Change or remove the listener.",
                      own.name, other->meta.key()));
    }
  }
  return std::nullopt;
}

bool is_pod_pending(const Json& pod) { return kube::text_at(pod, "/status/phase") == "Pending"; }

// Velero's file system backup fills a volume through the pod, which waits in an init container meanwhile.
bool is_receiving_volume_data(const Json& pod) {
  return is_pod_pending(pod) &&
         std::ranges::any_of(kube::list_at(pod, "/spec/initContainers"), [](const Json& container) {
           const std::string name = kube::text_at(container, "/name");
           return name == "restore-wait" || name == "restic-wait";
         });
}

// A volume may be provisioned only once its pod is scheduled, so an unfinished restore also needs a pending
// pod whose PVC is not bound.
bool is_needed_by_restore(const ClusterContext& context, const Inventory& inventory, const Json& pod,
                          bool is_restore_over) {
  if (!is_restored_workload(pod)) return false;
  if (is_receiving_volume_data(pod)) return true;
  if (is_restore_over || !is_pod_pending(pod)) return false;
  const auto claim = std::ranges::find(inventory.claims, context.node_of(pod).claim, kube::name_of);
  return claim == inventory.claims.end() || kube::text_at(*claim, "/status/phase") != "Bound";
}

// Restored pods have the original's addresses in their arguments. A restored StatefulSet sleeps, as in
// hibernation, until it has been applied for this namespace.
aio::Task<Result<>> stop_restored_pods(ClusterContext& context, const Inventory& inventory,
                                       bool is_restore_over) {
  Deps& deps = context.deps;
  const std::string& ns = context.cluster.meta.ns;
  if (!is_restore_over && inventory.pods.empty()) co_return Result<>();
  const auto is_needed = [&](const Json& pod) {
    return is_needed_by_restore(context, inventory, pod, is_restore_over);
  };
  const auto is_awake = [](const Json& set) {
    return is_restored_workload(set) && kube::int_at(set, "/spec/replicas").value_or(0) > 0;
  };
  // Scaling to 0 would delete the needed pod too, and the StatefulSet would recreate any other deleted pod.
  if (std::ranges::any_of(inventory.pods, is_needed) && std::ranges::any_of(inventory.sets, is_awake))
    co_return Result<>();
  for (const Json& set : inventory.sets) {
    if (!is_awake(set)) continue;
    const std::int32_t replicas = kube::int_at(set, "/spec/replicas").value_or(0);
    log.info("Scaling restored StatefulSet {}/{} to 0", ns, kube::name_of(set));
    Json patch;
    patch["spec"]["replicas"] = 0;
    patch["metadata"]["annotations"][resources::kAwakeAnnotation] = std::to_string(replicas);
    patch["metadata"]["resourceVersion"] = set["metadata"]["resourceVersion"];
    CO_TRY_ASSIGN(const Json changed,
                  co_await deps.kube.merge_patch(kube::kStatefulSetKind, ns, kube::name_of(set), patch, ""));
    deps.store.stateful_sets.put_answer(changed);
  }
  for (const Json& pod : inventory.pods) {
    if (!is_restored_workload(pod) || kube::is_being_deleted(pod) || is_needed(pod)) continue;
    CO_TRY(co_await deps.kube.remove(kube::kPodKind, ns, kube::name_of(pod), {.uid = kube::uid_of(pod)}));
  }
  co_return Result<>();
}

// The node TLS step creates a new CA and new keys for Secrets that have none.
aio::Task<Result<>> discard_node_keys(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const std::string names[] = {resources::nodes_ca_name(meta.name), resources::node_keys_name(meta.name)};
  for (const std::string& name : names) {
    const auto live = co_await context.deps.kube.get(kube::kSecretKind, meta.ns, name);
    if (!live && live.error().code() == Errc::kNotFound) continue;
    if (!live) co_return base::fail(live.error());
    CO_TRY(check_owner(kube::kSecretKind, resources::build_key_secret(context.cluster, name, {}), *live));
    Json patch;
    for (const auto& entry : pki::entries_of(*live)) {
      if (entry.first != resources::kPhaseEntry) patch["data"][entry.first] = nullptr;
    }
    if (patch.empty()) continue;
    CO_TRY(co_await context.deps.kube.merge_patch(kube::kSecretKind, meta.ns, name, std::move(patch), ""));
  }
  co_return Result<>();
}

aio::Task<Result<>> delete_restored_config_map(Deps& deps, const Json& config_map) {
  CO_TRY(co_await deps.kube.remove(kube::kConfigMapKind, kube::namespace_of(config_map),
                                   kube::name_of(config_map), {.uid = kube::uid_of(config_map)}));
  deps.store.config_maps.remove(config_map);
  co_return Result<>();
}

// Returns the ID in the volumes' meta.properties, or an empty string if no restored object names it. A PVC
// that was never formatted has the ID of the StatefulSet's template, which may be an older one.
std::string original_cluster_id(const ClusterContext& context, const Inventory& inventory) {
  std::string id =
      resources::read_cluster_id(config_map_named(inventory, resources::first_start_name(context.cluster)));
  for (const bool must_be_formatted : {true, false}) {
    for (const Json& claim : inventory.claims) {
      const bool is_formatted = kube::annotation_of(claim, resources::kFormattedAnnotation) == "true";
      if (id.empty() && (is_formatted || !must_be_formatted))
        id = kube::annotation_of(claim, resources::kClusterIdAnnotation);
    }
  }
  const Json& identity = config_map_named(inventory, resources::identity_name(context.cluster));
  return id.empty() ? kube::text_at(identity, "/data/clusterId") : id;
}

Result<Lineage> lineage_for_copy(ClusterContext& context, const Inventory& inventory,
                                 const std::string& origin) {
  Lineage lineage = local_lineage(inventory);
  if (!lineage.originals.empty()) return lineage;  // An earlier attempt has chosen the cluster ID.
  const std::string original_id = original_cluster_id(context, inventory);
  if (original_id.empty()) {
    return base::fail(Errc::kCorrupt,
                      fmt::format("Failed to activate the restored copy: no PVC has the annotation {}",
                                  resources::kClusterIdAnnotation));
  }
  for (const Json& claim : inventory.claims) {
    if (lineage.originals.empty()) lineage = resources::read_lineage(claim);
  }
  if (lineage.originals.size() == resources::kOriginalsMax)
    lineage.originals.erase(lineage.originals.begin());
  lineage.originals.push_back({origin, original_id});
  lineage.cluster_id = base::Uuid::random(context.deps.random).to_string();
  return lineage;
}

// `activating_uid` is empty outside an activation, which removes kActivatingAnnotation.
aio::Task<Result<>> annotate_claims(ClusterContext& context, const Inventory& inventory,
                                    const Lineage& lineage, std::string activating_uid) {
  const std::string& ns = context.cluster.meta.ns;
  const Json annotations = resources::lineage_annotations(ns, lineage);
  for (const Json& claim : inventory.claims) {
    if (resources::is_covered(annotations, kube::object_at(claim, "/metadata/annotations")) &&
        kube::annotation_of(claim, kActivatingAnnotation) == activating_uid)
      continue;
    Json patch;
    patch["metadata"]["annotations"] = annotations;
    patch["metadata"]["annotations"][kActivatingAnnotation] =
        activating_uid.empty() ? Json() : Json(activating_uid);
    CO_TRY(co_await patch_claim(context.deps, ns, kube::name_of(claim), std::move(patch)));
  }
  co_return Result<>();
}

// The KafkaUser of a restored grant refers to the original, so the copy would revoke its principal.
bool is_restored_grant(const ClusterContext& context, const Json& config_map) {
  return resources::read_user_grant(config_map).has_value() &&
         kube::text_at(controller_of(config_map), "/uid") != context.cluster.meta.uid;
}

// REQUIRES: no pod of the cluster exists.
StepResult activate_copy(ClusterContext& context, const Inventory& inventory, std::string origin) {
  CO_TRY_ASSIGN(const Lineage lineage, lineage_for_copy(context, inventory, origin));
  CO_TRY(co_await check_is_as_asked(context.deps, *context.object));
  CO_TRY(co_await discard_node_keys(context));
  CO_TRY(co_await replace_admin_token(context));
  // The external addresses are the original's. Pending topic deletions are cancelled, because a deleted topic
  // may be the very reason for the restore.
  for (const Json& config_map : inventory.config_maps) {
    if (kube::name_of(config_map) == resources::addresses_name(context.cluster) ||
        kube::label_of(config_map, resources::kComponentLabel) == resources::kDeletedTopicComponent ||
        is_restored_grant(context, config_map))
      CO_TRY(co_await delete_restored_config_map(context.deps, config_map));
  }
  CO_TRY(co_await annotate_claims(context, inventory, lineage, context.cluster.meta.uid));
  const Json& first_start = config_map_named(inventory, resources::first_start_name(context.cluster));
  if (first_start.is_object()) CO_TRY(co_await delete_restored_config_map(context.deps, first_start));
  const std::string message = fmt::format("Activated the copy restored from namespace {} with cluster ID {}",
                                          origin, lineage.cluster_id);
  log.info("KafkaCluster {}: {}", context.cluster.meta.key(), message);
  co_return StepOutcome::stop()
      .again_in(kActivationRetry)
      .with({Severity::kNote, "CopyActivated", message})
      .with(progressing(message));
}

Finding ask_for_activation(const ClusterContext& context, const Inventory& inventory,
                           const std::string& origin) {
  const auto& meta = context.cluster.meta;
  const auto needed = std::ranges::find_if(
      inventory.pods, [&](const Json& pod) { return is_needed_by_restore(context, inventory, pod, false); });
  const std::string state =
      needed == inventory.pods.end()
          ? "its brokers do not start yet"
          : fmt::format(
                "its restored pods are not all stopped, because the restore may need pod {} to fill its "
                "volume. Running brokers of an earlier release can reach the original",
                kube::name_of(*needed));
  return blocked(
      kRestoredCopy,
      fmt::format("This cluster is a copy restored from namespace {0}, and {1}. When the restore is "
                  "complete, activate it as an independent cluster: kubectl annotate "
                  "--overwrite -n {2} kafkacluster/{3} {4}={2}",
                  origin, state, meta.ns, meta.name, resources::kActivateCopyAnnotation));
}

StepResult hold_or_activate_copy(ClusterContext& context, const Inventory& inventory, std::string origin) {
  const auto& meta = context.cluster.meta;
  const std::optional<Finding> mixed = find_mixed_volumes(context, inventory, origin);
  context.is_inactive_copy = !mixed;
  const bool is_requested =
      kube::annotation_of(*context.object, resources::kActivateCopyAnnotation) == meta.ns;
  CO_TRY(co_await stop_restored_pods(context, inventory, is_requested));
  if (mixed) co_return StepOutcome::stop().with(*mixed);
  if (auto shared = find_shared_host(context)) co_return StepOutcome::stop().with(*shared);
  if (!is_requested) co_return StepOutcome::stop().with(ask_for_activation(context, inventory, origin));
  if (inventory.pods.empty()) co_return co_await activate_copy(context, inventory, origin);
  const auto receiving = std::ranges::find_if(inventory.pods, is_receiving_volume_data);
  const std::string what = receiving == inventory.pods.end()
                               ? "pod " + kube::name_of(inventory.pods.front()) + " to stop"
                               : "the volume of pod " + kube::name_of(*receiving) + " to be restored";
  co_return StepOutcome::stop()
      .again_in(kActivationRetry)
      .with(progressing("Activation of the restored copy is waiting for " + what));
}

}  // namespace

StepResult reconcile_restored_copy(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  std::optional<Inventory> inventory = cached_inventory(context);
  if (!inventory) {
    CO_TRY_ASSIGN(inventory, co_await live_inventory(context));
  }
  std::erase_if(inventory->claims, [&meta](const Json& claim) {
    return !resources::node_of_claim(meta, 0, claim) || is_going(claim, meta.uid);
  });
  std::string origin = find_origin(context, *inventory);
  if (origin.empty()) {
    origin = find_origin_by_cluster_id(context, *inventory);
    if (!origin.empty()) CO_TRY(co_await record_origin(context, *inventory, origin));
  }
  if (!origin.empty()) co_return co_await hold_or_activate_copy(context, *inventory, origin);
  // The restore may create a StatefulSet or a pod after the activation.
  CO_TRY(co_await stop_restored_pods(context, *inventory, true));
  context.lineage = local_lineage(*inventory);
  for (const resources::Original& original : context.lineage.originals)
    context.plan.former_cluster_ids.push_back(original.cluster_id);
  const Result<> annotated = co_await annotate_claims(context, *inventory, context.lineage, "");
  if (annotated) co_return StepOutcome::go_on();
  if (annotated.error().code() != Errc::kPermissionDenied) co_return base::fail(annotated.error());
  co_return StepOutcome::go_on().with({Severity::kWarning, "VolumesNotMarked", annotated.error().what()});
}

}  // namespace penstock::reconcile
