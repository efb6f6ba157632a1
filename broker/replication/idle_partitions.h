// Watches the partitions of a fetch session that have nothing to return, so that its fetches need not read
// them.
//
// A watch reports its partition once. It may report a change that turns out to be of no interest, but it
// misses no new records, high watermark, log start offset, leader epoch, role or deletion. It also reports
// that its follower may have to join the ISR, or that another replica may have to serve its rack-aware
// consumer.
//
// Lifetime: shared by the session and its waiting fetch. Call close() before the last handle goes, unless
//           the reactors have stopped. The ReplicaManager outlives every call.
// Threads:  `home`. Each watch lives on its partition's reactor.
// Bounds:   one watch for each partition that was passed to watch() and not to forget().
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "broker/replication/idle_changes.h"
#include "broker/replication/types.h"

namespace penstock::replication {

class ReplicaManager;

// A partition in which a fetch found no records, with the high watermark at the fetch offset.
struct IdlePartition {
  PartitionKey key;
  ReadRequest request;
  FollowerFetch follower;                             // Its node is kNoNode for a consumer.
  std::string rack;                                   // See FetchItem::rack.
  kafka::Offset log_start_offset = kafka::kNoOffset;  // This is what the fetch returned.
};

class IdlePartitions {
 public:
  IdlePartitions(ReplicaManager& replicas, aio::Reactor& home);

  // A partition that has changed since it was read is reported at once. So is one whose follower could join
  // the ISR, because only a fetch adds it.
  void watch(const std::vector<IdlePartition>& partitions);
  void forget(const PartitionKey& key);
  // Waits until the watches that were sent to other reactors have started. After that, changes() has every
  // change that happened before this call.
  aio::Task<> await_watches();
  IdleChanges& changes() { return *changes_; }
  // Ends the watches and wakes the waiting fetch.
  void close();
  bool is_closed() const { return is_closed_; }

 private:
  class Watches;

  ReplicaManager& replicas_;
  std::shared_ptr<IdleChanges> changes_;
  std::vector<std::shared_ptr<Watches>> watches_;  // The index is the reactor's. Null until it is needed.
  bool is_closed_ = false;
};

}  // namespace penstock::replication
