// CloneDetector: finds out whether this cluster is a clone of one that is still running. A clone has its
// original's cluster ID, so the original's claim (store_owner.h) would let it delete the original's segments.
//
// Each broker of a cluster with a claim keeps rewriting a heartbeat object, which is named after its
// incarnation. A clone's brokers are new incarnations, so they find heartbeats of brokers that are not
// registered. They then delete no segments, and mark their own heartbeats as candidates, until they know
// more:
//
// - A heartbeat that stays unchanged is that of a broker's earlier process, and is deleted.
// - One that keeps changing proves that another cluster runs. The clone records that in its own metadata, so
//   it also deletes nothing while its original is down. Two clusters that start together are both
//   candidates, and nothing tells which is the original, so both record it.
//
// Threads:  The context's reactor.
// Lifetime: Its arguments outlive it, and run() ends before it does.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "broker/peers/broker_links.h"
#include "broker/tiering/context.h"

namespace penstock::remote {

// ERRORS: kPermissionDenied in a clone, kConflict while that is in doubt, and those of the store.
aio::Task<base::Result<>> check_not_clone(const TieringContext& context);

class CloneDetector {
 public:
  CloneDetector(TieringContext& context, peers::BrokerLinks& links) : context_(context), links_(links) {}

  // `task_interval` is remote.log.manager.task.interval.ms.
  aio::Task<> run(base::Duration task_interval);

 private:
  struct Sighting {
    std::int64_t modified_ms = 0;
    int changes = 0;
    base::Duration unchanged_for{};
  };

  aio::Task<base::Result<>> check();
  aio::Task<base::Result<>> write_heartbeat(bool is_owner);
  aio::Task<base::Result<>> record_clone();

  TieringContext& context_;
  peers::BrokerLinks& links_;
  base::Duration interval_{};
  std::map<std::string, Sighting> rivals_;  // The keys are those of heartbeats in the last listing.
  std::string written_;                     // This is the key of this broker's heartbeat.
  int last_heartbeats_ = 0;  // A clone writes a few more, so that another candidate notices it too.
};

}  // namespace penstock::remote
