// Decides which segment the leader uploads next.
//
// Source:  KIP-405, KIP-950 and KIP-1241.
// Threads: These are pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/error.h"
#include "base/random.h"
#include "broker/remote/local_log.h"
#include "broker/remote/partition_segments.h"
#include "broker/remote/tiering_config.h"

namespace penstock::remote {

// Each attempt leaves metadata behind until its objects are deleted, so attempts stop at this many failed
// uploads that could not be cleaned up. That bounds the metadata while the object store is down.
inline constexpr std::size_t kPendingCleanupsMax = 8;

// Returns the index in `log.segments` of the next segment to upload, or nothing if none is due.
// ERRORS: kCorrupt (the segment must be repaired first), kLimitExceeded (see kPendingCleanupsMax).
base::Result<std::optional<std::size_t>> plan_upload(const PartitionSegments& segments, const LocalLog& log,
                                                     const TieringConfig& config, std::int64_t now_ms);

struct UploadAttempt {
  TopicIdPartition partition;
  kafka::NodeId broker = kafka::kNoNode;
  std::int64_t now_ms = 0;
  bool has_aborted_transactions = true;
};

// Returns the record that announces an upload of segment `index`, which plan_upload() chose. Every call draws
// a new id, so that cleaning up a failed attempt can never delete the objects of a later one.
SegmentMetadata start_upload(const LocalLog& log, std::size_t index, const UploadAttempt& attempt,
                             base::Random& random);

}  // namespace penstock::remote
