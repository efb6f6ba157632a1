// The replayed state of one partition of __remote_log_metadata. It has an entry only for topic partitions
// that have remote segments.
//
// Lifetime: A pointer that it returns is valid until the next replay().
// Threads:  One thread at a time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"
#include "broker/remote/partition_segments.h"

namespace penstock::remote {

class MetadataCache {
 public:
  // Applies the record value at `offset`. Offsets that were already replayed are ignored.
  // ERRORS: those of decode_record(). The record is skipped, and segments_to_change() fails from then on.
  base::Result<> replay(Offset offset, base::ByteSpan value);
  // Call this when everything up to the metadata partition's high watermark has been replayed.
  void set_loaded() { is_loaded_ = true; }

  // Returns the segments for look-ups. The result is never null. ERRORS: kUnavailable (still loading).
  base::Result<const PartitionSegments*> segments_to_read(const TopicIdPartition& partition) const;
  // Returns the segments for decisions to upload or delete, which need every record to be understood.
  // ERRORS: kUnavailable (still loading), and the first error of replay().
  base::Result<const PartitionSegments*> segments_to_change(const TopicIdPartition& partition) const;

  // Lists the topic partitions that have segments, including those of deleted topics, in ascending order.
  std::vector<TopicIdPartition> partitions() const;
  std::int64_t segment_count() const;
  // Returns whether a broker has written DELETE_PARTITION_MARKED since the partition last had no segment.
  bool is_marked_for_deletion(const TopicIdPartition& partition) const { return marked_.contains(partition); }

 private:
  void apply(SegmentMetadata segment);
  void apply(const SegmentUpdate& update);
  void apply(const PartitionDeletion& deletion);

  std::map<TopicIdPartition, PartitionSegments> partitions_;
  std::set<TopicIdPartition> marked_;  // Each has an entry in `partitions_`.
  PartitionSegments none_;
  Offset next_offset_{0};
  bool is_loaded_ = false;
  std::optional<base::Error> skipped_;
};

}  // namespace penstock::remote
