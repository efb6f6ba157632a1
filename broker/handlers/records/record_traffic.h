// Counts the records of a request for their partitions.
//
// Threads: the connection's reactor.
#pragma once

#include <cstddef>

#include "broker/handlers/handler.h"
#include "broker/traffic/tally.h"

namespace penstock::handlers {

inline void count_written(const RequestContext& context, const replication::PartitionKey& key,
                          std::size_t bytes) {
  if (context.traffic == nullptr || bytes == 0) return;
  traffic::PartitionCounts& counts = context.traffic->of(key);
  counts.records += traffic::Counts::of_request(bytes, 0, context.zone);
  counts.is_written |= context.is_use_of_topics;
}

// With `follows_zone`, the consumer reads from the replica in its zone if there is one.
inline void count_read(const RequestContext& context, const replication::PartitionKey& key, std::size_t bytes,
                       bool follows_zone = false) {
  if (context.traffic == nullptr || bytes == 0 || context.is_of_follower) return;
  traffic::PartitionCounts& counts = context.traffic->of(key);
  counts.records += traffic::Counts::of_request(0, bytes, context.zone);
  if (follows_zone && context.zone == kafka::TrafficZone::kSame)
    counts.zone_bytes_out += static_cast<std::int64_t>(bytes);
  counts.is_read |= context.is_use_of_topics;
}

}  // namespace penstock::handlers
