// The rebalancing engine. Each step observes a cluster, plans, decides (decision.h) and acts under the
// replication throttle (throttle.h). It needs only a TopicAdmin and the time, so the operator and the CLI
// share it:
//
//   Rebalancer rebalancer(&reactor);
//   for (;;) {
//     CO_TRY_ASSIGN(const auto progress, co_await rebalancer.step(admin, request, reactor.wall_ms()));
//     if (progress.state == BalanceState::kBalanced) break;
//     co_await aio::sleep_for(reactor, rebalancer.interval());
//   }
//   CO_TRY(co_await remove_throttles(admin, brokers));
//
// The process may be killed at any point. A new Rebalancer derives the work and the ownership of moves from
// the cluster, and loses only cooldowns, timers and measurements. It works without permission for
// DescribeLogDirs, but then knows neither sizes nor traffic, and detects no stall.
//
// Lifetime: use one Rebalancer per cluster. It and the arguments of a call must outlive the call.
// Threads: one reactor, and calls do not overlap. The planner runs on the reactor's blocking pool.
// Bounds: between steps it keeps 8 bytes per partition, the running moves, up to 10,000 cooldowns, and the
// traffic of each partition that has any.
// Errors: those of TopicAdmin. A step that failed can be repeated.
#pragma once

#include <cstdint>
#include <memory>

#include "base/aio/reactor.h"
#include "operator/admin/topic_admin.h"
#include "operator/rebalance/progress.h"

namespace penstock::reconcile {

class FactorQueue;

struct BalancePreview {
  planner::Snapshot snapshot;
  planner::Plan plan;
  std::int64_t seconds = 0;  // The throttle lets the plan finish no sooner than this.
};

class Rebalancer {
 public:
  // Without a reactor, the planner runs on the caller's thread.
  explicit Rebalancer(aio::Reactor* reactor = nullptr);
  ~Rebalancer();

  // Returns the whole plan, with the traffic moves that a step would still wait with, and changes nothing in
  // the cluster.
  aio::Task<base::Result<BalancePreview>> preview(TopicAdmin& admin, const BalanceRequest& request,
                                                  std::int64_t now_ms);

  // Cancels, starts and elects what is due, and applies a changed throttle to the running moves.
  aio::Task<base::Result<BalanceProgress>> step(TopicAdmin& admin, const BalanceRequest& request,
                                                std::int64_t now_ms);
  // This overload is for a caller that has just described the layout.
  aio::Task<base::Result<BalanceProgress>> step(TopicAdmin& admin, const ClusterLayout& layout,
                                                const BalanceRequest& request, std::int64_t now_ms);

  // Runs one step of a topic's replication factor change. Of `limits` it uses the throttle, the number of
  // moves and the leaving brokers. Call it every few seconds, or the topic loses its claim to slots.
  aio::Task<base::Result<BalanceProgress>> change_factor(TopicAdmin& admin, const ClusterLayout& layout,
                                                         const BalanceRequest& limits,
                                                         const FactorChange& change, std::int64_t now_ms);
  // Unlike the other calls, this one may overlap with a step.
  FactorQueue& factor_changes();

  // Cancels Penstock's running moves, except replication factor changes, and returns their number. Call
  // remove_throttles() afterwards.
  aio::Task<base::Result<std::int64_t>> cancel(TopicAdmin& admin);

  // Returns the pause before the next step: 2 s, plus 1 s for each 25,000 partitions.
  base::Duration interval() const;

 private:
  class Engine;
  std::unique_ptr<Engine> engine_;
};

}  // namespace penstock::reconcile
