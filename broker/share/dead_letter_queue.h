// Writes rejected records, and records that reached the delivery count limit, to a group's dead-letter topic.
//
// Lifetime: it outlives every write, and its parts outlive it.
// Threads: it has no mutable state. A write runs on the reactor that owns the source partition.
// Bounds: one write is one record batch, and the pause between its attempts grows to a few seconds.
// Errors: a write is repeated until it succeeds or the group no longer has a dead-letter topic. Its records
// stay in flight meanwhile, so the share partition stops at its limit of record locks.
// Source: KIP-1191.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/bytes.h"
#include "broker/share/partition_id.h"
#include "broker/share/types.h"

namespace penstock::metadata {
class BrokerConfigView;
struct GroupProtocolConfig;
class ImageSource;
}  // namespace penstock::metadata
namespace penstock::replication {
class PartitionSet;
}

namespace penstock::share {

class DeadLetterQueue {
 public:
  struct Append {
    kafka::NodeId leader;  // It may be this broker.
    std::string topic;
    replication::PartitionKey key;
    base::Bytes batch;
  };
  struct Parts {
    metadata::ImageSource& images;
    const metadata::GroupProtocolConfig& groups;
    const metadata::BrokerConfigView& configs;
    // Appends with acks=all. Both functions are called on any reactor, and resume there.
    std::function<aio::Task<kafka::ErrorCode>(aio::Reactor& here, Append append)> append;
    // Creates a topic that is enabled as a dead-letter topic.
    std::function<aio::Task<kafka::ErrorCode>(aio::Reactor& here, std::string topic)> create_topic;
  };

  explicit DeadLetterQueue(Parts parts) : parts_(std::move(parts)) {}

  // Writes the first of `letters`, which must not be empty. Returns the offset up to which they may be
  // archived, or nothing if `cancelled` fired first. The references are the caller's, which awaits the task.
  aio::Task<std::optional<std::int64_t>> write(replication::PartitionSet& set, const SharePartitionId& id,
                                               std::span<const DeadLetterRange> letters,
                                               aio::CancelToken cancelled) const;

 private:
  struct Attempt {
    Status status{};
    std::int64_t last_offset = -1;  // It is set if the attempt succeeded.
  };

  aio::Task<Attempt> try_write(replication::PartitionSet& set, const SharePartitionId& id,
                               std::span<const DeadLetterRange> letters) const;

  const Parts parts_;
};

}  // namespace penstock::share
