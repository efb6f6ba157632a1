// What the parts of a mirror work with.
//
// Threads: the reactor of the mirrors. Lifetime: all references outlive those parts.
#pragma once

#include <string>

#include "base/aio/transport.h"
#include "base/log.h"
#include "base/random.h"
#include "base/transfer/budget.h"
#include "broker/mirror/config.h"
#include "broker/peers/cluster_client.h"

namespace penstock::replication {
class ReplicaManager;
}

namespace penstock::mirror {

inline constexpr base::Logger logger("mirror");

// This limits each request to a broker of this cluster.
inline constexpr base::Duration kLocalTimeout = base::seconds(5);
// This many topics, partitions or groups have a request in flight at once.
inline constexpr std::size_t kRequestsAtOnce = 16;

using peers::check_response;
using peers::ClusterClient;
using peers::TopicPartition;
using peers::TopicPtr;

struct BrokerContext {
  aio::Reactor& reactor;
  aio::Transport& sockets;  // These have no TLS or SASL of their own.
  base::Random& random;
  transfer::Budget& budget;
  peers::BrokerLinks& links;
  replication::ReplicaManager& replicas;
  const MirrorConfig& config;
  std::string cluster_id;
};

}  // namespace penstock::mirror
