// Finds where the last N records of several partitions start.
//
// Compaction and transactions leave offsets without records, so the records must be counted. The caller
// reads the windows that this class requests, which move backward and grow. Across partitions the newest
// timestamps win, and each partition contributes an unbroken run that reaches its end.
//
// Bounds:  it keeps N positions, and for each partition at most N more while a window is read.
// Threads: one.
#pragma once

#include <compare>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <queue>
#include <vector>

#include "cli/records/record_range.h"

namespace penstock::cli {

class LastRecords {
 public:
  // REQUIRES: every range has an end, and the count is positive.
  LastRecords(const std::vector<OffsetRange>& ranges, std::int64_t count);

  // Returns what to read next, or nothing once the result is known. The earlier windows must have been read.
  std::vector<OffsetRange> next_windows();
  // Notes a record of the current windows. Each partition's records come in the order of their offsets.
  void add(std::int32_t partition, std::int64_t offset, std::int64_t timestamp);
  // Returns the ranges that hold exactly the last records. Call it once.
  std::vector<OffsetRange> take_result();

 private:
  struct Position {
    std::int64_t timestamp, offset;
    std::int32_t partition;
    friend auto operator<=>(const Position&, const Position&) = default;
  };
  struct Lane {
    OffsetRange range;
    std::int64_t unread_end = 0;
    std::int64_t window_size = 0;
    std::int64_t oldest_timestamp = INT64_MAX;
    bool is_outranked = false;  // One of its records is not among the last, so no earlier one is.
    std::deque<Position> window{};
  };

  void rank_window(Lane& lane);

  const std::size_t count_;
  std::map<std::int32_t, Lane> lanes_;
  std::priority_queue<Position, std::vector<Position>, std::greater<>> newest_;
};

}  // namespace penstock::cli
