#include <algorithm>
#include <map>
#include <set>

#include <nlohmann/json.hpp>

#include "operator/cluster/balancing.h"
#include "operator/controller/logger.h"
#include "operator/kube/object/conditions.h"
#include "operator/rebalance/factor_change.h"
#include "operator/rebalance/progress_status.h"
#include "operator/rebalance/rebalancers.h"
#include "operator/rebalance/throttle.h"
#include "operator/resources/topic/config_changes.h"

namespace penstock::reconcile {
namespace {

constexpr auto kScaleDownInterval = base::seconds(2);

// Brokers of ours that `asked` has no place for: their claims stay when they go. Others may be in the cluster
// too, such as Kafka's own.
std::set<std::int32_t> surplus(const ClusterContext& context, const resources::Plan& asked) {
  const auto& meta = context.cluster.meta;
  std::set<std::int32_t> ids = going_brokers(context.deps, context.cluster, context.identity.node_id_base);
  if (!context.view) return ids;
  for (const Json* claim :
       context.deps.store.claims.with_label(meta.ns, resources::kClusterLabel, meta.name)) {
    const auto node = resources::node_of_claim(meta, context.identity.node_id_base, *claim);
    if (node && !asked.has_place(*node) && context.view->find(node->id) != nullptr) ids.insert(node->id);
  }
  return ids;
}

bool has_going(const ClusterContext& context) {
  return !going_brokers(context.deps, context.cluster, context.identity.node_id_base).empty();
}

std::string names(const std::set<std::int32_t>& ids) {
  std::string text;
  for (const std::int32_t id : ids) text += (text.empty() ? "" : ", ") + std::to_string(id);
  return text;
}

// Returns "broker 3" or "brokers 3, 4".
std::string brokers_with_ids(const std::set<std::int32_t>& ids) {
  return (ids.size() == 1 ? "broker " : "brokers ") + names(ids);
}

// Why so few brokers cannot be; empty when they can.
std::string why_not_fewer(const ClusterLayout& layout, std::size_t wanted) {
  for (const auto& [topic, partitions] : layout.topics) {
    if (is_internal_topic(topic)) continue;  // How many replicas it has is ours to choose.
    for (const PartitionState& partition : partitions) {
      if (partition.target().size() <= wanted) continue;
      return "spec.replicas: cannot scale down, because topic " + topic + " has replication factor " +
             std::to_string(partition.target().size()) +
             " and needs that many brokers. Reduce its replication factor first, or keep more brokers.";
    }
  }
  return {};
}

// A broker that is behind tells of the replicas in the middle of a move that has just ended, so a reason
// counts when the look before found it too.
bool was_found_before(const ClusterContext& context, const std::string& reason) {
  return kube::text_at(kube::find_condition(*context.object, "Ready"), "/message") == reason;
}

// Returns the number of partitions that have a replica on one of the brokers.
std::size_t count_on_brokers(const ClusterLayout& layout, const std::set<std::int32_t>& brokers) {
  std::size_t count = 0;
  for_each_partition(layout, [&](const std::string&, std::int32_t, const PartitionState& one) {
    count += std::ranges::any_of(one.replicas, [&brokers](std::int32_t id) { return brokers.contains(id); });
  });
  return count;
}

// The brokers give some internal topics their own min ISR. One that would need all remaining replicas is
// replaced by the cluster's default, which follows the number of brokers in both directions.
aio::Task<base::Result<>> reset_internal_min_isrs(const ClusterContext& context, TopicAdmin& admin,
                                                  const BalanceRequest& request) {
  const auto is_min_isr = [](const auto& config) { return config.first.ends_with(".min.isr"); };
  if (std::ranges::any_of(context.cluster.config, is_min_isr)) co_return base::Result<>();
  std::vector<std::string> topics;
  for (const auto& [topic, factor] : request.replication_factors) topics.push_back(topic);
  CO_TRY_ASSIGN(const auto live, co_await admin.describe_topic_configs(
                                     std::move(topics), {resources::kMinIsr, resources::kLeaderMarks}));
  const ConfigChanges reset = {{resources::kMinIsr, std::nullopt}};
  for (const auto& [topic, configs] : live) {
    if (resources::lowered_min_isr(configs).empty() &&
        min_isr_in(configs, 0) >= std::max(request.replication_factors.at(topic), 2))
      CO_TRY(co_await admin.alter_configs(topic, reset));
  }
  co_return base::Result<>();
}

// Runs one step of the drain, and returns why it has stalled or how far it is. `wanted` is the number of
// brokers that remain. Internal topics with more replicas than that lose the surplus.
aio::Task<base::Result<std::string>> drain_brokers(ClusterContext& context, TopicAdmin& admin,
                                                   const ClusterLayout& layout, std::set<std::int32_t> going,
                                                   std::size_t wanted) {
  BalanceRequest request = balance_request_of(context);
  request.leaving = std::move(going);
  const std::vector<std::int32_t> unfenced = broker_ids_of(layout);
  for_each_partition(layout, [&](const std::string& topic, std::int32_t, const PartitionState& one) {
    if (is_internal_topic(topic) && one.target().size() > wanted)
      request.replication_factors[topic] = static_cast<std::int32_t>(wanted);
    // The controller rejects a target that keeps the replica of an unregistered broker.
    for (const std::int32_t id : without_ids(one.replicas, unfenced))
      if (context.view->find(id) == nullptr) request.leaving.insert(id);
  });
  CO_TRY(co_await reset_internal_min_isrs(context, admin, request));
  CO_TRY_ASSIGN(BalanceProgress progress, co_await step_rebalancer(context, admin, &layout, request));
  if (progress.reason == planner::to_string(planner::NoteKind::kTooFewBrokers) &&
      count_staying(layout, request) < wanted) {
    progress.state = BalanceState::kWaiting;
    progress.reason = "BrokersNotReady";
    progress.message = "Waiting for the remaining brokers to become ready";
  }
  std::string detail = progress.state == BalanceState::kStalled ? progress.message : "";
  if (const std::string summary = copy_summary(progress);
      detail.empty() && !summary.empty() && progress.bytes_per_second)
    detail = "Copied " + summary;
  report_balancing(context, {std::move(progress), true});
  co_return detail;
}

// A pool that is not asked for, has no pods, and whose volumes have what nobody else has; empty when there is
// none.
std::string needed_pool(const ClusterContext& context, const ClusterLayout& layout) {
  const auto& meta = context.cluster.meta;
  std::map<std::int32_t, std::string> pools;  // By node.
  for (const Json* claim :
       context.deps.store.claims.with_label(meta.ns, resources::kClusterLabel, meta.name)) {
    const auto node = resources::node_of_claim(meta, context.identity.node_id_base, *claim);
    if (node && context.plan.find(node->pool) == nullptr) pools[node->id] = node->pool;
  }
  for (const auto& [name, partitions] : layout.topics) {
    for (const PartitionState& one : partitions) {
      if (one.leader >= 0) continue;
      for (const std::int32_t id : one.replicas)
        if (const auto found = pools.find(id); found != pools.end()) return found->second;
    }
  }
  return {};
}

// Moves everything off them. What that waits for; none when nothing is left.
aio::Task<base::Result<std::optional<Finding>>> empty_brokers(ClusterContext& context,
                                                              std::set<std::int32_t> going,
                                                              std::size_t wanted) {
  const auto& meta = context.cluster.meta;
  const std::string endpoints = ready_endpoints(context.deps, meta.ns, meta.name);
  const std::string what = "Scale-down of " + brokers_with_ids(going);
  if (endpoints.empty())
    co_return progressing(what + " is waiting for cluster state: no broker is reachable");
  const auto admin = context.deps.admins.of(meta.key(), endpoints);
  const auto entry = context.deps.rebalancers.of(meta.key());
  const auto lock = co_await entry->lock.lock_for_cluster();
  CO_TRY_ASSIGN(const auto layout, co_await admin->describe_layout());
  const std::size_t left = count_on_brokers(layout, going);
  const bool is_any_staying = std::ranges::any_of(
      layout.brokers, [&going](const BrokerState& broker) { return !going.contains(broker.id); });
  if (left == 0 && !is_any_staying)
    co_return progressing(what + " is waiting for one of the remaining brokers to become available");
  if (left == 0) {
    // While they can still be asked.
    std::vector<std::int32_t> asked;
    for (const BrokerState& broker : layout.brokers) {
      if (going.contains(broker.id)) asked.push_back(broker.id);
    }
    CO_TRY(co_await remove_rates(*admin, std::move(asked)));
    co_return std::nullopt;
  }
  if (const std::string pool = needed_pool(context, layout); !pool.empty()) {
    std::string reason =
        "The volumes of pool " + pool +
        " contain replicas of offline partitions, but the pool is not in spec.pools. Add it back with its "
        "previous replicas. To remove it, set its replicas to 0 once it is running.";
    if (!was_found_before(context, reason)) co_return progressing(std::move(reason));
    co_return blocked("PoolNotListed", std::move(reason));
  }
  if (std::string reason = why_not_fewer(layout, wanted); !reason.empty()) {
    // Not as progress, whose event would go on to say this.
    if (!was_found_before(context, reason)) co_return waiting("ScaleDownInDoubt", std::move(reason));
    co_return blocked("ScaleDownRefused", std::move(reason));
  }
  CO_TRY_ASSIGN(const std::string detail, co_await drain_brokers(context, *admin, layout, going, wanted));
  co_return progressing(what + ": " + std::to_string(left) +
                        (left == 1 ? " partition remains" : " partitions remain") + " to be reassigned" +
                        (detail.empty() ? "" : ". " + detail));
}

// The pool is as large as it was, also when somebody else has scaled it down or deleted its StatefulSet: what
// is on its brokers would be lost.
void keep_places(const ClusterContext& context, const std::set<std::int32_t>& going,
                 resources::PoolPlan& pool) {
  if (!pool.has_brokers) return;
  pool.replicas = std::max(pool.replicas, context.live_plan(pool.pool).replicas);
  for (const Json* claim : context.claims_of(pool.pool)) {
    const auto node = resources::node_of_claim(context.cluster.meta, context.identity.node_id_base, *claim);
    if (going.contains(node->id)) pool.replicas = std::max(pool.replicas, node->ordinal - pool.first + 1);
  }
}

}  // namespace

// Brokers that are to go are emptied first; until then everything stays as if they were wanted.
StepResult reconcile_scale_down(ClusterContext& context) {
  const resources::Plan asked = context.plan;
  const std::set<std::int32_t> going = surplus(context, asked);
  if (going.empty()) co_return StepOutcome::go_on();
  StepOutcome later = StepOutcome::go_on().again_in(kScaleDownInterval);
  for (resources::PoolPlan& pool : context.plan.pools) keep_places(context, going, pool);
  if (!context.view) {
    co_return std::move(later).with(
        progressing("Scale-down is waiting for cluster state: no broker is reachable"));
  }
  CO_TRY_ASSIGN(auto waits_for,
                co_await empty_brokers(context, going, static_cast<std::size_t>(asked.brokers())));
  if (waits_for) co_return std::move(later).with(std::move(*waits_for));
  context.plan = asked;
  // They may have stopped already, and be registered still.
  if (!has_going(context)) co_return StepOutcome::go_on();
  co_return std::move(later).with(progressing("Scale-down is stopping the removed brokers"));
}

// Those whose pods are gone are forgotten, when nothing is on them: a topic that was made at the last moment
// may be.
StepResult unregister_brokers(ClusterContext& context) {
  if (!context.view) co_return StepOutcome::go_on();
  // Those come back if they are away. They may have to, for a vote, which nobody grants while others are
  // registered and gone.
  const auto going = going_brokers(context.deps, context.cluster, context.identity.node_id_base);
  std::set<std::int32_t> gone;
  StepOutcome outcome = StepOutcome::go_on();
  for (const std::int32_t id : surplus(context, context.plan)) {
    if (going.contains(id)) continue;
    outcome.look_again = kScaleDownInterval;
    const auto* broker = context.view->find(id);
    if (broker != nullptr && broker->is_fenced && context.pod_of(id) == nullptr) gone.insert(id);
  }
  if (gone.empty()) co_return outcome;
  CO_TRY_ASSIGN(auto waits_for,
                co_await empty_brokers(context, gone, static_cast<std::size_t>(context.plan.brokers())));
  if (waits_for) co_return std::move(outcome).with(std::move(*waits_for));
  const auto& meta = context.cluster.meta;
  const auto admin = context.deps.admins.of(meta.key(), ready_endpoints(context.deps, meta.ns, meta.name));
  for (const std::int32_t id : gone) {
    log.info("Scale-down of KafkaCluster {}: unregistering broker {}", meta.key(), id);
    CO_TRY(co_await admin->unregister(id));
  }
  // By its ids: another time it may be others.
  co_return std::move(outcome).with(
      {Severity::kNote, "BrokersLeft",
       "Removed " + brokers_with_ids(gone) +
           " from the cluster after reassigning all partitions. No PVC was deleted.",
       names(gone)});
}

}  // namespace penstock::reconcile
