// Changes the replication factor of one topic, a batch of partitions at a time.
//
// Only other replication factor changes count toward the limit of moves, and balancing starts nothing while
// they run. A long or stalled rebalance therefore cannot hold a change up.
//
// Threads: one reactor. The planner runs on its blocking pool. Errors: those of TopicAdmin.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/aio/reactor.h"
#include "operator/admin/topic_admin.h"
#include "operator/rebalance/progress.h"

namespace penstock::reconcile {

// Returns the number of unfenced brokers that are not leaving.
std::size_t count_staying(const ClusterLayout& layout, const BalanceRequest& limits);

// Starts the moves that may start now, and keeps the running ones throttled. Of `limits` it uses the
// throttle, the number of moves and the leaving brokers. Returns why the change cannot proceed, or an empty
// string. `reactor` may be null. A change to another factor is cancelled first. Without a factor, the running
// moves finish and no other starts.
aio::Task<base::Result<std::string>> change_factor(TopicAdmin& admin, aio::Reactor* reactor,
                                                   const ClusterLayout& layout, BalanceRequest limits,
                                                   std::string topic, std::optional<std::int32_t> factor);

}  // namespace penstock::reconcile
