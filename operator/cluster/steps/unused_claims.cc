// Corrects the storage class, or an excessive size, of a pool that has no data yet.
//
// Both are immutable in an unbound PVC and in a StatefulSet's PVC template, so the step recreates both:
//   1. It scales the StatefulSet to 0, whose controller would otherwise recreate the PVCs from the template.
//   2. It deletes the PVCs, each only at the resourceVersion that proved it unused.
//   3. It deletes the StatefulSet, which a later step creates from the spec.
// The outdated StatefulSet goes last, so an operator that is killed in between finds the correction
// unfinished.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "operator/cluster/claim_events.h"
#include "operator/cluster/unused_claim.h"
#include "operator/cluster/volumes.h"
#include "operator/controller/live_objects.h"
#include "operator/controller/logger.h"
#include "operator/controller/ownership.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/values/quantity.h"

namespace penstock::reconcile {
namespace {

constexpr auto kCorrectionPollInterval = base::seconds(1);
// Deleting a PVC while it is provisioned can leak an empty volume. After this time since the PVC was created,
// provisioning counts as stuck, as it is when the class names a driver that is not installed.
constexpr std::int64_t kProvisioningTimeoutMs = 120'000;

// A pool's objects. The StatefulSet is null if there is none.
struct PoolStorage {
  Json set;
  std::vector<Json> claims;
};

std::int64_t creation_time_ms(const Json& object) {
  return kube::parse_rfc3339(kube::text_at(object, "/metadata/creationTimestamp")).value_or(0);
}

const Json& claim_template_of(const Json& set) { return kube::value_at(set, "/spec/volumeClaimTemplates/0"); }

bool names_other_class(const resources::Pool& pool, const Json& claim) {
  return pool.storage_class_name && claim.is_object() &&
         kube::text_at(claim, "/spec/storageClassName") != *pool.storage_class_name;
}

bool requests_too_much(const resources::Pool& pool, const Json& claim) {
  const auto request = resources::parse_size_bytes(kube::text_at(claim, "/spec/resources/requests/storage"));
  const auto wanted = resources::parse_size_bytes(pool.volume_size);
  return request && wanted && *request > *wanted;
}

// A PVC that the current StatefulSet created never counts, because a webhook that changed its class would
// also change that of its replacement. If the spec names no class, a PVC's class may be the default one, so
// it counts only if `is_class_missing`.
bool is_storage_outdated(const resources::Pool& pool, const Json& set, const std::vector<const Json*>& claims,
                         bool is_class_missing) {
  const Json& claim_template = claim_template_of(set);
  const std::string wanted = pool.storage_class_name.value_or("");
  const auto has_other_class = [&wanted](const Json& claim) {
    return kube::text_at(claim, "/spec/storageClassName") != wanted;
  };
  if (claim_template.is_object() &&
      (has_other_class(claim_template) || requests_too_much(pool, claim_template)))
    return true;
  return std::ranges::any_of(claims, [&](const Json* claim) {
    const bool is_inherited = !set.is_object() || creation_time_ms(*claim) < creation_time_ms(set);
    const bool is_wrong_class = has_other_class(*claim) && (!wanted.empty() || is_class_missing);
    return is_inherited && (is_wrong_class || requests_too_much(pool, *claim));
  });
}

// Returns "PVC data-demo-0 is bound to ..." for the first such PVC, or an empty string.
std::string find_claim_with_data(const std::vector<const Json*>& claims) {
  for (const Json* claim : claims) {
    const std::string why = why_claim_may_hold_data(*claim);
    if (!why.empty()) return "PVC " + kube::name_of(*claim) + " " + why;
  }
  return {};
}

// `existing` is a PVC or a PVC template.
std::string describe_class_refusal(const ClusterContext& context, const resources::Pool& pool,
                                   const Json& existing, const std::string& cause) {
  const std::string name = kube::text_at(existing, "/spec/storageClassName");
  return storage_field_of(context, pool.name, "storageClassName") +
         ": the storage class cannot be changed, because " + cause + ". " +
         (name.empty() ? "Remove the field" : "Set it back to " + name) +
         ". To move the data to another class, add a new pool and remove this one";
}

// A new KafkaCluster would adopt these PVCs and ignore the class that it names. Restored and manually created
// PVCs are exempt, because their class is chosen separately.
std::string check_retained_claims(const ClusterContext& context, const resources::Pool& pool) {
  if (!kube::text_at(*context.object, "/status/clusterId").empty()) return {};
  std::vector<const Json*> claims = context.claims_of(pool.name);
  std::erase_if(claims, [&context](const Json* claim) {
    return kube::text_at(*claim, "/status/phase") != "Bound" || is_restored_claim(*claim) ||
           is_going(*claim, context.cluster.meta.uid) ||
           kube::annotation_of(*claim, resources::kClusterIdAnnotation).empty();
  });
  const auto has_other_class = [&pool](const Json* claim) { return names_other_class(pool, *claim); };
  if (claims.empty() || !std::ranges::all_of(claims, has_other_class)) return {};
  return describe_class_refusal(context, pool, *claims.front(), find_claim_with_data(claims));
}

aio::Task<base::Result<Json>> get_if_exists(Deps& deps, kube::Kind kind, std::string ns, std::string name) {
  auto live = co_await deps.kube.get(kind, std::move(ns), std::move(name));
  if (!live && live.error().code() == base::Errc::kNotFound) co_return Json();
  co_return live;
}

aio::Task<base::Result<PoolStorage>> read_pool_storage(ClusterContext& context, const resources::Pool& pool) {
  const auto& meta = context.cluster.meta;
  PoolStorage storage;
  CO_TRY_ASSIGN(storage.set, co_await get_if_exists(context.deps, kube::kStatefulSetKind, meta.ns,
                                                    resources::set_name(meta, pool.name)));
  const kube::Selection ours{meta.ns, std::string(resources::kClusterLabel) + "=" + meta.name};
  CO_TRY_ASSIGN(const Json list, co_await context.deps.kube.list(kube::kPersistentVolumeClaimKind, ours));
  std::set<std::string> listed;
  for (const Json& claim : kube::list_at(list, "/items")) {
    const auto node = resources::node_of_claim(meta, 0, claim);
    if (!node || node->pool != pool.name) continue;
    listed.insert(node->claim);
    storage.claims.push_back(claim);
  }
  // A pod also mounts a PVC that has the right name but no labels.
  const std::int32_t replicas = std::max(pool.replicas, resources::read_plan(storage.set).replicas);
  for (const auto& node : nodes_between(meta, 0, context.plan.at(pool.name), 0, replicas)) {
    if (listed.contains(node.claim)) continue;
    CO_TRY_ASSIGN(Json claim, co_await get_if_exists(context.deps, kube::kPersistentVolumeClaimKind, meta.ns,
                                                     node.claim));
    if (claim.is_object()) storage.claims.push_back(std::move(claim));
  }
  co_return storage;
}

StepOutcome correction_waits(const std::string& what) {
  return StepOutcome::stop()
      .again_in(kCorrectionPollInterval)
      .with(progressing("Recreating unbound PVCs with the storage class and size of the spec: " + what));
}

// Deletes the object only if it is unchanged since it was read. By default the operator may not delete PVCs,
// so it asks for `kubectl delete TARGETS` instead.
StepResult delete_as_read(ClusterContext& context, kube::Kind kind, Json object, std::string targets) {
  const std::string title = std::string(kind.kind) + " " + kube::name_of(object);
  kube::DeleteOptions unchanged;
  unchanged.uid = kube::uid_of(object);
  unchanged.resource_version = kube::text_at(object, "/metadata/resourceVersion");
  const auto removed =
      co_await context.deps.kube.remove(kind, context.cluster.meta.ns, kube::name_of(object), unchanged);
  if (removed) {
    log.info("Deleted {} of KafkaCluster {} to correct its storage before any PVC was bound", title,
             context.cluster.meta.key());
    co_return StepOutcome::go_on();
  }
  const base::Errc code = removed.error().code();
  if (code == base::Errc::kConflict) co_return correction_waits("checking " + title + " again");
  if (code != base::Errc::kPermissionDenied) co_return base::fail(removed.error());
  co_return StepOutcome::stop().with(blocked("VolumesMustBeRecreated",
                                             "No PVC of the pool was ever bound, so its storage class and "
                                             "size can be corrected, but the operator may not delete " +
                                                 title + ". To continue, run: kubectl -n " +
                                                 context.cluster.meta.ns + " delete " + targets +
                                                 " (Kubernetes reported: " + removed.error().what() + ")"));
}

// Ends the reconcile until the StatefulSet has no pods and its controller creates no more PVCs.
StepResult stop_outdated_set(ClusterContext& context, const resources::Pool& pool, Json set) {
  const std::string name = kube::name_of(set);
  const StepOutcome stopping = correction_waits("waiting for StatefulSet " + name + " to scale to 0");
  if (kube::number_at(set, "/spec/replicas", 0) > 0) {
    Json patch;
    patch["spec"]["replicas"] = 0;
    patch["metadata"]["resourceVersion"] = set["metadata"]["resourceVersion"];
    const auto scaled = co_await context.deps.kube.merge_patch(
        kube::kStatefulSetKind, context.cluster.meta.ns, name, std::move(patch), "");
    if (!scaled && scaled.error().code() != base::Errc::kConflict) co_return base::fail(scaled.error());
    if (scaled) context.deps.store.stateful_sets.put_answer(*scaled);
    co_return stopping;
  }
  const std::int64_t generation = kube::read_meta(set).generation;
  const bool has_pods = std::ranges::any_of(
      context.all_pods(), [&](const Json* pod) { return context.node_of(*pod).pool == pool.name; });
  const bool is_observed = kube::number_at(set, "/status/observedGeneration", generation) >= generation;
  co_return has_pods || !is_observed ? stopping : StepOutcome::go_on();
}

StepResult delete_pool_storage(ClusterContext& context, const resources::Pool& pool, PoolStorage storage) {
  CO_TRY(co_await check_is_as_asked(context.deps, *context.object));
  if (storage.set.is_object()) {
    CO_TRY_ASSIGN(StepOutcome stopped, co_await stop_outdated_set(context, pool, storage.set));
    if (stopped.is_last) co_return stopped;
  }
  std::string targets = "pvc";
  for (const Json& claim : storage.claims) targets += " " + kube::name_of(claim);
  for (const Json& claim : storage.claims) {
    if (kube::is_being_deleted(claim)) continue;
    CO_TRY_ASSIGN(StepOutcome deleted,
                  co_await delete_as_read(context, kube::kPersistentVolumeClaimKind, claim, targets));
    if (deleted.is_last) co_return deleted;
  }
  if (!storage.claims.empty())
    co_return correction_waits("waiting for PVC " + kube::name_of(storage.claims.front()) + " to be deleted");
  targets = "statefulset " + kube::name_of(storage.set);
  CO_TRY_ASSIGN(StepOutcome deleted,
                co_await delete_as_read(context, kube::kStatefulSetKind, storage.set, targets));
  if (deleted.is_last) co_return deleted;
  context.deps.store.stateful_sets.remove(storage.set);
  co_return correction_waits("recreating StatefulSet " + kube::name_of(storage.set));
}

StepResult correct_pool_storage(ClusterContext& context, const resources::Pool& pool) {
  CO_TRY_ASSIGN(PoolStorage storage, co_await read_pool_storage(context, pool));
  const Json& set = storage.set;
  // Later steps adopt a StatefulSet that has no owner, and report one that has another.
  const bool is_owned = kube::text_at(controller_of(set), "/uid") == context.cluster.meta.uid;
  if (set.is_object() && (!is_owned || kube::is_being_deleted(set))) co_return StepOutcome::go_on();
  std::vector<const Json*> claims;
  for (const Json& claim : storage.claims) claims.push_back(&claim);
  ClaimEvent event;
  if (!claims.empty()) event = co_await latest_claim_event(context.deps, kube::read_meta(*claims.front()));
  if (!is_storage_outdated(pool, set, claims, event.is_class_missing())) co_return StepOutcome::go_on();
  if (const std::string cause = find_claim_with_data(claims); !cause.empty()) {
    if (!names_other_class(pool, claim_template_of(set))) co_return StepOutcome::go_on();
    co_return StepOutcome::stop().with(
        blocked("InvalidSpec", describe_class_refusal(context, pool, claim_template_of(set), cause)));
  }
  for (const Json& claim : storage.claims) {
    const std::int64_t timeout_ms = creation_time_ms(claim) + kProvisioningTimeoutMs;
    if (!is_claim_provisioning(claim) || context.wall_ms >= timeout_ms) continue;
    co_return correction_waits("PVC " + kube::name_of(claim) +
                               " is being provisioned, and will be deleted if it is still unbound at " +
                               kube::rfc3339(timeout_ms));
  }
  co_return co_await delete_pool_storage(context, pool, std::move(storage));
}

}  // namespace

std::string check_storage_classes(const ClusterContext& context) {
  for (const resources::Pool& pool : context.cluster.pools) {
    if (pool.replicas == 0) continue;
    const Json& set = context.live_set(pool.name);
    if (!set.is_object()) {
      if (std::string refusal = check_retained_claims(context, pool); !refusal.empty()) return refusal;
    } else if (names_other_class(pool, claim_template_of(set))) {
      const std::string cause = find_claim_with_data(context.claims_of(pool.name));
      if (!cause.empty()) return describe_class_refusal(context, pool, claim_template_of(set), cause);
    }
  }
  return {};
}

StepResult replace_unused_claims(ClusterContext& context) {
  for (const resources::Pool& pool : context.cluster.pools) {
    // The store only selects the pools to check. Every deletion is decided on live reads.
    const std::vector<const Json*> claims = context.claims_of(pool.name);
    if (pool.replicas == 0 || !is_storage_outdated(pool, context.live_set(pool.name), claims, true) ||
        !find_claim_with_data(claims).empty())
      continue;
    CO_TRY_ASSIGN(StepOutcome outcome, co_await correct_pool_storage(context, pool));
    if (outcome.is_last) co_return outcome;
  }
  co_return StepOutcome::go_on();
}

}  // namespace penstock::reconcile
