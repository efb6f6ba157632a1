// The metrics of a node's member of the metadata quorum.
//
// Threads: the control reactor. Source: Kafka's raft-metrics, as Strimzi's rules for the JMX exporter name
// them.
#pragma once

#include "base/metrics.h"
#include "broker/metrics/window.h"
#include "broker/raft/raft_node.h"

namespace penstock::metrics {

void write_quorum(base::Exposition& out, const raft::RaftNode& raft, Window<raft::RaftTally>& window,
                  base::MonoTime now);

}  // namespace penstock::metrics
