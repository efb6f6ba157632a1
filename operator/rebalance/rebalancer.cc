#include "operator/rebalance/rebalancer.h"

#include <algorithm>

#include "base/aio/sleep.h"
#include "kafka/client/traffic.h"
#include "operator/rebalance/decision.h"
#include "operator/rebalance/factor_change.h"
#include "operator/rebalance/logger.h"
#include "operator/rebalance/snapshot.h"
#include "operator/rebalance/throttle.h"
#include "operator/rebalance/traffic_watch.h"

namespace penstock::reconcile {
namespace {

using base::Result;

// Between readings the figures stand still, so that a caller that publishes them does not write constantly.
constexpr std::int64_t kAllSizesMaxAgeMs = 60'000;
constexpr std::int64_t kLagsMaxAgeMs = 2'000;
// A broker deletes a replica's files file.delete.delay.ms after its move, which is 60 s by default.
constexpr std::int64_t kFreeingSpaceMs = 120'000;
constexpr std::int64_t kTrafficMaxAgeMs = 60'000;
constexpr std::int64_t kUnknownTrafficMaxAgeMs = 10'000;
constexpr std::size_t kPartitionsPerSecondOfPause = 25'000;

std::size_t count_partitions(const ClusterLayout& layout) {
  std::size_t count = 0;
  for (const auto& [topic, partitions] : layout.topics) count += partitions.size();
  return count;
}

std::set<PartitionKey> moving_partitions(const ClusterLayout& layout) {
  std::set<PartitionKey> keys;
  for_each_partition(layout,
                     [&keys](const std::string& topic, std::int32_t index, const PartitionState& one) {
                       if (one.is_moving()) keys.emplace(topic, index);
                     });
  return keys;
}

std::set<std::string> topics_in(const RebalanceDecision& decision) {
  std::set<std::string> topics;
  for (const CancelledMove& move : decision.progress.cancelled) topics.insert(move.partition.first);
  for (const PartitionKey& key : decision.own) topics.insert(key.first);
  for (const PartitionMove& move : decision.starts) topics.insert(move.topic);
  return topics;
}

bool depends_on_traffic(const BalanceRequest& request) {
  const planner::Options& goals = request.goals;
  return !request.ignores_traffic && (goals.balance_counts || goals.balance_bytes || goals.balance_traffic);
}

// The planner assumes that the preferred replicas lead, which only elections make true.
planner::Options effective_goals(const BalanceRequest& request) {
  planner::Options goals = request.goals;
  goals.balance_traffic = goals.balance_traffic && request.elects_leaders;
  return goals;
}

// Keeps the sizes of a cluster, and reads them again when they are old or the cluster has changed.
class SizeCache {
 public:
  aio::Task<Result<>> update(TopicAdmin& admin, const ClusterLayout& layout, std::int64_t now_ms) {
    for_each_partition(layout, [&](const std::string&, std::int32_t, const PartitionState& one) {
      note_sources(one.removing, now_ms);
    });
    std::erase_if(source_at_ms_,
                  [now_ms](const auto& entry) { return std::abs(now_ms - entry.second) >= kFreeingSpaceMs; });
    const std::map<std::int32_t, BrokerDisk> before = sizes_.disks;
    CO_TRY(co_await read_if_due(admin, layout, now_ms));
    for (auto& [id, disk] : sizes_.disks) {
      disk.is_freeing_space = source_at_ms_.contains(id);
      // Files that await deletion would count as other files, and make the volume look smaller.
      if (const auto known = before.find(id); disk.is_freeing_space && known != before.end())
        disk.other_bytes = std::min(disk.other_bytes, known->second.other_bytes);
    }
    co_return Result<>();
  }
  // Records that replicas are leaving these brokers.
  void note_sources(const std::vector<std::int32_t>& brokers, std::int64_t now_ms) {
    for (const std::int32_t id : brokers) source_at_ms_[id] = now_ms;
  }
  // Makes the next update read the sizes of this topic.
  void invalidate(const std::string& topic) { stale_topic_ = topic; }
  const ClusterSizes& sizes() const { return sizes_; }
  std::size_t partitions() const { return partitions_; }

 private:
  aio::Task<Result<>> read_if_due(TopicAdmin& admin, const ClusterLayout& layout, std::int64_t now_ms) {
    auto brokers = broker_ids_of(layout);
    std::ranges::sort(brokers);
    const std::size_t partitions = count_partitions(layout);
    auto moving = moving_partitions(layout);
    if (brokers != brokers_ || partitions != partitions_ ||
        std::abs(now_ms - read_at_ms_) >= kAllSizesMaxAgeMs) {
      CO_TRY_ASSIGN(sizes_, co_await read_sizes(admin, layout));
      brokers_ = std::move(brokers);
      partitions_ = partitions;
      read_at_ms_ = now_ms;
    } else if (!stale_topic_.empty() || moving != moving_ ||
               std::abs(now_ms - sizes_.moving_read_at_ms) >= kLagsMaxAgeMs) {
      CO_TRY(co_await refresh_sizes(admin, layout, sizes_, stale_topic_));
    } else {
      co_return Result<>();
    }
    stale_topic_.clear();
    moving_ = std::move(moving);
    sizes_.moving_read_at_ms = now_ms;
    co_return Result<>();
  }

  ClusterSizes sizes_;
  std::map<std::int32_t, std::int64_t> source_at_ms_;
  std::vector<std::int32_t> brokers_;
  std::size_t partitions_ = 0;
  std::set<PartitionKey> moving_;
  std::string stale_topic_;
  std::int64_t read_at_ms_ = 0;
};

}  // namespace

class Rebalancer::Engine {
 public:
  explicit Engine(aio::Reactor* reactor) : reactor_(reactor) {}

  aio::Task<Result<BalancePreview>> preview(TopicAdmin& admin, const BalanceRequest& request,
                                            std::int64_t now_ms) {
    CO_TRY_ASSIGN(const ClusterLayout layout, co_await admin.describe_layout());
    CO_TRY(co_await cache_.update(admin, layout, now_ms));
    BalancePreview preview{make_snapshot(layout, cache_.sizes(), request, memory_.cooling_down(now_ms)), {}};
    if (depends_on_traffic(request)) add_traffic(co_await read_traffic(admin, layout), preview.snapshot);
    preview.plan = co_await plan_off_reactor(
        reactor_, [&] { return planner::plan(preview.snapshot, effective_goals(request)); });
    preview.seconds = throttled_seconds(preview.plan, request.bytes_per_second);
    co_return preview;
  }

  aio::Task<Result<BalanceProgress>> step(TopicAdmin& admin, const ClusterLayout& layout,
                                          const BalanceRequest& request, std::int64_t now_ms) {
    CO_TRY(co_await cache_.update(admin, layout, now_ms));
    CO_TRY_ASSIGN(const auto proven, co_await find_own_moves(admin, layout));
    if (depends_on_traffic(request)) co_await update_traffic(admin, layout, now_ms);
    planner::Options goals = effective_goals(request);
    // Byte balancing that has started continues down to its lower threshold.
    if (is_balancing_bytes_) goals.bytes_start_percent = goals.bytes_stop_percent;
    const auto cooling_down = memory_.cooling_down(now_ms);
    const planner::Plan plan = co_await plan_off_reactor(reactor_, [&] {
      planner::Snapshot snapshot = make_snapshot(layout, cache_.sizes(), request, cooling_down);
      if (!depends_on_traffic(request)) return planner::plan(snapshot, goals);
      return traffic_.plan(std::move(snapshot), goals, request.waits_for_lasting_gain, now_ms);
    });
    is_balancing_bytes_ = std::ranges::any_of(
        plan.moves, [](const planner::Move& move) { return move.goal == planner::Goal::kByteBalance; });
    RebalanceDecision decision =
        decide_rebalance({layout, cache_.sizes(), plan, proven, now_ms}, request, memory_);
    for (const PartitionMove& move : decision.starts) {
      const PartitionState& partition = *find_partition(layout, move.topic, move.partition);
      cache_.note_sources(without_ids(partition.replicas, move.replicas), now_ms);
    }
    auto marked = topics_in(decision);
    CO_TRY(co_await act(admin, layout, decision, marked_topics_));
    marked_topics_ = std::move(marked);
    planned_moves_ = decision.progress.remaining_moves - decision.progress.running_moves;
    remaining_bytes_ = decision.progress.remaining_bytes;
    co_return std::move(decision.progress);
  }

  aio::Task<Result<BalanceProgress>> change_factor(TopicAdmin& admin, const ClusterLayout& layout,
                                                   BalanceRequest limits, const FactorChange& change,
                                                   std::int64_t now_ms) {
    FactorQueue& queue = memory_.factor_changes;
    if (auto outdated = find_outdated_moves(layout, change); !outdated.empty()) {
      queue.remove(change.topic);
      PartitionLists cancelled = {{change.topic, std::move(outdated)}};
      CO_TRY(co_await admin.cancel_moves(std::move(cancelled)));
      co_return BalanceProgress{.state = BalanceState::kRebalancing};
    }
    // The first total of a change must be current, even if the change replaces another one.
    const auto known = queue.entries().find(change.topic);
    if (known == queue.entries().end() || known->second.factor != change.factor)
      cache_.invalidate(change.topic);
    CO_TRY(co_await cache_.update(admin, layout, now_ms));
    CO_TRY_ASSIGN(const auto proven, co_await find_own_moves(admin, layout));
    const ClusterSizes& sizes = cache_.sizes();
    queue.renew(change, now_ms);
    queue.expire(now_ms);
    FactorBacklog backlog;
    if (!change.is_paused) backlog.add(layout, sizes, change.topic, change.factor);
    SlotGrant grant;
    if (backlog.copies > 0)
      grant = queue.grant(change.topic, layout, sizes, proven, memory_.watch, limits.moves_max, now_ms);
    const bool may_start = grant.slots > 0 || backlog.moves > backlog.copies;
    planner::Plan plan;
    if (change.factor && may_start) {
      limits.replication_factors = {{change.topic, *change.factor}};
      plan = co_await plan_off_reactor(reactor_, [&] {
        return planner::plan(make_snapshot(layout, sizes, limits), planner::Options::required_only());
      });
    }
    RebalanceDecision decision =
        decide_factor_change({layout, sizes, plan, proven, now_ms}, limits, change, grant, memory_.watch);
    std::set<std::string> marked = {change.topic};
    const Result<> acted = co_await act(admin, layout, decision, std::move(marked));
    FactorQueue::Entry& entry = queue.renew(change, now_ms);
    entry.is_blocked = !acted || change.is_paused || (may_start && decision.progress.started_moves == 0);
    if (!acted) co_return base::fail(acted.error());
    queue.note_starts(entry, decision.progress.started_moves, now_ms);
    entry.escalate_obstacle(decision.progress, now_ms);
    co_return entry.report.damp(std::move(decision.progress), now_ms);
  }

  FactorQueue& factor_changes() { return memory_.factor_changes; }

  // Describes a hold with the figures of the latest plan.
  BalanceProgress waiting_for(const BalanceHold& hold) {
    memory_.watch = {};
    return {.state = BalanceState::kWaiting,
            .reason = hold.reason,
            .message = hold.message,
            .remaining_moves = planned_moves_,
            .remaining_bytes = planned_moves_ > 0 ? remaining_bytes_ : 0};
  }

  aio::Task<Result<std::int64_t>> cancel(TopicAdmin& admin) {
    CO_TRY_ASSIGN(const ClusterLayout layout, co_await admin.describe_layout());
    CO_TRY_ASSIGN(auto own, co_await find_own_moves(admin, layout));
    for (const auto& [key, move] : memory_.watch.moves()) {
      const PartitionState* partition = find_partition(layout, key.first, key.second);
      if (move.was_started_here && partition != nullptr && partition->adding == move.adding) own.insert(key);
    }
    PartitionLists cancelled;
    std::int64_t count = 0;
    for (const auto& [topic, index] : own) {
      if (is_changing_factor(*find_partition(layout, topic, index))) continue;
      cancelled[topic].push_back(index);
      ++count;
    }
    if (count > 0) CO_TRY(co_await admin.cancel_moves(std::move(cancelled)));
    co_return count;
  }

  std::size_t partitions() const { return cache_.partitions(); }

 private:
  aio::Task<TrafficReading> read_traffic(TopicAdmin& admin, const ClusterLayout& layout) {
    view::ClusterTraffic reports = co_await admin.describe_traffic(broker_ids_of(layout));
    if (reactor_ == nullptr) co_return to_traffic_reading(std::move(reports));
    co_return co_await aio::run_blocking(*reactor_,
                                         [&reports] { return to_traffic_reading(std::move(reports)); });
  }

  aio::Task<> update_traffic(TopicAdmin& admin, const ClusterLayout& layout, std::int64_t now_ms) {
    auto brokers = broker_ids_of(layout);
    std::ranges::sort(brokers);
    if (brokers == traffic_brokers_ && std::abs(now_ms - traffic_read_at_ms_) < traffic_max_age_ms_)
      co_return;
    TrafficReading reading = co_await read_traffic(admin, layout);
    traffic_max_age_ms_ =
        reading.state == planner::TrafficState::kUnknown ? kUnknownTrafficMaxAgeMs : kTrafficMaxAgeMs;
    traffic_brokers_ = std::move(brokers);
    traffic_read_at_ms_ = now_ms;
    traffic_.record(std::move(reading), now_ms);
  }

  // The throttled replicas of finished moves are removed from the topics in `marked`.
  static aio::Task<Result<>> act(TopicAdmin& admin, const ClusterLayout& layout, RebalanceDecision& decision,
                                 std::set<std::string> marked) {
    PartitionLists cancelled;
    for (const auto& [key, why] : decision.progress.cancelled) {
      rebalance_log.warn("Cancelling the reassignment of {}-{} because {}", key.first, key.second, why);
      cancelled[key.first].push_back(key.second);
    }
    if (!cancelled.empty()) CO_TRY(co_await admin.cancel_moves(std::move(cancelled)));
    ThrottledMoves throttled{decision.rates, std::move(decision.starts), std::move(decision.own),
                             std::move(marked)};
    CO_TRY(co_await move_throttled(admin, layout, std::move(throttled)));
    PartitionLists elected;
    for (const auto& [topic, index] : decision.elections) elected[topic].push_back(index);
    if (!elected.empty()) CO_TRY(co_await admin.elect_preferred_leaders(std::move(elected)));
    co_return Result<>();
  }

  aio::Reactor* const reactor_;
  SizeCache cache_;
  RebalanceMemory memory_;
  TrafficWatch traffic_;
  std::vector<std::int32_t> traffic_brokers_;
  std::int64_t traffic_read_at_ms_ = 0;
  std::int64_t traffic_max_age_ms_ = 0;
  std::set<std::string> marked_topics_;  // They may list the replicas of moves that have finished since.
  bool is_balancing_bytes_ = false;
  std::int64_t planned_moves_ = 0;
  std::int64_t remaining_bytes_ = 0;
};

Rebalancer::Rebalancer(aio::Reactor* reactor) : engine_(std::make_unique<Engine>(reactor)) {}
Rebalancer::~Rebalancer() = default;

aio::Task<Result<BalancePreview>> Rebalancer::preview(TopicAdmin& admin, const BalanceRequest& request,
                                                      std::int64_t now_ms) {
  return engine_->preview(admin, request, now_ms);
}

aio::Task<Result<BalanceProgress>> Rebalancer::step(TopicAdmin& admin, const BalanceRequest& request,
                                                    std::int64_t now_ms) {
  // A hold can last for days. Without running moves there is nothing to observe or to plan meanwhile.
  if (request.hold && request.leaving.empty() && request.replication_factors.empty()) {
    CO_TRY_ASSIGN(const Moves moves, co_await admin.list_moves());
    if (moves.empty()) co_return engine_->waiting_for(*request.hold);
  }
  CO_TRY_ASSIGN(const ClusterLayout layout, co_await admin.describe_layout());
  co_return co_await engine_->step(admin, layout, request, now_ms);
}

aio::Task<Result<BalanceProgress>> Rebalancer::step(TopicAdmin& admin, const ClusterLayout& layout,
                                                    const BalanceRequest& request, std::int64_t now_ms) {
  return engine_->step(admin, layout, request, now_ms);
}

aio::Task<Result<BalanceProgress>> Rebalancer::change_factor(TopicAdmin& admin, const ClusterLayout& layout,
                                                             const BalanceRequest& limits,
                                                             const FactorChange& change,
                                                             std::int64_t now_ms) {
  return engine_->change_factor(admin, layout, limits, change, now_ms);
}

FactorQueue& Rebalancer::factor_changes() { return engine_->factor_changes(); }

aio::Task<Result<std::int64_t>> Rebalancer::cancel(TopicAdmin& admin) { return engine_->cancel(admin); }

base::Duration Rebalancer::interval() const {
  return base::seconds(2 + static_cast<std::int64_t>(engine_->partitions() / kPartitionsPerSecondOfPause));
}

}  // namespace penstock::reconcile
