// `penstock rebalance` on a cluster that the operator manages. The operator runs every rebalance there, so
// the command only reads.
//
// Threads: one reactor. Lifetime: the arguments of a call outlive it. Bounds: RebalanceLimits.
#pragma once

#include <string>

#include "cli/rebalance/watch.h"
#include "operator/kube/client.h"

namespace penstock::cli {

// Returns whether the broker has the configuration that the operator gives its pods.
// Errors: those of DescribeConfigs.
aio::Task<base::Result<bool>> is_managed_by_operator(kafka::AdminClient& client, std::int32_t broker,
                                                     base::Duration timeout);

// Searches the namespace `ns`, and then all namespaces, for the KafkaCluster with this Kafka cluster ID.
// Errors: kNotFound, and those of the client.
aio::Task<base::Result<kube::Json>> find_cluster_by_id(kube::KubeClient& client, std::string ns,
                                                       std::string cluster_id);

// Returns the settings with which the operator balances this KafkaCluster, or would once it is enabled. They
// include traffic balancing, unless the operator is at work in a mode that lacks it.
reconcile::BalanceRequest operator_balance_request(const kube::Json& cluster);

// Returns status.balancing. A spec that the operator has yet to reconcile counts as waiting.
diagnosis::BalancingStatus operator_balancing_status(const kube::Json& cluster);

// Returns whether the number of brokers differs from the spec's.
bool is_scaling(const kube::Json& cluster);

// Says how to make the operator start the previewed moves. `cluster` is null if it could not be read.
std::string operator_balancing_advice(const kube::Json& cluster, bool balances_traffic = false);

// Shows the operator's progress until it has finished.
aio::Task<RebalanceOutcome> follow_operator(aio::Reactor& reactor, kube::KubeClient& client,
                                            const kube::Json& cluster, RebalanceLimits limits);

}  // namespace penstock::cli
