// Resolves preferredNodePortAddressType. A pod knows only its node's primary IP address, so each broker's
// --addresses file maps that IP to the host that it advertises. The map also covers nodes without brokers,
// so that a broker can move while the operator is down.
//
// Bounds: nodes without brokers are added only while all files together stay below 512 KiB.
// Threads: the operator's reactor.
#pragma once

#include <optional>
#include <vector>

#include "operator/cluster/cluster_context.h"
#include "operator/resources/desired/listener_objects.h"

namespace penstock::reconcile {

struct NodeAddresses {
  resources::NodeHosts hosts;
  std::optional<Finding> obstacle;  // If it is set, new pods could not start, so the pods must not change.
};

// Adds a finding to `outcome` if the addresses may be outdated.
NodeAddresses resolve_node_addresses(const ClusterContext& context,
                                     const std::vector<resources::Listener>& listeners, StepOutcome& outcome);

}  // namespace penstock::reconcile
