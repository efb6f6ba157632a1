// Open inactive segments (descriptor and offset index) of all logs that share it, within a number and a sum
// of index bytes; least recently used out first.
//
// Lifetime: an entry that is pushed out lives on while a reader holds it. A segment that goes leaves it.
// Threads:  any; nothing is waited for under its mutex.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <unordered_map>

#include "base/disk.h"
#include "broker/storage/offset_index.h"

namespace penstock::storage {

class Segment;

struct OpenSegment {
  std::shared_ptr<base::File> file;
  OffsetIndex offsets;
};
using OpenSegmentPtr = std::shared_ptr<const OpenSegment>;

class SegmentCache {
 public:
  explicit SegmentCache(std::size_t segments_max, std::size_t index_bytes_max = SIZE_MAX)
      : segments_max_(segments_max), index_bytes_max_(index_bytes_max) {}

  // The next put() enforces a lowered limit.
  void set_index_bytes_max(std::size_t bytes) { index_bytes_max_ = bytes; }
  // Null when it is not here.
  OpenSegmentPtr find(const Segment* segment);
  // The newest stays, however large it is.
  void put(const Segment* segment, OpenSegmentPtr open);
  void forget(const Segment* segment);
  std::size_t size() const;
  std::size_t index_bytes() const;

 private:
  using Order = std::list<std::pair<const Segment*, OpenSegmentPtr>>;

  void take_out(const Segment* segment, Order& into);

  const std::size_t segments_max_;
  std::atomic<std::size_t> index_bytes_max_;
  mutable std::mutex mutex_;
  Order order_;  // Newest first.
  std::size_t index_bytes_ = 0;
  std::unordered_map<const Segment*, Order::iterator> by_segment_;
};

}  // namespace penstock::storage
