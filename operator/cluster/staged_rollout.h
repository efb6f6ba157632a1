// Tracks a change of a pool's pod template through its canary, and reverts it if the canary fails.
//
// docs/adr/0033-canary-rollouts.md explains the design. Threads: It runs on the operator's reactor.
#pragma once

#include <string>

#include "operator/cluster/cluster_context.h"

namespace penstock::reconcile {

// Adds the pool's next RolloutState to the desired `stateful_set` and to the context. If the change is
// reverted, it also replaces the template with the last good one.
aio::Task<> stage_rollout(ClusterContext& context, std::string pool, Json& stateful_set,
                          StepOutcome& outcome);

}  // namespace penstock::reconcile
