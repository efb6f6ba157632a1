#include "operator/cluster/pod_revisions.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/cluster/pod_config.h"
#include "operator/resources/desired/rollout_state.h"

namespace penstock::reconcile {
namespace {

PodStart start_of(const ClusterContext& context, const Json& pod) {
  const resources::Node node = context.node_of(pod);
  const resources::PoolPlan* plan = context.plan.find(node.pool);
  const resources::PoolPlan started = resources::plan_in_arguments(pod);
  const bool has_left = plan != nullptr && plan->may_join && !started.may_join &&
                        node.ordinal >= plan->first + plan->controllers;
  return {node.pool, mounted_config(kube::value_at(pod, "/spec")), has_left ? started.controllers : 0};
}

// Returns the plan of the time when voters had left the quorum but still had the controller role.
resources::Plan plan_of(const ClusterContext& context, const PodStart& start) {
  resources::Plan plan = context.plan;
  if (start.former_controllers == 0) return plan;
  if (plan.bootstrap.empty())
    plan.bootstrap =
        controller_addresses(context.cluster.meta, context.plan, context.identity.controller_port);
  const auto own = std::ranges::find(plan.pools, start.pool, &resources::PoolPlan::pool);
  own->controllers = start.former_controllers;
  own->may_join = false;
  return plan;
}

}  // namespace

void learn_former_revisions(ClusterContext& context) {
  for (const Json* pod : context.all_pods()) {
    const PodStart start = start_of(context, *pod);
    const auto& pools = context.cluster.pools;
    const auto pool = std::ranges::find(pools, start.pool, &resources::Pool::name);
    if (pool == pools.end() || context.pod_revisions.contains(start) ||
        !outdated_properties(context, *pod).empty())
      continue;
    const Json set = resources::build_stateful_set(context.cluster, *pool, plan_of(context, start),
                                                   context.identity, start.config_map, context.deps.options);
    context.pod_revisions[start] =
        kube::annotation_of(kube::value_at(set, "/spec/template"), resources::kPodRevisionAnnotation);
  }
}

bool has_wanted_revision(const ClusterContext& context, const Json& pod) {
  const auto wanted = context.pod_revisions.find(start_of(context, pod));
  return wanted != context.pod_revisions.end() && resources::revision_of(pod) == wanted->second;
}

std::vector<const Json*> pods_of_pool(const ClusterContext& context, const std::string& pool) {
  std::vector<const Json*> pods = context.all_pods();
  std::erase_if(pods, [&](const Json* pod) { return context.node_of(*pod).pool != pool; });
  return pods;
}

}  // namespace penstock::reconcile
