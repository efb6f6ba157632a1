// With flush.messages=1, a leader advances its high watermark only over records that every replica in the ISR
// has synced. The check reads what the simulated disks would keep in a power loss, not the brokers' recovery
// points.
//
// Threads: one. Lifetime: the cluster outlives it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "tests/sim/cluster.h"
#include "tests/sim/replica_checks.h"

namespace penstock::sim {

class FlushChecks final : public ReplicaChecks {
 public:
  explicit FlushChecks(Cluster& cluster) : cluster_(cluster) {}

  void check(Host& host, replication::Partition& partition) override;

 private:
  // The prefix of a segment that is known to be synced. It keeps the check from parsing a batch twice.
  struct SyncedPrefix {
    std::string path;
    std::size_t bytes = 0;
    std::int64_t end = 0;

    void extend(const testing::SimDisk& disk);
  };
  // The state of a replica within one process and leader epoch.
  struct Replica {
    const Run* run = nullptr;
    kafka::LeaderEpoch epoch = kafka::kNoLeaderEpoch;
    std::int64_t high_watermark = 0;
    SyncedPrefix synced{};
  };

  Replica& replica_of(Host& host, const replication::Partition& partition);
  void expect_synced(Host& host, const replication::Partition& leader);

  Cluster& cluster_;
  std::map<std::pair<int, replication::PartitionKey>, Replica> replicas_;
};

}  // namespace penstock::sim
