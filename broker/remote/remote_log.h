// The part of a replica's log that is in remote storage.
//
// Replicas roll at different offsets, so the segments of successive leaders overlap. After an unclean
// election, they can also hold different records at the same offsets. A remote segment therefore counts only
// as far as its leader epochs agree with the replica's, and every look-up returns that range.
//
// Lifetime: It borrows its arguments. Create one for each decision, and do not keep it or its results.
// Threads:  That of its arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/error.h"
#include "broker/remote/local_log.h"
#include "broker/remote/partition_segments.h"

namespace penstock::remote {

// The offsets [from, end) may be read from this segment.
struct SegmentRange {
  const SegmentMetadata* segment = nullptr;
  Offset from{0};
  Offset end{0};
};

class RemoteLog {
 public:
  RemoteLog(const PartitionSegments& segments, const Lineage& lineage)
      : segments_(segments), lineage_(lineage) {}

  const PartitionSegments& segments() const { return segments_; }
  const Lineage& lineage() const { return lineage_; }

  // Returns the offsets of `segment` that belong to this log, in whatever state the segment is.
  std::optional<SegmentRange> agreed_range(const SegmentMetadata& segment) const;

  // Returns the range that starts at `offset`. ERRORS: kNotFound (no finished segment holds the offset).
  base::Result<SegmentRange> find(Offset offset) const;
  // Returns the first range at or after `from` and before the local log start that may hold a record at or
  // after `timestamp_ms`. If it has no such record, call again with its end. Without a range, search the
  // local log. ERRORS: kNotFound (offsets that might hold the first match are missing).
  base::Result<std::optional<SegmentRange>> find_by_time(std::int64_t timestamp_ms, Offset from) const;
  // Returns ranges that cover what is only in remote storage, in order. Missing offsets are left out.
  std::vector<SegmentRange> remote_only() const;

  // Returns the first local offset that remote storage lacks. Uploads resume there, and local segments may be
  // deleted up to there. Unlike Kafka's highest remote offset, it never passes over missing offsets.
  Offset tiered_end() const;

 private:
  std::optional<SegmentRange> range_at(Offset offset) const;

  const PartitionSegments& segments_;
  const Lineage& lineage_;
};

}  // namespace penstock::remote
