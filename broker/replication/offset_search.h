// The look-ups of ListOffsets that read the log, on the disk and in remote storage.
//
// Threads: The reactor of the set.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>

#include "base/aio/task.h"
#include "broker/replication/partition_set.h"

namespace penstock::replication {

using FoundOffset = std::expected<std::optional<storage::TimestampOffset>, kafka::ErrorCode>;

// Finds the first record at or after `timestamp`, or the first with the largest one for kMaxTimestamp.
aio::Task<FoundOffset> search_by_time(PartitionSet& set, PartitionKey key, std::int64_t timestamp,
                                      base::MonoTime remote_deadline);

// Answers kLatestTieredTimestamp or kEarliestPendingUploadTimestamp. Both are -1 if nothing is uploaded.
OffsetAnswer tiered_offset(PartitionSet& set, Partition& partition, std::int64_t timestamp);

}  // namespace penstock::replication
