// The remote segments of one topic partition, from the start of their upload until their deletion finishes.
// Nothing remains of a deleted segment, so the size follows the retained data and not the partition's age.
//
// Lifetime: A pointer to a segment is valid until the next change.
// Threads:  One thread at a time.
#pragma once

#include <cstddef>
#include <map>
#include <utility>

#include "broker/remote/segment_metadata.h"

namespace penstock::remote {

class PartitionSegments {
 public:
  // The key is the segment's end offset and its id.
  using Finished = std::map<std::pair<Offset, base::Uuid>, const SegmentMetadata*>;

  PartitionSegments() = default;
  ~PartitionSegments() = default;
  PartitionSegments(const PartitionSegments&) = delete;
  PartitionSegments& operator=(const PartitionSegments&) = delete;
  PartitionSegments(PartitionSegments&&) = default;
  PartitionSegments& operator=(PartitionSegments&&) = default;

  // Both return false and change nothing if Kafka does not allow the state transition. That is normal when
  // a record is retried, or when a former leader finishes an upload that its successor has already deleted.
  bool add(SegmentMetadata segment);
  bool update(const SegmentUpdate& update);

  // Returns null if the segment is unknown.
  const SegmentMetadata* find(const base::Uuid& id) const;
  const std::map<base::Uuid, SegmentMetadata>& all() const { return segments_; }
  // Only these segments can be read. They may overlap and may belong to different histories of the log.
  const Finished& finished() const { return finished_; }
  // Returns the number of segments whose deletion started before their upload finished.
  std::size_t pending_cleanups() const { return cleanups_.size(); }

 private:
  std::map<base::Uuid, SegmentMetadata> segments_;
  Finished finished_;
  SegmentIds cleanups_;
};

}  // namespace penstock::remote
