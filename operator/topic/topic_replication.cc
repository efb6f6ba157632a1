#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/rebalance/reassignment.h"
#include "operator/resources/desired/plan.h"
#include "operator/topic/move_limits.h"
#include "operator/topic/topic_context.h"

namespace penstock::reconcile {
namespace {

bool has_uniform_factor(const std::vector<PartitionState>& layout, std::optional<std::int32_t> factor) {
  return std::ranges::all_of(layout, [&](const PartitionState& one) {
    return has_factor(one, factor.value_or(static_cast<std::int32_t>(layout.front().target().size())));
  });
}

aio::Task<base::Result<>> add_running_moves(TopicAdmin& admin, const std::string& topic, TopicState& state) {
  CO_TRY_ASSIGN(Moves moves, co_await admin.list_moves());
  for (auto& [index, move] : moves[topic]) {
    if (index < 0 || index >= std::ssize(state.layout)) continue;
    PartitionState& partition = state.layout[static_cast<std::size_t>(index)];
    partition.replicas = std::move(move.replicas);
    partition.adding = std::move(move.adding);
    partition.removing = std::move(move.removing);
    state.replication_factor = std::min(state.replication_factor, count_original_replicas(partition));
  }
  co_return base::Result<>();
}

// A balancing move that ends between the two requests looks like a surplus replica, so that is checked again.
aio::Task<base::Result<>> read_moves(TopicContext& context, TopicState& state) {
  CO_TRY(co_await add_running_moves(*context.admin, context.topic_name, state));
  if (has_uniform_factor(state.layout, context.topic.replication_factor)) co_return base::Result<>();
  CO_TRY_ASSIGN(auto again, co_await context.admin->describe(context.topic_name));
  if (!again || again->id != state.id) co_return base::fail(base::Errc::kConflict, "the topic was deleted");
  state.layout = std::move(again->layout);
  state.replication_factor = again->replication_factor;
  co_return co_await add_running_moves(*context.admin, context.topic_name, state);
}

// A broker stays registered while its pod terminates, after its StatefulSet has shrunk. A copy to it would
// make the operator start it again.
std::set<std::int32_t> leaving_brokers(const Deps& deps, const resources::KafkaCluster& cluster,
                                       std::int32_t node_id_base) {
  std::set<std::int32_t> ids = going_brokers(deps, cluster, node_id_base);
  for (const Json* pod : broker_pods(deps, cluster.meta.ns, cluster.meta.name)) {
    const auto node = resources::node_of_pod(cluster.meta, node_id_base, *pod);
    if (!node) continue;
    const auto pool = std::ranges::find(cluster.pools, node->pool, &resources::Pool::name);
    const Json& set = find_set(deps, cluster.meta, node->pool);
    if (pool == cluster.pools.end() || !set.is_object()) continue;
    if (node->ordinal >= resources::read_plan(set).first + pool->replicas) ids.insert(node->id);
  }
  return ids;
}

}  // namespace

BalanceRequest move_limits_of(const Deps& deps, const std::string& ns, const std::string& cluster_name) {
  const auto cluster =
      resources::KafkaCluster::parse_valid_fields(deps.store.clusters.find(ns, cluster_name));
  if (!cluster) return {};
  const auto identity =
      resources::read_identity(deps.store.config_maps.find(ns, resources::identity_name(*cluster)));
  return {.bytes_per_second = cluster->balancing.bytes_per_second,
          .hard_limit_name = cluster->balancing.hard_limit_name(),
          .moves_max = static_cast<std::size_t>(cluster->balancing.moves_max),
          .leaving = leaving_brokers(deps, *cluster, identity ? identity->node_id_base : 0)};
}

// The moves of a topic that is not settled; those of all topics at every pass would be too much to ask.
StepResult observe_moves(TopicContext& context) {
  if (!context.state) co_return StepOutcome::go_on();
  const auto& layout = context.state->layout;
  const auto is_in_sync = [](const PartitionState& one) { return one.isr.size() == one.replicas.size(); };
  // The broker may not know yet of a move that the previous reconcile has started.
  if (std::ranges::all_of(layout, is_in_sync) &&
      has_uniform_factor(layout, context.topic.replication_factor) &&
      !kube::value_at(*context.object, "/status/reassignment").is_object())
    co_return StepOutcome::go_on();
  const auto read = co_await read_moves(context, *context.state);
  co_return read ? StepOutcome::go_on() : refused_or_failed(context, read.error(), "RefusedByBroker", "");
}

}  // namespace penstock::reconcile
