#include "cli/rebalance/standalone.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "cli/framework/words.h"
#include "kafka/client/asking.h"
#include "kafka/client/cluster.h"
#include "operator/rebalance/throttle.h"

namespace penstock::cli {

using aio::Task;
using base::Result;

namespace {

// A broker can list a cancelled reassignment for a moment longer.
constexpr int kCancelChecksMax = 10;
constexpr base::Duration kCancelCheckInterval = base::milliseconds(200);

diagnosis::BalancingStatus to_balancing_status(const reconcile::BalanceProgress& progress) {
  diagnosis::BalancingStatus status{.state = std::string(reconcile::to_string(progress.state)),
                                    .reason = progress.reason,
                                    .message = progress.message,
                                    .running_moves = progress.running_moves,
                                    .remaining_moves = progress.remaining_moves,
                                    .remaining_bytes = progress.remaining_bytes,
                                    .remaining_seconds = progress.remaining_seconds};
  for (const planner::Note& note : progress.notes) status.notes.push_back(note.message);
  return status;
}

std::string finished_rebalance_text(const std::set<std::int32_t>& drained) {
  if (drained.empty()) return "The rebalance has finished, and no throttle remains.";
  return fmt::format(
      "The rebalance has finished, and no throttle remains. No replicas are left on {} {}. New topics can "
      "still be placed on a drained broker until you stop it.",
      drained.size() == 1 ? "broker" : "brokers", fmt::join(drained, ", "));
}

// Metadata silently omits the topics that a user may not describe, but DescribeLogDirs lists them.
Task<Result<>> check_topics_are_visible(kafka::AdminClient& client, std::int32_t broker,
                                        const planner::Snapshot& snapshot) {
  CO_TRY_ASSIGN(const auto dirs, co_await view::describe_log_dirs(client, broker, std::nullopt));
  std::set<std::string_view> hidden;
  for (const view::LogDir& dir : dirs) {
    for (const view::ReplicaSize& one : dir.replicas) hidden.insert(one.where.topic);
  }
  for (const planner::Topic& topic : snapshot.topics) hidden.erase(topic.name);
  if (hidden.empty()) co_return Result<>();
  co_return base::fail(
      base::Errc::kPermissionDenied,
      fmt::format("cannot drain broker {}: it has replicas of {} that this user cannot describe. Grant "
                  "Describe on all topics, or try again if a topic was just created or deleted",
                  broker, counted(std::ssize(hidden), "topic")));
}

}  // namespace

Task<Result<std::int64_t>> StandaloneRebalance::remove_throttle_if_idle() {
  CO_TRY_ASSIGN(const reconcile::ClusterLayout layout, co_await admin_.describe_layout());
  if (const std::size_t running = reconcile::count_moves(layout); running > 0)
    co_return static_cast<std::int64_t>(running);
  std::vector<std::int32_t> brokers;
  for (const reconcile::BrokerState& broker : layout.brokers) brokers.push_back(broker.id);
  CO_TRY_ASSIGN(const bool is_removed, co_await reconcile::remove_throttles(admin_, std::move(brokers)));
  co_return is_removed ? 0 : 1;
}

Task<Result<RebalanceStep>> StandaloneRebalance::step() {
  CO_TRY_ASSIGN(const reconcile::BalanceProgress progress,
                co_await rebalancer_.step(admin_, settings_.request, reactor_.wall_ms()));
  RebalanceStep result{.status = to_balancing_status(progress), .pause = rebalancer_.interval()};
  for (const reconcile::CancelledMove& move : progress.cancelled) {
    result.notices.push_back(fmt::format("Cancelled the reassignment of {}-{}, because {}.",
                                         move.partition.first, move.partition.second, move.why));
  }
  if (progress.state != reconcile::BalanceState::kBalanced) co_return result;
  CO_TRY_ASSIGN(const std::int64_t running, co_await remove_throttle_if_idle());
  if (running > 0)
    result.status = {.state = "Rebalancing", .running_moves = running, .remaining_moves = running};
  co_return result;
}

Task<std::string> StandaloneRebalance::describe_leftovers() {
  const Result<std::int64_t> running = co_await remove_throttle_if_idle();
  if (running && *running == 0)
    co_return "No reassignment is running, and no throttle remains. Repeat the command to continue.";
  const std::string state =
      running ? fmt::format("Still running in the cluster, under the throttle: {}.",
                            counted(*running, "reassignment"))
              : fmt::format("Reassignments and their throttle may remain: {}.", running.error().what());
  co_return state +
      "\nRepeat the command to resume and to remove the throttle, or add --cancel to cancel the "
      "reassignments.";
}

Task<RebalanceOutcome> StandaloneRebalance::run() {
  const RebalanceStepper stepper = [this] { return step(); };
  RebalanceOutcome outcome = co_await watch_rebalance(reactor_, settings_.limits, stepper);
  if (outcome.kind == RebalanceOutcome::kFinished) {
    outcome.message = finished_rebalance_text(settings_.request.leaving);
  } else {
    if (outcome.latest.is_blocked())
      outcome.message += "\n" + diagnosis::balancing_state_text(outcome.latest);
    outcome.message += "\n" + co_await describe_leftovers();
  }
  co_return outcome;
}

Task<Result<RebalanceOutcome>> StandaloneRebalance::clean_up() {
  CO_TRY_ASSIGN(const std::int64_t running, co_await remove_throttle_if_idle());
  if (running > 0) {
    co_return RebalanceOutcome{RebalanceOutcome::kUnfinished,
                               "Another client has just started a reassignment. Repeat the command."};
  }
  co_return RebalanceOutcome{.message = "Nothing is left to do, and no throttle remains."};
}

Task<Result<RebalanceOutcome>> StandaloneRebalance::cancel() {
  CO_TRY_ASSIGN(const std::int64_t cancelled, co_await rebalancer_.cancel(admin_));
  const std::string text = fmt::format("Cancelled {}.", counted(cancelled, "reassignment"));
  for (int checks = 1;; ++checks) {
    CO_TRY_ASSIGN(const std::int64_t running, co_await remove_throttle_if_idle());
    if (running == 0) co_return RebalanceOutcome{.message = text + " No throttle remains."};
    if (checks == kCancelChecksMax) {
      co_return RebalanceOutcome{
          RebalanceOutcome::kUnfinished,
          fmt::format("{} Still running, and left alone: {}.\nList them with 'kafka-reassign-partitions.sh "
                      "--list'. When they have ended, repeat this command to remove Penstock's throttle.",
                      text, counted(running, "reassignment"))};
    }
    CO_TRY(co_await aio::sleep_for(reactor_, kCancelCheckInterval));
  }
}

bool is_drain_incomplete(const reconcile::BalancePreview& preview, const reconcile::BalanceRequest& request) {
  return std::ranges::any_of(preview.plan.brokers, [&](const planner::BrokerLoad& load) {
    return load.replicas_after > 0 && request.leaving.contains(load.id);
  });
}

Task<std::string> describe_brokers_left_throttled(kafka::AdminClient& client, base::Duration timeout) {
  const view::ClusterQuery query{.topics = std::vector<std::string>(), .patience = timeout};
  const auto cluster = co_await view::read_cluster(client, query);
  if (!cluster) co_return std::string();
  std::vector<std::int32_t> down;
  for (const view::Broker& broker : cluster->brokers) {
    if (broker.is_fenced) down.push_back(broker.id);
  }
  if (down.empty()) co_return std::string();
  const bool is_one = down.size() == 1;
  co_return fmt::format(
      "\nThe throttle was not checked on {} {}, which {} down. To remove it there, run {} when {} back and "
      "no other rebalance is running.",
      is_one ? "broker" : "brokers", fmt::join(down, ", "), is_one ? "is" : "are",
      command_line("rebalance --cancel"), is_one ? "it is" : "they are");
}

Task<Result<>> check_drained_brokers(kafka::AdminClient& client, const reconcile::BalancePreview& preview,
                                     const reconcile::BalanceRequest& request, base::Duration timeout) {
  if (request.leaving.empty()) co_return Result<>();
  const view::ClusterQuery query{.topics = std::vector<std::string>(), .patience = timeout};
  CO_TRY_ASSIGN(const view::Cluster cluster, co_await view::read_cluster(client, query));
  for (const std::int32_t id : request.leaving) {
    const view::Broker* broker = cluster.broker(id);
    const auto load = std::ranges::find(preview.plan.brokers, id, &planner::BrokerLoad::id);
    if (broker == nullptr && (load == preview.plan.brokers.end() || load->replicas_before == 0)) {
      co_return base::fail(
          base::Errc::kNotFound,
          fmt::format("cannot drain broker {}: it does not exist. See {}", id, command_line("brokers list")));
    }
    if (broker == nullptr || broker->is_fenced) continue;
    CO_TRY(co_await check_topics_are_visible(client, id, preview.snapshot));
  }
  co_return Result<>();
}

}  // namespace penstock::cli
