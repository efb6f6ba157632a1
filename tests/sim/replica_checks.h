// The interface of invariants that inspect each replica of a broker after every event of its partitions.
//
// Threads: one.
#pragma once

#include <memory>
#include <vector>

#include "broker/replication/partition.h"

namespace penstock::sim {

class Cluster;
class Host;

class ReplicaChecks {
 public:
  virtual ~ReplicaChecks() = default;
  virtual void check(Host& host, replication::Partition& partition) = 0;
};

// Returns the checks that the cluster's options call for. A scenario can add its own.
std::vector<std::unique_ptr<ReplicaChecks>> default_replica_checks(Cluster& cluster);

}  // namespace penstock::sim
