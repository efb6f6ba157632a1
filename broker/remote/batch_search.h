// Finds records in bytes that were read from a segment's .log object. A ranged read carries no checksum, so
// every batch that these functions rely on is verified with its own CRC.
//
// The bytes must begin with a batch, and may end inside one.
//
// Threads: These are pure functions.
// ERRORS:  kCorrupt, kUnsupported (a batch in an older format).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/bytes.h"
#include "base/error.h"
#include "broker/storage/log_types.h"

namespace penstock::remote {

// The bytes ran out before the search was decided. Repeat it from `position` within them, with at least
// `bytes_min` bytes. At the end of the object, a position behind the last byte means that there is no match,
// and any other means that the object is truncated.
struct MoreBytes {
  std::size_t position = 0;
  std::size_t bytes_min = 0;
  kafka::Offset next_offset{0};  // The batch at `position` starts here or later.
};

// What is known about the offsets in the bytes. A batch's CRC does not cover its base offset.
struct OffsetBounds {
  kafka::Offset start{0};
  kafka::Offset end{INT64_MAX / 2};
  // The offset index chose the first batch, so it does not start after the wanted offset.
  bool is_indexed = false;
  bool reaches_end_of_object = true;
};

struct SelectedBatches {
  base::ByteSpan records;
  // This is the offset after the last selected batch, and the bound for a search of aborted transactions.
  kafka::Offset end{-1};
  std::optional<MoreBytes> more;
};

// Selects the whole batches that answer `request`. REQUIRES: request.end is at most the SegmentRange's end.
base::Result<SelectedBatches> select_batches(base::ByteSpan bytes, const storage::ReadRequest& request,
                                             const OffsetBounds& bounds = {});

struct TimestampMatch {
  std::optional<storage::TimestampOffset> found;
  std::optional<MoreBytes> more;
};

// Finds the first record in [from, end) whose timestamp is at least `timestamp_ms`.
base::Result<TimestampMatch> find_timestamp(base::ByteSpan bytes, std::int64_t timestamp_ms,
                                            kafka::Offset from, kafka::Offset end,
                                            const OffsetBounds& bounds = {});

}  // namespace penstock::remote
