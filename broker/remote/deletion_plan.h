// Decides which remote segments are deleted. For each, the caller records DELETE_SEGMENT_STARTED, removes the
// objects, and then records DELETE_SEGMENT_FINISHED.
//
// Threads: These are pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/error.h"
#include "broker/remote/local_log.h"
#include "broker/remote/partition_segments.h"

namespace penstock::remote {

// A plan ascends by end offset, and is cut off after this many segments. The next plan has the rest.
inline constexpr std::size_t kDeletionsMax = 1000;
// An unfinished upload counts as abandoned after this time, so an uploader must give up well before it.
// Objects that are written after their segment was deleted would otherwise stay indefinitely.
inline constexpr std::int64_t kUploadAbandonedAfterMs = 6 * 3'600'000;

struct SegmentDeletion {
  enum class Reason : std::uint8_t {
    // An earlier deletion did not finish.
    kResumed,
    kFailedUpload,
    kAbandonedUpload,
    kBelowLogStart,
    // The segment belongs to a history of the log that an unclean election ended.
    kUnreferencedEpochs,
    kPartitionRemoved,
    // A later leader uploaded a segment that starts before this one and ends after it.
    kEnclosed,
  };
  base::Uuid id;
  Reason reason{};
  friend bool operator==(const SegmentDeletion&, const SegmentDeletion&) = default;
};

// The defaults permit no deletion.
struct DeletionEvidence {
  std::int64_t now_ms = 0;
  // This process started these uploads, has no request for them in flight, and will never finish them.
  SegmentIds failed_uploads{};
  // This log start is in the leader's checkpoint, and the live followers have reached it.
  Offset durable_log_start{0};
};

// Only the leader may call this. ERRORS: those of check_lineage().
base::Result<std::vector<SegmentDeletion>> plan_deletions(const PartitionSegments& segments,
                                                          const Lineage& lineage,
                                                          const DeletionEvidence& evidence);

// Plans the deletion of all segments. Repeat it until none is left, because running uploads keep some.
// REQUIRES: the cluster metadata shows that the topic was deleted, or that its tiering was turned off with
// remote.log.delete.on.disable.
std::vector<SegmentDeletion> plan_partition_removal(const PartitionSegments& segments,
                                                    const DeletionEvidence& evidence);

}  // namespace penstock::remote
