// Reading a partition's records from another broker as a consumer does, for whoever lacks some of its own.
//
// Threads: the reactor on which it was opened.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/aio/transport.h"
#include "broker/replication/peers.h"
#include "broker/replication/types.h"
#include "kafka/client/connection.h"

namespace penstock::replication {

struct ReplicaRecords {
  kafka::RecordsRef records;  // Whole batches; the last may be cut off.
  kafka::Offset high_watermark = kafka::kNoOffset;
};

// One replica on another broker. close() before destruction.
class ReplicaSource {
 public:
  ReplicaSource() = default;
  virtual ~ReplicaSource() = default;
  ReplicaSource(const ReplicaSource&) = delete;
  ReplicaSource& operator=(const ReplicaSource&) = delete;
  // From the batch that holds `from` on. ERRORS: kUnavailable, kTimedOut, kOutOfRange, kCorrupt.
  virtual aio::Task<base::Result<ReplicaRecords>> read(kafka::Offset from) = 0;
  virtual aio::Task<> close() = 0;
};

// Which replica; `peer` says where it is.
struct ReplicaAddress {
  PartitionKey key;
  std::string topic;
  kafka::NodeId node;
  Peer peer;
};
// Called on `reactor`. ERRORS: kUnavailable, kTimedOut.
using OpenReplica =
    std::function<aio::Task<base::Result<std::unique_ptr<ReplicaSource>>>(aio::Reactor&, ReplicaAddress)>;

// Over a connection of its own. `transport` is the reactor's.
aio::Task<base::Result<std::unique_ptr<ReplicaSource>>> open_replica(aio::Reactor& reactor,
                                                                     aio::Transport& transport,
                                                                     ReplicaAddress address);

}  // namespace penstock::replication
