// Decides the next step of one topic's replication factor change. Its slots come from factor_queue.h, and
// supervision.h reviews its running moves like any others.
//
// Threads: one. It reads no clock and does no I/O.
#pragma once

#include <cstdint>
#include <vector>

#include "operator/rebalance/factor_queue.h"
#include "operator/rebalance/supervision.h"

namespace penstock::reconcile {

// Returns the number of unfenced brokers that are not leaving.
std::size_t count_staying(const ClusterLayout& layout, const BalanceRequest& limits);

// Returns the partitions that are changing to another factor. Their moves must be cancelled first, because a
// replaced move would list replicas that were never copied as original ones.
std::vector<std::int32_t> find_outdated_moves(const ClusterLayout& layout, const FactorChange& change);

// The progress covers only this topic. The plan may be empty if no move can start.
RebalanceDecision decide_factor_change(const RebalanceObservation& seen, const BalanceRequest& limits,
                                       const FactorChange& change, const SlotGrant& grant, MoveWatch& watch);

}  // namespace penstock::reconcile
