// spec.state: a cluster that is put to sleep keeps its volumes and Services, and has no pods.
#include <algorithm>
#include <charconv>

#include <nlohmann/json.hpp>

#include "operator/cluster/cluster_context.h"
#include "operator/controller/live_objects.h"
#include "operator/controller/logger.h"

namespace penstock::reconcile {
namespace {

using resources::kAwakeAnnotation;

std::vector<Json> sets_of(const ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  std::vector<Json> sets;
  for (const Json* set :
       context.deps.store.stateful_sets.with_label(meta.ns, resources::kClusterLabel, meta.name))
    sets.push_back(*set);
  return sets;
}

// A pod whose volume somebody has deleted, so that it goes when the pod stops; empty when there is none.
std::string find_doomed(const ClusterContext& context) {
  for (const Json* pod : context.all_pods()) {
    const Json& claim = context.deps.store.claims.find(context.cluster.meta.ns, context.node_of(*pod).claim);
    if (is_doomed(claim, *pod)) return kube::name_of(*pod);
  }
  return {};
}

std::int32_t replicas_of_set(const Json& set) { return kube::int_at(set, "/spec/replicas").value_or(0); }

// `kept`: the annotation, null to take it away.
aio::Task<base::Result<>> resize(ClusterContext& context, Json set, std::int32_t replicas, Json kept) {
  Json patch;
  patch["spec"]["replicas"] = replicas;
  patch["metadata"]["annotations"][kAwakeAnnotation] = std::move(kept);
  // As we have seen it, or not at all.
  patch["metadata"]["resourceVersion"] = set["metadata"]["resourceVersion"];
  CO_TRY_ASSIGN(const Json changed,
                co_await context.deps.kube.merge_patch(kube::kStatefulSetKind, kube::namespace_of(set),
                                                       kube::name_of(set), std::move(patch), ""));
  context.deps.store.stateful_sets.put_answer(changed);
  co_return base::Result<>();
}

// The next pass looks at what is there then: this one began with sets of no pods, which are no reason to
// wait.
StepResult wake(ClusterContext& context) {
  bool is_any = false;
  for (Json& set : sets_of(context)) {
    const std::string kept = kube::annotation_of(set, kAwakeAnnotation);
    // A restored StatefulSet must first be applied for this namespace.
    if (kept.empty() || !resources::origin_of_workload(set).empty()) continue;
    is_any = true;
    std::int32_t replicas = 0;
    std::from_chars(kept.data(), kept.data() + kept.size(), replicas);
    log.info("Resuming KafkaCluster {} from hibernation: scaling StatefulSet {} to {} replicas",
             context.cluster.meta.key(), kube::name_of(set), replicas);
    CO_TRY(co_await resize(context, std::move(set), std::max(replicas, 1), nullptr));
  }
  if (is_any)
    co_return StepOutcome::stop()
        .again_in(base::seconds(1))
        .with(progressing("Resuming from hibernation: the brokers are starting"));
  co_return StepOutcome::go_on();
}

}  // namespace

// All pods of a StatefulSet are told at once: brokers that all want to stop let each other go, and the active
// controller goes last (ADR 0011). Pods that are controllers alone are told when no broker is left.
StepResult reconcile_hibernation(ClusterContext& context) {
  if (!context.cluster.is_hibernated) co_return co_await wake(context);
  const auto is_controllers = [](const Json& set) {
    return resources::read_plan(set).controllers >= replicas_of_set(set);
  };
  std::vector<Json> running;
  std::size_t controllers = 0;
  for (Json& set : sets_of(context)) {
    if (replicas_of_set(set) == 0) continue;
    if (is_controllers(set)) controllers += static_cast<std::size_t>(replicas_of_set(set));
    running.push_back(std::move(set));
  }
  if (const std::string pod = find_doomed(context); !running.empty() && !pod.empty()) {
    co_return StepOutcome::stop().with(
        blocked("VolumeIsBeingDeleted",
                "Hibernation is blocked: the PVC of pod " + pod +
                    " is marked for deletion, so stopping the pod would delete its records. Check that other "
                    "brokers have in-sync replicas of all its partitions, then delete the pod."));
  }
  if (!running.empty()) {
    CO_TRY_ASSIGN(const bool is_real,
                  co_await is_still_there(context.deps, kube::kKafkaClusterKind, *context.object));
    if (!is_real) co_return StepOutcome::stop();
  }
  const std::size_t left = context.all_pods().size();
  for (Json& set : running) {
    if (is_controllers(set) && left > controllers) continue;
    // Somebody may have scaled it up in its sleep.
    std::string kept = kube::annotation_of(set, kAwakeAnnotation);
    if (kept.empty()) kept = std::to_string(replicas_of_set(set));
    log.info("Hibernating KafkaCluster {}: scaling StatefulSet {} to 0", context.cluster.meta.key(),
             kube::name_of(set));
    CO_TRY(co_await resize(context, std::move(set), 0, kept));
  }
  if (left > 0)
    co_return StepOutcome::stop().with(
        progressing(std::to_string(left) + " pods have yet to stop for hibernation"));
  context.is_asleep = true;
  co_return StepOutcome::stop();
}

}  // namespace penstock::reconcile
