#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/rebalance/reassignment.h"
#include "operator/topic/topic_context.h"

namespace penstock::reconcile {
namespace {

constexpr auto kReplicationInterval = base::seconds(2);

std::string plural(std::int32_t count) {
  return std::to_string(count) + (count == 1 ? " replica" : " replicas");
}

// Why the number of replicas cannot be what is asked; empty when it can.
std::string why_not_factor(const TopicContext& context, std::int32_t factor) {
  const auto is_lowered = [factor](const PartitionState& one) {
    return static_cast<std::int32_t>(one.target().size()) > factor;
  };
  const auto& state = *context.state;
  if (factor < state.min_isr && std::any_of(state.layout.begin(), state.layout.end(), is_lowered)) {
    return "spec.replicationFactor: " + plural(factor) +
           " would be fewer than the topic's min.insync.replicas of " + std::to_string(state.min_isr) +
           ". Lower spec.minInSyncReplicas first.";
  }
  return {};
}

// Whether the cluster is not asked to have as many brokers.
bool is_too_much(const TopicContext& context, std::int32_t factor) {
  const Json& cluster =
      context.deps.store.clusters.find(context.topic.cluster.ns, context.topic.cluster.name);
  const auto asked = resources::KafkaCluster::parse(cluster);
  return asked && factor > resources::Plan::of(*asked).brokers();
}

// Kafka's users know min.insync.replicas as theirs to choose: lowered behind their back, a record could be
// acknowledged that only one disk has. So it is told, and not changed.
std::optional<Finding> find_fragility(const TopicContext& context) {
  const TopicState& state = *context.state;
  if (context.is_min_isr_unknown || state.replication_factor < 2 || state.min_isr < state.replication_factor)
    return std::nullopt;
  return Finding{
      Severity::kWarning, "EveryReplicaNeeded",
      "The topic has " + plural(state.replication_factor) + " and min.insync.replicas " +
          std::to_string(state.min_isr) +
          ", so produce requests with acks=all fail whenever one replica is down, including during every "
          "rolling restart. Increase spec.replicationFactor, or set spec.minInSyncReplicas to " +
          std::to_string(state.replication_factor - 1)};
}

}  // namespace

// The moves of a topic that is not settled; those of all topics at every pass would be too much to ask.
StepResult observe_moves(TopicContext& context) {
  const auto factor = context.topic.replication_factor;
  if (!context.state || !factor) co_return StepOutcome::go_on();
  auto& layout = context.state->layout;
  const bool is_settled = std::all_of(layout.begin(), layout.end(), [&](const PartitionState& one) {
    return one.isr.size() == one.replicas.size() && has_factor(one, *factor);
  });
  if (is_settled) co_return StepOutcome::go_on();
  auto moves = co_await context.admin->list_moves();
  if (!moves) co_return refused_or_failed(context, moves.error(), "RefusedByBroker", "");
  for (auto& [index, move] : (*moves)[context.topic_name]) {
    if (index < 0 || static_cast<std::size_t>(index) >= layout.size()) continue;
    PartitionState& partition = layout[static_cast<std::size_t>(index)];
    partition.replicas = std::move(move.replicas);
    partition.adding = std::move(move.adding);
    partition.removing = std::move(move.removing);
    context.state->replication_factor =
        std::min(context.state->replication_factor,
                 static_cast<std::int32_t>(partition.replicas.size() - partition.adding.size()));
  }
  co_return StepOutcome::go_on();
}

StepResult reconcile_replication(TopicContext& context) {
  const auto factor = context.topic.replication_factor;
  const auto& partitions = context.state->layout;
  const auto remaining = std::count_if(partitions.begin(), partitions.end(), [&](const PartitionState& one) {
    return one.is_moving() || !has_factor(one, factor.value_or(0));
  });
  StepOutcome later = StepOutcome::stop().again_in(kTopicDriftInterval);
  if (!factor || remaining == 0) {
    auto fragility = find_fragility(context);
    co_return fragility ? std::move(later).with(std::move(*fragility)) : later;
  }
  if (!context.is_min_isr_unknown) {
    if (std::string reason = why_not_factor(context, *factor); !reason.empty())
      co_return std::move(later).with(blocked("InvalidSpec", std::move(reason)));
  }
  const std::size_t total = partitions.size();
  const std::string progress = std::to_string(total - static_cast<std::size_t>(remaining)) + " of " +
                               std::to_string(total) + " partitions have " + plural(*factor);
  context.reassignment = {total, static_cast<std::size_t>(remaining), progress};
  StepOutcome soon =
      StepOutcome::stop().again_in(kReplicationInterval).with(waiting("Reassigning", progress));
  if (context.is_min_isr_unknown) co_return soon;
  const auto layout = co_await context.admin->describe_layout();
  if (!layout) co_return refused_or_failed(context, layout.error(), "RefusedByBroker", "");
  auto hosts = staying_hosts(context.deps, context.topic.cluster.ns, context.topic.cluster.name, *layout);
  if (static_cast<std::size_t>(*factor) > hosts.size()) {
    context.reassignment.reset();
    std::string message = "spec.replicationFactor: " + plural(*factor) +
                          " require as many brokers, but the number of available brokers is " +
                          std::to_string(hosts.size()) +
                          ". Add brokers to the KafkaCluster, or lower the replication factor.";
    // Brokers that only do not serve at the moment come back.
    const Severity severity = is_too_much(context, *factor) ? Severity::kBlocked : Severity::kWaiting;
    co_return std::move(later).with({severity, "NotEnoughBrokers", std::move(message)});
  }
  auto moves = plan_factor(*layout, std::move(hosts), context.topic_name, *factor);
  const auto begun = co_await move_throttled(*context.admin, *layout, {context.topic_name}, std::move(moves));
  if (!begun)
    co_return refused_or_failed(context, begun.error(), "RefusedByBroker", "spec.replicationFactor: ");
  co_return soon;
}

}  // namespace penstock::reconcile
