// CloneDetector: finds out whether this cluster is a clone of one that is still running. A clone has its
// original's cluster ID, so the original's claim (store_owner.h) would let it delete the original's segments.
//
// Each broker of a cluster with a claim keeps rewriting a heartbeat object, which is named after its
// incarnation. A clone's brokers are new incarnations, so they find heartbeats of brokers that are not
// registered. They then neither delete segments nor write heartbeats, until they know more:
//
// - A heartbeat that stays unchanged is that of a broker's earlier process, and is deleted.
// - One that keeps changing proves that another cluster runs. The clone records that in its own metadata, so
//   it also deletes nothing while its original is down.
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
    int unchanged_checks = 0;
  };

  aio::Task<base::Result<>> check();
  aio::Task<base::Result<>> record_clone();

  TieringContext& context_;
  peers::BrokerLinks& links_;
  std::map<std::string, Sighting> unregistered_;  // The keys are those of the heartbeats in the last listing.
};

}  // namespace penstock::remote
