#include <algorithm>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "operator/admin/quorum.h"
#include "operator/cluster/cluster_context.h"
#include "operator/cluster/never_started.h"
#include "operator/cluster/pod_trouble.h"
#include "operator/controller/logger.h"
#include "operator/resources/desired/first_start.h"

namespace penstock::reconcile {
namespace {

constexpr auto kVotersInterval = base::seconds(1);

// The voters as they are to be, and those that are to leave.
struct Change {
  resources::Plan asked;
  std::set<std::int32_t> staying;
  std::set<std::int32_t> leaving;
};

// Returns the live plan without the last nodes that never joined the cluster, for example because a quota
// rejected their pods. A removal that waited for those would never end.
resources::PoolPlan joined_plan(const ClusterContext& context, const resources::PoolPlan& asked) {
  resources::PoolPlan live = context.live_plan(asked.pool);
  if (!context.view || !context.view->is_active_controller || context.view->voters.empty()) return live;
  while (live.replicas > asked.replicas) {
    const std::int32_t id = nodes_between(context.cluster.meta, context.identity.node_id_base, live,
                                          live.replicas - 1, live.replicas)
                                .front()
                                .id;
    const Json* pod = context.pod_of(id);
    // The status of a pod that is about to start may be out of date.
    const bool may_join = pod != nullptr && (may_have_run(pod) || why_not_running(*pod).empty());
    if (may_join || context.view->find(id) != nullptr || std::ranges::count(context.view->voters, id) > 0)
      break;
    --live.replicas;
  }
  live.controllers = std::min(live.controllers, live.replicas);
  return live;
}

Change look_at_plan(const ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  Change change{.asked = context.plan};
  const auto add = [&](std::set<std::int32_t>& ids, const resources::PoolPlan& pool, int begin, int end) {
    for (const auto& node : nodes_between(meta, context.identity.node_id_base, pool, begin, end))
      ids.insert(node.id);
  };
  for (const resources::PoolPlan& pool : context.plan.pools) {
    add(change.staying, pool, 0, pool.controllers);
    add(change.leaving, pool, pool.controllers, joined_plan(context, pool).controllers);
  }
  return change;
}

// Those of ours that vote and have a place among no pool's controllers: the cluster was made again over its
// volumes for fewer.
std::set<std::int32_t> forgotten_voters(const ClusterContext& context,
                                        const std::set<std::int32_t>& staying) {
  const auto& meta = context.cluster.meta;
  std::set<std::int32_t> ids;
  if (!context.view) return ids;
  const std::vector<std::int32_t>& voters = context.view->voters;
  for (const Json* claim :
       context.deps.store.claims.with_label(meta.ns, resources::kClusterLabel, meta.name)) {
    const auto node = resources::node_of_claim(meta, context.identity.node_id_base, *claim);
    if (node && std::ranges::find(voters, node->id) != voters.end() && !staying.contains(node->id))
      ids.insert(node->id);
  }
  return ids;
}

// As it was started, which may have been for an older set.
bool may_join_again(const ClusterContext& context, const Json& pod, const resources::Node& node) {
  const resources::PoolPlan started = resources::plan_in_arguments(pod);
  const resources::PoolPlan* plan = context.plan.find(node.pool);
  const bool is_broker_only =
      kube::label_of(pod, resources::kComponentLabel) == resources::kBrokerComponent && plan != nullptr &&
      node.ordinal >= plan->first + started.controllers;
  return started.may_join && !is_broker_only;
}

// The pods of the voters that leave. A process that may join would be a voter again before it is stopped.
struct Leavers {
  std::set<std::int32_t> running;
  std::string may_join;  // The name of one.
};

Leavers look_at_leavers(const ClusterContext& context, const std::set<std::int32_t>& leaving) {
  Leavers leavers;
  for (const Json* pod : context.all_pods()) {
    const resources::Node node = context.node_of(*pod);
    if (!leaving.contains(node.id)) continue;
    if (is_pod_ready(*pod)) leavers.running.insert(node.id);
    if (may_join_again(context, *pod, node)) leavers.may_join = node.pod;
  }
  return leavers;
}

// No answer says nothing: then all stays as it is, and is looked at again.
base::Result<std::string> wait_or_fail(const base::Error& error) {
  if (!is_silence(error)) return base::fail(error);
  return "the quorum leader is unreachable: " + error.what();
}

// While the new voters join, all is as it was. Then those that leave restart so that they do not join again,
// and everybody looks for the quorum where it will be.
void plan_leaving(ClusterContext& context, const Change& change, bool may_join) {
  std::string before;
  for (resources::PoolPlan& pool : context.plan.pools) {
    const resources::PoolPlan live = joined_plan(context, change.asked.at(pool.pool));
    if (live.controllers <= change.asked.at(pool.pool).controllers) continue;
    pool.controllers = live.controllers;
    pool.may_join = may_join;
    pool.replicas = std::max(pool.replicas, live.replicas);
    if (before.empty()) before = resources::live_bootstrap(context.live_set(pool.pool));
  }
  context.plan.bootstrap = may_join ? before
                                    : resources::controller_addresses(context.cluster.meta, change.asked,
                                                                      context.identity.controller_port);
}

// One step towards the voters that are asked for. What the next one waits for; empty when the others have
// left.
aio::Task<base::Result<std::string>> change_voters(ClusterContext& context, const Change& change) {
  const auto& meta = context.cluster.meta;
  const std::string endpoints = ready_endpoints(context.deps, meta.ns, meta.name);
  if (endpoints.empty()) co_return std::string("no broker is reachable");
  const auto admin = context.deps.admins.of(meta.key(), endpoints);
  const auto quorum = co_await admin->describe_quorum();
  if (!quorum) co_return wait_or_fail(quorum.error());
  const Leavers leavers = look_at_leavers(context, change.leaving);
  const VoterStep step = next_voter_step(*quorum, change.staying, change.leaving, leavers.running);
  // Who stays and has lost its vote with its disk must be able to get it back.
  const bool may_join = !are_voters(*quorum, change.staying);
  plan_leaving(context, change, may_join);
  if (may_join) co_return step.waits_for;
  if (!leavers.may_join.empty())
    co_return "pod " + leavers.may_join + " must restart before it is removed from the voters";
  if (!step.remove) co_return step.waits_for;
  const std::string name = "node " + std::to_string(step.remove->id);
  log.info("Changing the metadata quorum of KafkaCluster {}: removing {} from the voters", meta.key(), name);
  const auto removed = co_await admin->remove_voter(*step.remove);
  if (!removed) co_return wait_or_fail(removed.error());
  co_return name + " is being removed from the voters";
}

// Their volumes stay, and a cluster that is made again over them must not wait for their votes.
aio::Task<base::Result<>> mark_former_voters(ClusterContext& context, const std::set<std::int32_t>& left) {
  const auto& meta = context.cluster.meta;
  std::vector<std::string> names;
  for (const Json* claim :
       context.deps.store.claims.with_label(meta.ns, resources::kClusterLabel, meta.name)) {
    const auto node = resources::node_of_claim(meta, context.identity.node_id_base, *claim);
    const bool is_marked = !kube::annotation_of(*claim, resources::kFormerVoterAnnotation).empty();
    if (node && left.contains(node->id) && !is_marked) names.push_back(node->claim);
  }
  for (const std::string& name : names) {
    Json patch;
    patch["metadata"]["annotations"][resources::kFormerVoterAnnotation] = "true";
    CO_TRY(co_await patch_claim(context.deps, meta.ns, name, std::move(patch)));
  }
  co_return base::Result<>();
}

bool are_brokers_going(const ClusterContext& context) {
  return std::ranges::any_of(context.cluster.pools, [&context](const resources::Pool& pool) {
    return pool.has_brokers && context.plan.at(pool.name).replicas > pool.replicas;
  });
}

}  // namespace

// Voters that are not wanted any more leave the quorum, one at a time, while they run: when the new ones have
// joined, their pods are restarted so that they do not join again by themselves. Until the last has left they
// all stay controllers, and no broker stops.
StepResult reconcile_quorum_voters(ClusterContext& context) {
  Change change = look_at_plan(context);
  // These run no controller: nobody restarts for them, and each death of another one may stop the rest.
  const bool are_forgotten = change.leaving.empty();
  if (are_forgotten) change.leaving = forgotten_voters(context, change.staying);
  if (change.leaving.empty()) co_return StepOutcome::go_on();
  StepOutcome later = StepOutcome::go_on().again_in(kVotersInterval);
  const bool are_emptied = are_forgotten || !are_brokers_going(context);
  bool may_join = true;
  for (const resources::PoolPlan& pool : context.plan.pools)
    may_join = may_join && context.live_plan(pool.pool).may_join;
  // Others may be asked for than when that was decided: they are yet to join, where the quorum is.
  if (context.view && !context.view->voters.empty()) {
    const std::set<std::int32_t> voters(context.view->voters.begin(), context.view->voters.end());
    may_join = may_join || !std::ranges::includes(voters, change.staying);
  }
  plan_leaving(context, change, may_join);
  // Brokers that go are emptied first.
  if (!are_emptied) co_return later;
  // Once they have left nothing tells of them any more.
  if (are_forgotten) CO_TRY(co_await mark_former_voters(context, change.leaving));
  CO_TRY_ASSIGN(const std::string waits_for, co_await change_voters(context, change));
  if (!waits_for.empty())
    co_return std::move(later).with(progressing("Changing the metadata quorum voters: " + waits_for));
  CO_TRY(co_await mark_former_voters(context, change.leaving));
  log.info("Finished changing the metadata quorum of KafkaCluster {}: removed {} voters",
           context.cluster.meta.key(), change.leaving.size());
  context.plan = change.asked;
  co_return later;
}

}  // namespace penstock::reconcile
