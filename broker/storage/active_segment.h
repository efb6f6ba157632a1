// The segment that a log appends to: its file, and indexes over what is there.
//
// An append does not allocate here, but for the growth of the indexes. Others see the segment as snapshot().
//
// Threads: the log's reactor; open(), cut() and what the jobs do wait for the disk and run anywhere.
// Source:  LogSegment of Kafka (when a segment is full, what its indexes hold).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "broker/storage/log_config.h"
#include "broker/storage/segment.h"
#include "broker/storage/segment_digest.h"
#include "kafka/record_batch.h"

namespace penstock::storage {

class ActiveFile;

class ActiveSegment {
 public:
  ActiveSegment() = default;  // Of a log that is not open yet.
  // A new one, whose file is empty.
  ActiveSegment(std::shared_ptr<LogFiles> log, Offset base, std::shared_ptr<base::File> file,
                std::int64_t now_ms);
  // A file of an earlier run with the indexes that it has, as far as they fit the file below `trusted_end`.
  // What lies behind the last entry is to be scanned: scan_from(). ERRORS: kIo, kLimitExceeded.
  static base::Result<ActiveSegment> open(const Segment& segment, bool is_clean, Offset trusted_end);
  // The log's last segment once `offset` and all behind it is cut off. `segment` is gone then. `file`: open
  // for writing, or null. ERRORS: kIo, kCorrupt, kLimitExceeded.
  static base::Result<ActiveSegment> cut(const Segment& segment, std::shared_ptr<base::File> file,
                                         Offset offset);

  Offset base() const { return base_; }
  std::int64_t size_bytes() const { return size_bytes_; }
  const std::shared_ptr<base::File>& file() const { return file_; }
  SegmentFiles& files() const { return *files_; }
  const OffsetIndex& offsets() const { return offsets_; }
  const AbortedList& aborted() const { return aborted_; }

  // --- Appending
  // Whether a batch of such a size, last offset and time belongs to the next segment.
  bool is_full_for(const LogConfig& config, std::int64_t bytes, Offset last_offset,
                   std::int64_t max_timestamp, std::int64_t now_ms) const;
  bool is_old(const LogConfig& config, std::int64_t now_ms) const;  // segment.ms has passed.
  void note_append(std::int64_t now_ms);                            // Before add().
  // Whether a write behind its end may have to read the block before, since nothing was written for long.
  bool is_cold(std::int64_t now_ms) const;
  void note_warm(std::int64_t now_ms) { warm_ms_ = now_ms; }
  // The next batch is in the file, at size_bytes().
  void add(const kafka::RecordBatchView& batch);
  void add_aborted(const AbortedEntry& entry);

  // --- For others
  SegmentPtr snapshot() const;
  // An empty one whose offsets do not fit what comes next: its file gets another name. ERRORS: kIo.
  base::Result<> move_to(Offset base, std::int64_t now_ms);
  // Makes it a sealed segment, whose side files are still to be saved. Of this object only file() is of use
  // then.
  SegmentPtr seal();
  // Closes its file; file() is opened again by who needs it. REQUIRES: it is flushed.
  void rest();
  // Its file while that is not open; else null.
  std::shared_ptr<ActiveFile> resting_file() const;
  // The snapshot that retention asks how old it is; the same until something is appended.
  const SegmentPtr& asked_for_age();

  // --- Jobs
  // Even write-back and reserved blocks, where they are due. What a sealed file has too much is given back.
  std::optional<BackgroundJob> write_back();
  std::optional<BackgroundJob> preallocate(const LogConfig& config);
  std::optional<BackgroundJob> give_back_blocks() const;
  base::Result<> trim();  // The same, now. Waits for the disk.
  // So that a restart after a crash need not scan what is there now.
  BackgroundJob save_indexes() const;
  // For a log that closes: complete, unless they are on the disk already.
  base::Result<> close_indexes();
  bool is_aborted_unsaved() const { return is_aborted_unsaved_; }
  BackgroundJob save_aborted() const;
  void aborted_saved() { is_aborted_unsaved_ = false; }

  // --- Recovery
  std::int64_t scan_from() const { return offsets_.is_empty() ? 0 : offsets_.last_position(); }
  // The batch of the last index entry, scanned again.
  void add_indexed(const kafka::RecordBatchView& batch);
  // Passes bytes of the file that are not a batch.
  void skip(std::int64_t bytes);
  // Moves scan_from() back by one entry. REQUIRES: scan_from() > 0, and no batch was added.
  void drop_last_index_entry();
  // Cuts off what the file has behind size_bytes(), for good, and indexes that may speak of it.
  base::Result<> drop_rest();
  // Transactions whose marker lies there.
  void forget_aborted_from(Offset offset);
  // The newest snapshot of producers from which on all batches here tell what was aborted, where `known` is
  // one that tells the rest. It is an earlier one when the list was damaged.
  Offset producers_known_until(Offset known) const {
    return is_aborted_lost_ ? std::min(known, base_) : known;
  }

 private:
  void take_aborted(std::optional<AbortedList> found);
  void rewind_to_last_index_entry();
  bool do_indexes_match(std::int64_t file_bytes) const;
  void note_timestamp(const kafka::RecordBatchView& batch);

  std::shared_ptr<LogFiles> log_;
  std::shared_ptr<SegmentFiles> files_;
  Offset base_{-1};
  std::shared_ptr<base::File> file_;
  std::weak_ptr<ActiveFile> rested_;  // The same, once it has rested.
  std::int64_t size_bytes_ = 0;
  OffsetIndex offsets_;
  TimeIndex times_;
  LargestTimestamp largest_;
  std::optional<SegmentDigest> digest_ = SegmentDigest();  // None: of a part of the file it is not known.
  AbortedList aborted_;
  bool is_aborted_unsaved_ = false;
  bool is_aborted_lost_ = false;  // On the disk, and to be made anew from the batches.
  std::int64_t bytes_since_index_ = 0;
  std::optional<std::int64_t> first_timestamp_;  // segment.ms is measured from it.
  std::int64_t created_ms_ = 0;
  std::int64_t warm_ms_ = 0;  // When its end was last known to be in memory.
  std::int64_t preallocated_ = 0;
  std::int64_t written_back_ = 0;
  // Both indexes are on disk as the last run closed them, and nothing has changed since.
  bool are_indexes_closed_ = false;
  SegmentPtr asked_for_age_;
};

}  // namespace penstock::storage
