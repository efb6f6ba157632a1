// Mends a sealed segment that a disk has damaged, with what another replica has: storage/segment_mend.h.
//
// A follower asks its leader, a leader the followers in sync, one after the other.
//
// Threads:  the reactor of the log.
// Lifetime: what it is made of outlives it, and it its tasks.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "broker/maintenance/replica_source.h"
#include "broker/replication/partition_set.h"
#include "broker/storage/segment_mend.h"

namespace penstock::replication {

class LogMender {
 public:
  // `free_bytes`: of the disk; asked where it may block.
  LogMender(kafka::NodeId self, OpenReplica open, std::function<std::int64_t()> free_bytes,
            const std::atomic<bool>& is_stopping)
      : self_(self), open_(std::move(open)), free_bytes_(std::move(free_bytes)), is_stopping_(is_stopping) {}

  // Returns who had what was missing. ERRORS: kNotFound (there is no other replica in service), kUnavailable
  // (ask again), kConflict (the log has changed), or why the last replica was of no use. The log is as it
  // was.
  aio::Task<base::Result<kafka::NodeId>> mend(PartitionSet& set, PartitionKey key,
                                              storage::SegmentPtr segment,
                                              std::vector<storage::Damage> damage) const;

 private:
  std::vector<ReplicaAddress> others(const Partition& partition, const PeersPtr& peers) const;
  aio::Task<base::Result<>> mend_from(PartitionSet& set, PartitionKey key, storage::MendPlan plan,
                                      ReplicaSource& source) const;
  aio::Task<base::Result<>> write(PartitionSet& set, storage::SegmentMend& mend, ReplicaSource& source) const;
  static aio::Task<base::Result<>> put_in_place(PartitionSet& set, PartitionKey key, std::uint64_t generation,
                                                const storage::SegmentMend& mend);

  const kafka::NodeId self_;
  const OpenReplica open_;
  const std::function<std::int64_t()> free_bytes_;
  const std::atomic<bool>& is_stopping_;
};

}  // namespace penstock::replication
