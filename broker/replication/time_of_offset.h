// Since when a reader at an offset has something to read: the time of the first batch of records there or
// later. Markers of transactions are no records.
//
// A group's coordinator asks a partition's leader for it in a ListOffsets request, as a timestamp far below
// Kafka's special ones (docs/adr/0016-lag.md). A leader of Kafka answers that it does not know such a time.
//
// Threads: awaited on the set's reactor; headers of batches are read beside it, in the places of consumers.
#pragma once

#include <cstdint>
#include <optional>

#include "base/aio/task.h"
#include "base/clock.h"
#include "broker/replication/types.h"

namespace penstock::replication {

class PartitionSet;

inline constexpr std::int64_t kAskedOffsetsEnd = std::int64_t{1} << 62;

// REQUIRES: 0 <= offset < kAskedOffsetsEnd.
constexpr std::int64_t question_of(kafka::Offset offset) { return INT64_MIN + offset.value(); }
constexpr std::optional<kafka::Offset> offset_in_question(std::int64_t timestamp) {
  if (timestamp >= INT64_MIN + kAskedOffsetsEnd) return std::nullopt;
  return kafka::Offset(timestamp - INT64_MIN);
}

// The batch's newest timestamp and its first offset; no offset when there are no records below the high
// watermark. REQUEST_TIMED_OUT when it is asked after `deadline`.
aio::Task<OffsetAnswer> find_time_of(PartitionSet& set, PartitionKey key, kafka::Offset offset,
                                     base::MonoTime deadline);

}  // namespace penstock::replication
