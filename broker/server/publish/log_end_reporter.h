// Reports to the active controller where this broker's logs of offline partitions end, so that an unclean
// election can choose the most complete log. docs/adr/0037-unclean-recovery.md has the design.
//
// Threads: It belongs to the control reactor. Lifetime: Call stop() before it is destroyed.
// Bounds: It has an entry for each offline partition of this broker, and one request of 2,000 in flight. It
// retries until the partition has a leader, with pauses of up to 2 s.
#pragma once

#include <set>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/gate.h"
#include "broker/metadata/controller_api.h"
#include "broker/replication/replica_manager.h"
#include "broker/server/publish/image_scan.h"

namespace penstock::server {

class LogEndReporter {
 public:
  struct Parts {
    aio::Reactor& reactor;
    metadata::ControllerApi& controller;
    replication::ReplicaManager& replicas;
    Viewer viewer;
  };
  explicit LogEndReporter(const Parts& parts) : parts_(parts) {}

  // Call these before and after the replicas follow each image.
  void before_apply(const replication::LocalChanges& changes);
  void after_apply(const metadata::MetadataImage& image);
  // Sends no further request. One to a quorum that is shutting down would delay stop().
  void begin_stop() { stopping_.cancel(); }
  aio::Task<> stop();

 private:
  using Keys = std::vector<replication::PartitionKey>;

  aio::Task<> run();
  // Returns the keys that must be reported again.
  aio::Task<Keys> report(Keys keys);

  const Parts parts_;
  std::set<replication::PartitionKey> offline_;
  std::set<replication::PartitionKey> unreported_;
  Keys changed_;  // These are offline in the image that is being applied.
  kafka::LeaderEpoch controller_epoch_ = kafka::kNoLeaderEpoch;
  kafka::BrokerEpoch broker_epoch_ = kafka::kNoBrokerEpoch;
  bool is_running_ = false;
  aio::CancelSource stopping_;
  aio::Gate gate_;
};

}  // namespace penstock::server
