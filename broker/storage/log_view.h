// A log as it was at one moment: its segments and its bounds. What takes long (look-ups by time, cold reads,
// loads, the cleaner) holds one on the blocking pool, while the log goes on on its reactor.
//
// Who comes back with a result looks whether Log::generation() is still that of the view: if not, the log was
// truncated meanwhile, and what was read may be another's. kConflict says the same earlier, and also that a
// segment was removed or replaced: a new view has what is there now.
//
// Made by Log::view(). A copy is cheap.
// Lifetime: may outlive the log; a removed segment's bytes stay on the disk as long as somebody holds it
// open.
//           So let go of it on the blocking pool: the last one to close a removed file waits for that.
// Threads:  any; the functions below that return a Result may wait for the disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "broker/storage/segment_list.h"

namespace penstock::storage {

struct LogView {
  SegmentList sealed_segments;
  SegmentPtr active;  // What was appended to, as it was.
  Offset log_start{0};
  Offset local_start{0};  // The functions below see nothing before it: see Log::local_start_offset().
  Offset log_end{0};
  Offset high_watermark{0};
  Offset last_stable{0};
  std::uint64_t generation = 0;
  // The log was never compacted, so a missing offset is corruption.
  bool is_gapless = false;
  // Reads compare the leader epoch of a batch with this history, which may be null.
  std::shared_ptr<const LeaderEpochCache> epochs{};

  // All but the active one.
  std::span<const SegmentPtr> sealed() const { return sealed_segments.all(); }
  // With the active one, at the end.
  std::size_t size() const { return sealed_segments.size() + 1; }
  const SegmentPtr& segment(std::size_t i) const {
    return i < sealed_segments.size() ? sealed_segments[i] : active;
  }
  // Where the next one begins.
  Offset end_of(std::size_t i) const { return i + 1 < size() ? segment(i + 1)->base() : log_end; }
  // The result borrows the view's leader epochs.
  SegmentFacts facts_of(std::size_t i) const;
  // The one whose range holds `offset`; the first for what lies below it.
  std::size_t index_of(Offset offset) const;

  // ERRORS: kOutOfRange (from is below the local log start or above the log end).
  base::Result<ReadResult> read(const ReadRequest& request) const;
  // The first record whose timestamp is at or after `timestamp`; nullopt when there is none.
  base::Result<std::optional<TimestampOffset>> offset_for_timestamp(std::int64_t timestamp) const;
  // The record with the largest timestamp; nullopt when the log is empty.
  base::Result<std::optional<TimestampOffset>> offset_of_max_timestamp() const;
  // Aborted transactions that overlap [from, end).
  base::Result<std::vector<AbortedTransaction>> aborted_transactions(Offset from, Offset end) const;
};

// Returns the first record of `batch` that is at or after both `timestamp` and `from`. ERRORS: kCorrupt.
base::Result<std::optional<TimestampOffset>> find_timestamp_in_batch(const kafka::RecordBatchView& batch,
                                                                     std::int64_t timestamp, Offset from);

// Call this when a read finds no batch at `offset` or behind it in a sealed segment.
// ERRORS: kCorrupt unless compaction explains that.
base::Result<> check_gap_at_end(const Segment& segment, Offset offset, bool is_gapless);

// A read that meets the end of a file early fails with kConflict, which asks for a retry. For a sealed
// segment that the log still has, that is corruption instead. Other errors are returned unchanged.
base::Error classify_read_error(const Segment& segment, const base::Error& error);

}  // namespace penstock::storage
