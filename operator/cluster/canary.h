// Checks whether a pod that was restarted with a new revision works.
//
// Threads: It runs on the operator's reactor. Bounds: A check makes at most six calls.
#pragma once

#include <cstdint>
#include <string>

#include "operator/cluster/cluster_context.h"

namespace penstock::reconcile {

struct CanaryResult {
  enum Outcome : std::uint8_t {
    kPassed,
    kWaiting,
    kFailing,  // The canary fails if this lasts for `failing_max_ms`.
    kFailed,
  };
  Outcome outcome = kPassed;
  std::string reason{};  // This is a clause such as "it is not ready".
  std::int64_t failing_max_ms = 30'000;
};

// Returns whether the broker answers a Kafka request of the size of a producer's default batch.
aio::Task<bool> answers_probe(ClusterContext& context, std::int32_t broker);

// A broker must be unfenced, answer that probe, and be fetched from by a follower. For
// that, this may elect it as the leader of one partition that prefers it. A controller must be ready.
aio::Task<CanaryResult> check_canary(ClusterContext& context, Json pod);

// Returns the result for a canary that the StatefulSet named `set` has not created.
aio::Task<CanaryResult> check_missing_canary(ClusterContext& context, std::string set);

}  // namespace penstock::reconcile
