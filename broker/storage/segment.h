// One segment of a log as it was at one moment: bytes [0, size_bytes()) of its .log file, and the indexes
// over them. They never change, so it is shared by readers, look-ups, retention, the cleaner.
//
// What its files do not have yet (indexes of a segment that was just rolled or written anew) it holds in
// memory until they do; the rest is read when it is asked for.
//
// Lifetime: may outlive its place in the log, and the log. Who has opened it can read on after that.
// Threads:  any. What is not marked otherwise may wait for the disk.
// ERRORS:   kConflict: stale. The log was truncated, or the segment removed or replaced; the log's own view
//           of now says more. Else kIo, kCorrupt, kLimitExceeded (too many open files).
// On disk:  docs/internals/formats/segment.md, indexes.md.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

#include "base/disk.h"
#include "base/error.h"
#include "broker/storage/log_files.h"
#include "broker/storage/log_types.h"
#include "broker/storage/offset_index.h"
#include "broker/storage/segment_cache.h"
#include "broker/storage/segment_digest.h"
#include "broker/storage/segment_read.h"
#include "broker/storage/time_index.h"
#include "broker/storage/transaction_index.h"

namespace penstock::storage {

struct LargestTimestamp {
  std::int64_t timestamp = kafka::kNoTimestamp;
  Offset offset{-1};  // The last of the batch that has it.
};

// What a segment holds in memory while its files lack it.
struct SegmentContents {
  OpenSegmentPtr open;
  TimeIndex times;  // Complete: its last entry is the largest timestamp.
  LargestTimestamp largest;
  std::optional<SegmentDigest> digest;  // None: not known.
  AbortedList aborted;
  bool is_aborted_unsaved = false;
};

// When a sealed segment was last read again and found to be whole, and what its batches are to say.
struct SoundSegment {
  SegmentDigest digest;
  std::int64_t checked_ms = -1;  // -1: written by this process, and not read again since.
  friend bool operator==(const SoundSegment&, const SoundSegment&) = default;
};

class Segment {
 public:
  // As its files have it.
  Segment(std::shared_ptr<LogFiles> log, Offset base, std::int64_t size_bytes, bool has_aborted,
          std::int64_t missing_bytes = 0);
  // `files` is shared with whoever writes to them before.
  Segment(std::shared_ptr<LogFiles> log, std::shared_ptr<SegmentFiles> files, Offset base,
          std::int64_t size_bytes, SegmentContents contents, std::int64_t missing_bytes = 0);
  ~Segment();
  Segment(const Segment&) = delete;
  Segment& operator=(const Segment&) = delete;

  // Never wait.
  Offset base() const { return base_; }
  std::int64_t size_bytes() const { return size_bytes_; }
  // The file of an incomplete segment is shorter than the manifest records: its last batches are lost.
  bool is_incomplete() const { return missing_bytes_ > 0; }
  std::int64_t missing_bytes() const { return missing_bytes_; }
  // The segment is incomplete, or its transaction index is.
  bool needs_repair() const;
  // "<directory>/00000000000000000042.log", once it has that name.
  std::string path() const { return log_->path(base_, ".log"); }

  // What the manifest records once the segment is on disk. Never waits.
  ManifestEntry manifest_entry() const;

  // Hold it while you read.
  base::Result<OpenSegmentPtr> open() const;
  OpenSegmentPtr if_open() const;  // Never waits.
  base::Result<std::optional<Place>> find(Offset offset) const;

  // Where in the segment times begin; complete.
  base::Result<TimeIndex> times() const;
  base::Result<LargestTimestamp> largest_timestamp() const;
  // This is like largest_timestamp(), but trusts an intact time index if the records are in an unsupported
  // format. Do not use it to decide a deletion.
  base::Result<LargestTimestamp> largest_timestamp_for_lookup() const;
  // Of the newest record. Records without timestamps, and those that cannot be read, are as old as their
  // file.
  base::Result<std::int64_t> newest_ms() const;
  std::optional<std::int64_t> known_newest_ms() const;  // Never waits.

  // Transactions whose abort marker is here. ERRORS: kCorrupt (their file is damaged), kIo, kConflict.
  base::Result<AbortedList> aborted() const;
  std::optional<AbortedList> known_aborted() const;  // Never waits.
  // Makes aborted() fail until renew_aborted() is called, because the file lacks entries.
  void note_aborted_lost() const;

  // --- For who reads it again (segment_check.h)
  std::optional<SoundSegment> known_sound() const;  // Never waits. None: nobody has found it whole.
  void note_sound(const SoundSegment& sound) const;
  // One that neither fills the page cache nor is answered by it. ERRORS: kUnavailable (it has not got its
  // name yet).
  base::Result<std::unique_ptr<base::File>> open_uncached() const;
  // Writes the indexes anew from the batches.
  base::Result<> renew_indexes() const;
  // And the list of aborted transactions, with what the batches say (AbortedCheck).
  base::Result<> renew_aborted(const AbortedList& aborted) const;

  // The same segment with another list of them, which its file gets by save_side_files().
  base::Result<std::shared_ptr<const Segment>> with_aborted(AbortedList aborted) const;

  // Writes what only the memory has. Again is nothing; a segment that has gone is nothing.
  base::Result<> save_side_files() const;

  // Its file is another segment's from now on: who has it not open yet finds it stale.
  void let_go() const;

  const std::shared_ptr<LogFiles>& log_files() const { return log_; }
  const std::shared_ptr<SegmentFiles>& files() const { return files_; }

 private:
  friend class SegmentChanges;

  struct Memory {
    std::optional<LargestTimestamp> largest;
    std::optional<std::int64_t> newest_ms;
    std::optional<AbortedList> aborted;
    bool is_aborted_lost = false;
    bool are_times_verified = false;
    std::optional<SoundSegment> sound;
    std::shared_ptr<const SegmentContents> unsaved;
  };

  Memory memory() const;
  template <typename Field, typename Value>
  void remember(Field Memory::* field, Value value) const {
    const std::lock_guard lock(mutex_);
    memory_.*field = std::move(value);
  }
  void forget_unsaved() const;
  base::Result<> check_current() const;
  base::Result<std::shared_ptr<base::File>> open_file() const;
  base::Result<SegmentContents> rebuild_indexes(std::shared_ptr<base::File> file) const;
  base::Result<std::optional<std::int64_t>> scan_newest() const;
  base::Result<bool> is_time_index_wrong(const TimeIndex& times) const;

  const std::shared_ptr<LogFiles> log_;
  const std::shared_ptr<SegmentFiles> files_;
  const Offset base_;
  const std::int64_t size_bytes_;
  const std::int64_t missing_bytes_;
  mutable std::mutex mutex_;  // Nothing is waited for under it.
  mutable Memory memory_;
};

using SegmentPtr = std::shared_ptr<const Segment>;

}  // namespace penstock::storage
