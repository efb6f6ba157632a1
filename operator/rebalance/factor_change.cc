#include "operator/rebalance/factor_change.h"

#include <algorithm>

#include "operator/rebalance/snapshot.h"
#include "operator/rebalance/throttle.h"

namespace penstock::reconcile {

std::size_t count_staying(const ClusterLayout& layout, const BalanceRequest& limits) {
  return static_cast<std::size_t>(std::ranges::count_if(
      layout.brokers, [&limits](const BrokerState& broker) { return !limits.leaving.contains(broker.id); }));
}

aio::Task<base::Result<std::string>> change_factor(TopicAdmin& admin, aio::Reactor* reactor,
                                                   const ClusterLayout& layout, BalanceRequest limits,
                                                   std::string topic, std::optional<std::int32_t> factor) {
  ThrottledMoves request{.bytes_per_second = limits.bytes_per_second, .topics = {topic}};
  std::size_t running = 0;
  bool has_work = false;
  std::vector<std::int32_t> outdated;
  for_each_partition(layout, [&](const std::string& name, std::int32_t index, const PartitionState& one) {
    running += is_changing_factor(one);
    if (name != topic) return;
    if (is_changing_factor(one) && !one.adding.empty()) request.running.emplace(name, index);
    if (!factor || has_factor(one, *factor)) return;
    has_work = has_work || !is_changing_factor(one);
    if (is_changing_factor(one) && can_cancel_move(one)) outdated.push_back(index);
  });
  std::string obstacle;
  // A replaced move would list replicas that were never copied as original ones.
  if (!outdated.empty()) {
    PartitionLists cancelled = {{topic, std::move(outdated)}};
    CO_TRY(co_await admin.cancel_moves(std::move(cancelled)));
    co_return obstacle;
  }
  if (factor && has_work && running < limits.moves_max) {
    CO_TRY_ASSIGN(const ClusterSizes sizes, co_await read_sizes(admin, layout));
    limits.replication_factors = {{topic, *factor}};
    const planner::Plan plan = co_await plan_off_reactor(reactor, [&] {
      return planner::plan(make_snapshot(layout, sizes, limits), planner::Options::required_only());
    });
    for (const planner::Move& move : plan.moves) {
      if (move.topic != topic || move.before.size() == move.replicas.size()) continue;
      if (move.wait != planner::Wait::kNone) continue;
      if (running >= limits.moves_max || is_changing_factor(*find_partition(layout, topic, move.partition)))
        continue;
      ++running;
      request.moves.push_back({topic, move.partition, move.replicas});
    }
    for (const planner::Note& note : plan.notes) {
      if (request.moves.empty() && note.topic == topic && note.kind != planner::NoteKind::kUnknownSizes)
        obstacle = note.message;
    }
  }
  CO_TRY(co_await move_throttled(admin, layout, std::move(request)));
  co_return obstacle;
}

}  // namespace penstock::reconcile
