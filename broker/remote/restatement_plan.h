// Restates the live segments of a partition of __remote_log_metadata, so that its earlier records can be
// deleted. Kafka has no snapshot record for that topic, so a segment is restated with the records that led to
// its state. They change nothing for a broker that already knows the segment, and one that starts reading
// later learns it from them.
//
// That holds only if no other record is appended between the state that was planned from and the batch. A
// segment that was deleted in between would come back.
//
// Threads: These are pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/error.h"
#include "broker/remote/metadata_cache.h"

namespace penstock::remote {

// Segments are restated in the order of their partition, end offset and id. The default precedes them all.
struct RestatementPosition {
  TopicIdPartition partition{};
  std::pair<Offset, base::Uuid> last_segment{Offset(-1), {}};
};

struct Restatement {
  // They must be appended as one batch. There are none when all segments have been restated.
  std::vector<MetadataRecord> records{};
  RestatementPosition next{};
};

// A batch ends after this many segments, unless the next one overlaps the last. Kafka needs those together.
inline constexpr std::size_t kRestatedSegments = 100;
inline constexpr std::size_t kRestatedSegmentsMax = 400;

// Returns the batch that follows `after`. ERRORS: those of MetadataCache::segments_to_change().
base::Result<Restatement> plan_restatement(const MetadataCache& cache, const RestatementPosition& after,
                                           kafka::NodeId self, std::int64_t now_ms);

// Returns whether a metadata partition with `records` is worth restating. At least half of them must be
// obsolete, so restating at most doubles the writes.
bool should_restate(std::int64_t records, std::int64_t live_segments);

}  // namespace penstock::remote
