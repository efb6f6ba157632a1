// AccessRecorder: writes the cluster's ACLs and SCRAM credentials to the bucket whenever they change, so that
// a restore knows what was revoked after the last backup. See later_access.h.
//
// Only the unfenced broker with the lowest ID writes, and only to a bucket that has a backup.
//
// Threads: one reactor. Lifetime: its arguments outlive it, and run() ends before it does.
// Bounds: one attempt every 2 seconds, or every 30 after a failure. A last one delays a stop by up to 3.
#pragma once

#include <string>

#include "base/random.h"
#include "broker/peers/broker_links.h"
#include "kafka/backup/bucket.h"

namespace penstock::backup {

class AccessRecorder {
 public:
  AccessRecorder(aio::Reactor& reactor, objects::ObjectStore& store, peers::BrokerLinks& links,
                 base::Random& random, std::string cluster_id)
      : reactor_(reactor),
        store_(store),
        links_(links),
        random_(random),
        cluster_id_(std::move(cluster_id)) {}

  aio::Task<> run(aio::CancelToken cancel);

 private:
  aio::Task<base::Result<>> record(metadata::ImagePtr image, aio::CancelToken cancel);
  aio::Task<> record_before_stop(metadata::ImagePtr image);

  aio::Reactor& reactor_;
  objects::ObjectStore& store_;
  peers::BrokerLinks& links_;
  base::Random& random_;
  const std::string cluster_id_;
};

}  // namespace penstock::backup
