#include <algorithm>
#include <optional>

#include <nlohmann/json.hpp>

#include "operator/cluster/cluster_context.h"
#include "operator/cluster/former_listeners.h"
#include "operator/cluster/staged_rollout.h"
#include "operator/controller/logger.h"
#include "operator/resources/desired/first_start.h"
#include "operator/resources/schema/pod_template.h"

namespace penstock::reconcile {
namespace {

// What keeps the pool from having more pods: a volume of another KafkaCluster that has the name of one of
// theirs ("a-b" with the pool "c", "a" with the pool "b-c"). Empty when there is none.
std::string foreign_volume(const ClusterContext& context, const resources::PoolPlan& plan,
                           std::int32_t there) {
  const auto& meta = context.cluster.meta;
  for (const resources::Node& node : nodes_between(meta, 0, plan, there, plan.replicas)) {
    const Json& claim = context.deps.store.claims.find(meta.ns, node.claim);
    const std::string owner = kube::label_of(claim, resources::kClusterLabel);
    if (owner.empty() || owner == meta.name) continue;
    return "PVC " + node.claim + " already belongs to KafkaCluster " + owner +
           ". Use a different name for the pool or the KafkaCluster, or delete the PVC if its data is no "
           "longer needed.";
  }
  return {};
}

// Pods that are created together compete for nodes, so other brokers could take every node of a zone that no
// voter is in yet. Returns a new voter that must be scheduled before the pool gets its first other broker.
std::optional<resources::Node> find_voter_to_schedule_first(const ClusterContext& context,
                                                            const resources::PoolPlan& plan) {
  if (!context.plan.awaits_racks || plan.controllers < 2 || plan.replicas <= plan.controllers ||
      context.live_plan(plan.pool).replicas > plan.controllers)
    return std::nullopt;
  const auto& meta = context.cluster.meta;
  const Store& store = context.deps.store;
  for (const resources::Node& other : nodes_between(meta, 0, plan, plan.controllers, plan.replicas)) {
    if (store.pods.find(meta.ns, other.pod).is_object()) return std::nullopt;
  }
  for (const resources::Node& voter : nodes_between(meta, 0, plan, 0, plan.controllers)) {
    const Json& claim = store.claims.find(meta.ns, voter.claim);
    if (kube::annotation_of(claim, resources::kFormattedAnnotation).empty() &&
        kube::text_at(store.pods.find(meta.ns, voter.pod), "/spec/nodeName").empty())
      return voter;
  }
  return std::nullopt;
}

// Only the StatefulSet is held back. The other steps keep planning for all brokers, so that defaults such as
// the replication factor do not change on the way.
resources::Plan plan_to_apply(const ClusterContext& context, StepOutcome& outcome) {
  resources::Plan applied = context.plan;
  for (resources::PoolPlan& plan : applied.pools) {
    const auto voter = find_voter_to_schedule_first(context, plan);
    if (!voter) continue;
    plan.replicas = plan.controllers;
    outcome.findings.push_back(progressing("Waiting for pod " + voter->pod +
                                           " to be scheduled. The voters get their nodes before the other "
                                           "brokers"));
  }
  return applied;
}

// A policy may require the inherited metadata when a PVC is created. The template is immutable, so an
// existing StatefulSet keeps the metadata that it was created with, as long as that names the same identity.
void complete_claim_template(const ClusterContext& context, const Json& live, Json& set) {
  Json& claim = set["spec"]["volumeClaimTemplates"][0];
  if (!live.is_object()) return context.cluster.inherited.add_to(claim);
  const Json& stored = kube::value_at(live, "/spec/volumeClaimTemplates/0");
  resources::InheritedMetadata::recorded_on(stored).add_to(claim);
  const auto identity = resources::read_identity_annotations(kube::object_at(stored, "/metadata"));
  if (identity && *identity == context.identity)
    claim["metadata"]["annotations"] = kube::object_at(stored, "/metadata/annotations");
}

}  // namespace

StepResult reconcile_service_account(ClusterContext& context) {
  CO_TRY(co_await apply_if_needed(context.deps, kube::kServiceAccountKind,
                                  resources::build_service_account(context.cluster, context.deps.options)));
  co_return StepOutcome::go_on();
}

StepResult reconcile_services(ClusterContext& context) {
  CO_TRY(co_await apply_if_needed(
      context.deps, kube::kServiceKind,
      resources::build_brokers_service(context.cluster, context.identity.controller_port,
                                       context.plan.node_tls, former_ports(context))));
  CO_TRY(co_await apply_if_needed(
      context.deps, kube::kServiceKind,
      resources::build_bootstrap_service(context.cluster, context.plan.node_tls, former_ports(context))));
  co_return StepOutcome::go_on();
}

StepResult reconcile_stateful_sets(ClusterContext& context) {
  StepOutcome outcome = StepOutcome::go_on();
  for (resources::PoolPlan& plan : context.plan.pools) {
    const resources::PoolPlan live = context.live_plan(plan.pool);
    // A pool that is not listed any more is not applied: its pods would come back without the annotation, and
    // be restarted for it again, without end.
    const bool is_listed = std::ranges::find(context.cluster.pools, plan.pool, &resources::Pool::name) !=
                           context.cluster.pools.end();
    plan.restarts = resources::next_restarts(is_listed ? context.cluster.restarted_at : "", live.restarts);
    const resources::PoolPlan set = resources::read_plan(context.live_set(plan.pool));
    if (std::string reason = foreign_volume(context, plan, set.replicas); !reason.empty()) {
      outcome.findings.push_back(blocked("Conflicting", std::move(reason)));
      plan.replicas = set.replicas;
      plan.controllers = set.controllers;
    }
    // Volumes grow one by one (reconcile_volumes).
    if (live.volume_size.empty()) continue;
    plan.volume_size = live.volume_size;
    plan.storage_class_name = live.storage_class_name;
  }
  const resources::Plan applied_plan = plan_to_apply(context, outcome);
  for (const resources::Pool& pool : context.cluster.pools) {
    const bool is_asked = context.plan.at(pool.name).replicas > 0;
    if (!is_asked && !context.live_set(pool.name).is_object()) continue;
    Json set = resources::build_stateful_set(context.cluster, pool, applied_plan, context.identity,
                                             context.config_map_name, context.deps.options);
    complete_claim_template(context, context.live_set(pool.name), set);
    context.pod_revisions[{pool.name, context.config_map_name}] =
        set["spec"]["template"]["metadata"]["annotations"][resources::kPodRevisionAnnotation];
    co_await stage_rollout(context, pool.name, set, outcome);
    const std::int32_t before = context.live_plan(pool.name).replicas;
    const std::int32_t after = applied_plan.at(pool.name).replicas;
    if (before > 0 && before != after) {
      log.info("Scaling StatefulSet {}/{} from {} to {} replicas", context.cluster.meta.ns,
               kube::name_of(set), before, after);
    }
    const auto applied = co_await apply_if_needed(context.deps, kube::kStatefulSetKind, std::move(set));
    if (applied) continue;
    const bool inherits = pool.inherits_pod_template && !context.cluster.pod_template_json.empty();
    const bool has_own = !pool.pod_template_json.empty();
    if (!(inherits || has_own) || applied.error().code() != base::Errc::kInvalidArgument)
      co_return base::fail(applied.error());
    // Kubernetes alone knows all that a pod may have.
    std::string message =
        resources::explain_refusal(applied.error().what(), has_own ? "spec.pools." + pool.name : "spec");
    if (inherits && has_own) message += " (The pool also inherits spec.podTemplate.)";
    co_return StepOutcome::fail(applied.error(), blocked("InvalidSpec", std::move(message)));
  }
  co_return outcome;
}

}  // namespace penstock::reconcile
