// Decides whether the rebalancing engine runs in this reconcile, and for which goals.
#include "operator/cluster/balancing.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/config_text.h"
#include "operator/controller/logger.h"
#include "operator/rebalance/factor_queue.h"
#include "operator/rebalance/rebalancers.h"

namespace penstock::reconcile {
namespace {

// A balanced cluster in mode Continuous is examined after this many of the engine's intervals.
constexpr int kBalancedIntervals = 60;
constexpr auto kBalancingWaitInterval = base::seconds(5);

std::int64_t interval_ms_of(const Rebalancer& engine) { return engine.interval() / base::milliseconds(1); }

bool was_stepped_within(const ClusterContext& context, const Rebalancers::Entry& entry,
                        std::int64_t period_ms) {
  const std::int64_t age_ms = context.wall_ms - entry.stepped_at_ms;
  return entry.progress.latest() && entry.generation == context.cluster.meta.generation && age_ms >= 0 &&
         age_ms < period_ms;
}

std::optional<BalanceHold> find_cluster_hold(const ClusterContext& context) {
  if (context.rollout) return BalanceHold{"RollingRestart", "Waiting for the rolling restart to finish"};
  if (!going_brokers(context.deps, context.cluster, context.identity.node_id_base).empty())
    return BalanceHold{"ScaleDown", "Waiting for the scale-down; see the Ready condition"};
  if (!context.view || context.lacks_controller())
    return BalanceHold{"BrokersNotReady", "Waiting for the brokers and the active controller"};
  for (const std::int32_t id : requested_brokers(context)) {
    const Json* pod = context.pod_of(id);
    const std::string broker = "broker " + std::to_string(id);
    if (pod == nullptr || !is_pod_ready(*pod))
      return BalanceHold{"BrokersNotReady", "Waiting for " + broker + " to become ready"};
    if (!context.view->is_serving(id))
      return BalanceHold{"BrokerFenced", "Waiting for " + broker + " to be unfenced"};
    if (context.view->find(id)->is_resting)
      return BalanceHold{"NodeCordoned", "Waiting because the Kubernetes node of " + broker + " is cordoned"};
  }
  if (context.view->under_replicated + context.view->offline > 0)
    return BalanceHold{"UnderReplicated", "Waiting for under-replicated partitions to catch up"};
  return std::nullopt;
}

BalanceProgress waiting_progress(const ClusterContext& context, BalanceHold hold) {
  const Json& before = kube::object_at(*context.object, "/status/balancing");
  return {.state = BalanceState::kWaiting,
          .reason = std::move(hold.reason),
          .message = std::move(hold.message),
          .running_moves = kube::number_at(before, "/runningMoves", 0),
          .remaining_moves = kube::number_at(before, "/remainingMoves", 0),
          .remaining_bytes = kube::number_at(before, "/remainingBytes", 0)};
}

// Returns whether the PVCs were created for this resource. Otherwise they were kept or restored.
bool has_new_volumes(const ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const std::string created = kube::text_at(*context.object, "/metadata/creationTimestamp");
  const auto claims = context.deps.store.claims.with_label(meta.ns, resources::kClusterLabel, meta.name);
  return !created.empty() && std::ranges::all_of(claims, [&created](const Json* claim) {
    return kube::text_at(*claim, "/metadata/creationTimestamp") >= created;
  });
}

// A topic that is created while a broker of a new cluster is starting gives that broker no replica, or no
// preferred leadership.
bool has_unused_broker(const ClusterContext& context, const ClusterLayout& layout) {
  const auto brokers = requested_brokers(context);
  const auto used = brokers_with_user_topics(layout);
  if (!used.empty() && !std::ranges::includes(used, brokers)) return true;
  if (!has_new_volumes(context)) return false;
  for (const auto& [name, partitions] : layout.topics) {
    if (is_internal_topic(name) || partitions.size() < brokers.size()) continue;
    std::set<std::int32_t> leaders;
    for (const PartitionState& one : partitions) {
      if (!one.replicas.empty()) leaders.insert(one.replicas.front());
    }
    if (!std::ranges::includes(leaders, brokers)) return true;
  }
  return false;
}

// The status has no record in a new cluster, and after a restore or a delete-and-apply. That alone is no
// scale event, so the placement stays unless a broker is unused or reassignments are running. The next
// reconcile starts the moves, after the status has recorded that they are pending.
aio::Task<base::Result<BalancingOutcome>> adopt_placement(ClusterContext& context, TopicAdmin& admin) {
  if (auto hold = find_cluster_hold(context))
    co_return BalancingOutcome{waiting_progress(context, std::move(*hold))};
  CO_TRY_ASSIGN(const ClusterLayout layout, co_await admin.describe_layout());
  if (!has_unused_broker(context, layout) && count_moves(layout) == 0) co_return BalancingOutcome{};
  co_return BalancingOutcome{waiting_progress(context, {"Planning", "Planning the reassignments"}), true};
}

bool has_factor_moves(const ClusterContext& context, FactorQueue& changes) {
  changes.expire(context.deps.rebalancers.now_ms(context.wall_ms));
  return std::ranges::any_of(changes.entries(), [](const auto& entry) {
    const auto& progress = entry.second.report.latest();
    return progress && progress->running_moves > 0;
  });
}

aio::Task<base::Result<BalancingOutcome>> balance_cluster(ClusterContext& context,
                                                          Rebalancers::Entry& entry) {
  using resources::BalancingMode;
  const auto& meta = context.cluster.meta;
  const BalancingMode mode = context.cluster.balancing.mode;
  const Json& before = kube::object_at(*context.object, "/status/balancing");
  const bool is_pending = is_balancing_pending(context);
  const bool is_recent =
      kube::text_at(before, "/state") == "Balanced" &&
      was_stepped_within(context, entry, kBalancedIntervals * interval_ms_of(entry.engine));
  const bool repairs_racks = mode == BalancingMode::kOnScale && !is_pending && !is_recent &&
                             before.contains("brokers") && context.fault_tolerance &&
                             context.fault_tolerance->misplaced_partitions > 0;
  const bool has_goals = is_pending || repairs_racks || (mode == BalancingMode::kContinuous && !is_recent);
  const bool lacks_record = !has_goals && mode == BalancingMode::kOnScale && !before.contains("brokers");
  if (!has_goals && !lacks_record && !has_factor_moves(context, entry.engine.factor_changes()) &&
      kube::number_at(before, "/runningMoves", 0) == 0)
    co_return BalancingOutcome{.is_idle = true};
  const std::string endpoints = ready_endpoints(context.deps, meta.ns, meta.name);
  if (endpoints.empty()) {
    co_return BalancingOutcome{
        waiting_progress(context, {"BrokersNotReady", "Waiting for a broker to become ready"}), is_pending};
  }
  const auto admin = context.deps.admins.of(meta.key(), endpoints);
  if (lacks_record) co_return co_await adopt_placement(context, *admin);
  BalanceRequest request = balance_request_of(context);
  request.brokers = requested_brokers(context);
  request.hold = find_cluster_hold(context);
  // Only a change of the brokers justifies evening out the counts while the traffic is unknown.
  request.goals.momentum.is_scaling =
      before.contains("brokers") && before["brokers"] != Json(request.brokers);
  if (repairs_racks) request.goals = planner::Options::racks_only();
  if (!has_goals) {
    // The moves of a previous mode, and of replication factor changes, are supervised until they finish.
    request.goals = planner::Options::required_only();
    request.elects_leaders = false;
  }
  CO_TRY_ASSIGN(BalanceProgress progress, co_await step_rebalancer(context, *admin, nullptr, request));
  if (!has_goals && progress.own_moves == 0 && progress.cancelled.empty() &&
      progress.reason != kFactorChangeReason)
    progress = {};
  const bool is_done = progress.state == BalanceState::kBalanced;
  co_return BalancingOutcome{std::move(progress), is_pending && !is_done, !has_goals};
}

}  // namespace

BalanceRequest balance_request_of(const ClusterContext& context) {
  using resources::BalancingMode;
  const resources::Balancing& spec = context.cluster.balancing;
  const BalancingMode mode = context.cluster.balancing.mode;
  const auto automatic = context.cluster.config.find("auto.leader.rebalance.enable");
  return {.goals = mode == BalancingMode::kOff       ? planner::Options::required_only()
                   : mode == BalancingMode::kOnScale ? planner::Options::on_scale()
                                                     : planner::Options::continuous(),
          .bytes_per_second = spec.bytes_per_second,
          .hard_limit_name = spec.hard_limit_name(),
          .moves_max = static_cast<std::size_t>(spec.moves_max),
          .excluded_topics = spec.excluded_topics,
          .elects_leaders = automatic == context.cluster.config.end() ||
                            !base::is_same_config_value(automatic->second, "false"),
          .waits_for_lasting_gain = true};
}

aio::Task<base::Result<BalanceProgress>> step_rebalancer(ClusterContext& context, TopicAdmin& admin,
                                                         const ClusterLayout* layout,
                                                         const BalanceRequest& request) {
  constexpr std::int64_t kShortestIntervalMs = 2'000;
  const auto entry = context.deps.rebalancers.of(context.cluster.meta.key());
  if (was_stepped_within(context, *entry, interval_ms_of(entry->engine) - kShortestIntervalMs) &&
      entry->progress.latest()->state != BalanceState::kBalanced)
    co_return *entry->progress.latest();
  // A caller that has read the layout holds the lock already.
  std::optional<MoveLock::Guard> lock;
  if (layout == nullptr) lock = co_await entry->lock.lock_for_cluster();
  const std::int64_t now_ms = context.deps.rebalancers.now_ms(context.wall_ms);
  auto step = layout != nullptr ? entry->engine.step(admin, *layout, request, now_ms)
                                : entry->engine.step(admin, request, now_ms);
  auto progress = co_await std::move(step);
  if (!progress || progress->own_moves + progress->started_moves > 0) entry->may_have_marks = true;
  if (!progress) co_return progress;
  if (entry->generation != context.cluster.meta.generation) entry->progress = {};
  entry->stepped_at_ms = context.wall_ms;
  entry->generation = context.cluster.meta.generation;
  co_return entry->progress.damp(std::move(*progress), now_ms);
}

StepResult reconcile_balancing(ClusterContext& context) {
  if (context.balancing) co_return StepOutcome::go_on();  // A scale-down has run the engine.
  const auto entry = context.deps.rebalancers.of(context.cluster.meta.key());
  auto outcome = co_await balance_cluster(context, *entry);
  if (!outcome) {
    const base::Error& error = outcome.error();
    log.warn("Failed to balance the partitions of KafkaCluster {}: {}", context.cluster.meta.key(),
             error.what());
    // The text of a timeout varies, and must not rewrite the status each time.
    std::string message =
        "Failed to balance partitions, and will retry: " +
        (is_silence(error) ? std::string("a broker did not respond") : std::string(error.what()));
    outcome = BalancingOutcome{waiting_progress(context, {"RequestFailed", std::move(message)}),
                               is_balancing_pending(context)};
  }
  const BalanceState state = outcome->progress.state;
  report_balancing(context, std::move(*outcome));
  if (state == BalanceState::kBalanced && !entry->engine.factor_changes().find_obstructed())
    co_return StepOutcome::go_on();
  const base::Duration interval = entry->engine.interval();
  co_return StepOutcome::go_on().again_in(
      state == BalanceState::kRebalancing ? interval : interval + kBalancingWaitInterval);
}

}  // namespace penstock::reconcile
