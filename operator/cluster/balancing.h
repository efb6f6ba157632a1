// Partition balancing of a KafkaCluster: its step, and its part of the status.
//
// The only persistent state is in status.balancing: the brokers that the cluster was last balanced for, and
// whether balancing is pending. A scale event shows as a difference between those brokers and the spec, so it
// cannot be missed, whenever the operator is killed.
//
// Threads: the operator's reactor. Errors: balancing reports failures in its status and never fails a
// reconcile.
#pragma once

#include <cstdint>
#include <set>

#include "operator/cluster/cluster_context.h"
#include "operator/rebalance/progress.h"

namespace penstock::reconcile {

// What a reconcile found out about balancing or about a drain.
struct BalancingOutcome {
  BalanceProgress progress;
  bool is_pending = false;
  bool is_idle = false;  // No balancing was planned, so the notes of the last plan stay.
};

// Returns the IDs of the brokers that the spec asks for.
std::set<std::int32_t> requested_brokers(const ClusterContext& context);

// Returns whether the brokers or the mode have changed since the cluster was last balanced.
bool is_balancing_pending(const ClusterContext& context);

// Returns the throttle, the limits and the excluded topics of the spec, with the goals of the mode.
BalanceRequest balance_request_of(const ClusterContext& context);

// Runs one step of the cluster's engine. `layout` may be null. Because reconciles can follow each other
// immediately, a large cluster gets the previous result until the engine's interval has passed.
aio::Task<base::Result<BalanceProgress>> step_rebalancer(ClusterContext& context, TopicAdmin& admin,
                                                         const ClusterLayout* layout,
                                                         const BalanceRequest& request);

// Stores the outcome for the status, and adds the events that it calls for.
void report_balancing(ClusterContext& context, BalancingOutcome outcome);

StepResult reconcile_balancing(ClusterContext& context);

void add_balancing_status(const ClusterContext& context, Json& status);

// Returns the brokers that have replicas of topics other than the internal ones.
std::set<std::int32_t> brokers_with_user_topics(const ClusterLayout& layout);

}  // namespace penstock::reconcile
