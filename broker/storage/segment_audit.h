// Compares the files of a log with its segment manifest when the log is opened.
//
// A sealed segment that is shorter than recorded is marked as incomplete, and one that is missing is
// recreated as an empty, incomplete segment, so that the scrubber repairs it from another replica. A
// transaction index that may have lost entries is rebuilt from the batches before the log is served or
// cleaned.
//
// Threads: The thread that opens the log.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/error.h"
#include "broker/storage/segment_list.h"

namespace penstock::storage {

struct SegmentListing {
  bool has_manifest = false;
  // The size of each .log file, by base offset.
  std::map<Offset, std::int64_t> sizes;
  // The names of all index files.
  std::set<std::string> indexes;
  // The offsets of the producer snapshots.
  std::set<Offset> snapshots;
};

struct AuditOptions {
  // Recovery replays the batches from this offset on, which also restores their aborted transactions.
  Offset replayed_from{0};
  // Without another replica, the log starts at its first remaining segment, as it does in Kafka.
  bool has_other_replicas = false;
  bool is_compacted = false;
};

// Returns all segments, including the last one, and adds the recreated ones to `listing`.
// ERRORS: kIo, kNoSpace, kLimitExceeded.
base::Result<SegmentList> audit_segments(const std::shared_ptr<LogFiles>& files, SegmentListing& listing,
                                         const AuditOptions& options);

// Returns whether the log in `directory` ends before `offset`. It reads only the end of the last segment.
// ERRORS: kIo, kLimitExceeded.
base::Result<bool> ends_before(base::Disk& disk, const std::string& directory, Offset offset);

}  // namespace penstock::storage
