// Reading an open segment by offset, on a reactor (what is in memory) and beside it (whatever it takes).
//
// Batches that come from the disk are verified before they are returned, because clients check neither their
// offsets nor, by default in librdkafka, their CRC. Those that this process wrote are not, while they are
// cached.
//
// Threads: any.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

#include "broker/storage/batch_scanner.h"
#include "broker/storage/log_types.h"
#include "broker/storage/offset_index.h"
#include "broker/storage/segment_facts.h"

namespace penstock::storage {

// Where a batch lies.
struct Place {
  std::int64_t position = 0;
  Offset base_offset{0};
  Offset last_offset{0};
  std::int64_t size_bytes = 0;
};

// The first batch whose last offset is at or above `offset`, in the first `size_bytes` of the file; nullopt
// when there is none. ERRORS: those of BatchScanner.
base::Result<std::optional<Place>> find_batch(base::File& file, const OffsetIndex& offsets,
                                              std::int64_t size_bytes, Offset offset, MayWait may_wait);

struct ReadSource {
  const std::shared_ptr<base::File>& file;
  const OffsetIndex& offsets;
  SegmentFacts facts;                       // Its `end` is set.
  std::atomic<std::int64_t>& trusted_from;  // See SegmentFiles.
  // Where the first batch that may not be returned lies, if somebody knows.
  std::optional<std::int64_t> stop;
};

// Batches from request.from to `end`; nullopt when the segment has nothing there. A range of a file that is
// returned is in memory, and ends before a corrupt batch. ERRORS: those of BatchScanner.
base::Result<std::optional<ReadResult>> read_segment(const ReadSource& source, const ReadRequest& request,
                                                     Offset end, MayWait may_wait);

}  // namespace penstock::storage
