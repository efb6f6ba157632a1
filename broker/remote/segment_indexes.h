// The .indexes object, which is a segment's index files one after another, in Kafka's formats.
//
// Source:  Aiven's tiered storage plugin for Apache Kafka.
// Threads: These are values.
#pragma once

#include <cstdint>
#include <optional>

#include "base/bytes.h"
#include "base/error.h"
#include "broker/remote/rsm_manifest.h"
#include "broker/remote/segment_metadata.h"
#include "broker/storage/offset_index.h"
#include "broker/storage/tiered_start.h"
#include "broker/storage/time_index.h"
#include "broker/storage/transaction_index.h"

namespace penstock::remote {

struct IndexFiles {
  base::Bytes offsets;
  base::Bytes times;
  // These two describe the log at the end of the segment. A new follower starts from them.
  base::Bytes producer_snapshot;
  base::Bytes leader_epochs;
  // This is empty if no transaction was aborted in the segment.
  base::Bytes transactions;
};

struct IndexesObject {
  base::Bytes bytes;
  IndexLayout layout;
};

// ERRORS: kLimitExceeded (the manifest cannot describe more than 2 GiB).
base::Result<IndexesObject> pack_indexes(const IndexFiles& files);

// What reads need of a remote segment's indexes.
struct SegmentIndexes {
  storage::OffsetIndex offsets;
  storage::TimeIndex times;
  storage::AbortedList aborted;
  // Every transaction that began below this offset ends inside the segment or earlier. It is unset if the
  // producer snapshot is unreadable.
  std::optional<Offset> resolved_until;

  // Returns the position in the .log object from which to scan for `offset`.
  std::int64_t position_of(Offset offset) const { return offsets.lookup(offset); }
  // Returns the position from which to scan for the first record at or after `timestamp_ms` and `from`.
  std::int64_t position_of_time(std::int64_t timestamp_ms, Offset from) const;
};

// Entries after corruption in the offset or time index are left out, which only makes scans longer.
// ERRORS: kCorrupt (the object is too short, or its transaction index is corrupt), with its name.
base::Result<SegmentIndexes> decode_indexes(const SegmentMetadata& segment, const IndexLayout& layout,
                                            base::ByteSpan object);

// Returns the state of the log at the end of the segment. The caller sets the log start. ERRORS: kCorrupt
// (the object is too short, or its epochs are unreadable or contradict the metadata), with its name.
base::Result<storage::TieredStart> decode_start(const SegmentMetadata& segment, const IndexLayout& layout,
                                                base::ByteSpan object);

}  // namespace penstock::remote
