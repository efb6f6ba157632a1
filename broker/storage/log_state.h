// The inside of a Log, shared by the log_*.cc files that implement it. Not for other modules.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/storage/active_segment.h"
#include "broker/storage/epoch_history.h"
#include "broker/storage/flush_state.h"
#include "broker/storage/log.h"
#include "broker/storage/log_files.h"
#include "broker/storage/producer_eviction.h"
#include "broker/storage/producer_snapshots.h"
#include "broker/storage/producer_state.h"
#include "broker/storage/segment_changes.h"
#include "broker/storage/segment_list.h"
#include "broker/storage/tail_cache.h"

namespace penstock::storage {

struct RebuiltProducers;
class Truncation;

struct LogState {
  explicit LogState(LogOptions o);

  LogOptions options;
  std::shared_ptr<LogFiles> files;
  std::shared_ptr<SegmentChanges> changes;
  LogConfig config;
  SegmentList sealed;
  ActiveSegment active;
  Offset log_start{0};
  Offset local_start{0};  // log_start <= local_start <= high_watermark <= log_end
  Offset log_end{0};
  Offset high_watermark{0};
  std::uint64_t committed_generation = next_log_generation();
  std::optional<Offset> cleaned_until;
  FlushState flushed;
  EpochHistory epochs;
  ProducerState producers;
  ProducerEviction eviction{*this};
  ProducerSnapshots snapshots;
  TailCache tail;
  std::optional<base::Bytes> held;  // The active segment ends with these bytes, but its file does not yet.
  std::vector<BackgroundJob> jobs;
  std::shared_ptr<Truncation> truncation;  // While it is there, `active` and `producers` are of before.
  std::optional<base::Error> poison;
  RecoveryReport report;
  bool is_missing_records = false;
  Offset producers_known_until{INT64_MAX};  // At the start: see ActiveSegment.
  std::int64_t last_write_ms = INT64_MAX;   // At the start: no batch has arrived later.

  // --- Small helpers (log_state.cc)
  Offset first_base() const { return sealed.empty() ? active.base() : sealed[0]->base(); }
  // Where the sealed segment `i` ends.
  Offset end_of(std::size_t i) const { return i + 1 < sealed.size() ? sealed[i + 1]->base() : active.base(); }
  bool is_segment_base(Offset offset) const;
  // Compaction leaves out batches. Who is no longer compacted has the gaps still, and so has who copied them.
  bool may_have_gaps() const {
    if (options.is_quorum_log) return false;
    return config.may_be_compacted() || options.cleaned_until.has_value() || !files->is_gapless;
  }
  // Call this before a gap enters the log. The next flush makes it durable.
  base::Result<> expect_gaps();
  Offset last_stable() const;
  LogView view() const;
  base::Result<> check_usable() const;
  // Passes the deletion gate with the facts of this log.
  base::Result<> admit(DeletionReason reason, DeletionKind kind, Offset from, Offset to) const;
  // ERRORS: kUnavailable: a truncation is to be finished first.
  base::Result<> check_whole() const;
  std::unexpected<base::Error> poisoned_by(const base::Error& error);

  // --- Segments (log_segments.cc)
  base::Result<> create_active(Offset base, std::int64_t now_ms);
  void seal_active(Offset new_base);  // Queues the jobs that write its files.
  // ERRORS: kLimitExceeded and kNoSpace leave the log as it was. Others poison it.
  base::Result<> roll_to(Offset new_base, std::int64_t now_ms);
  // The first `count` sealed segments are no longer part of the log; a job takes their files away. REQUIRES:
  // no segment of these names is made before changes->run().
  void drop_front(std::size_t count);
  // Takes the files of segments away that are in no list any more. Waits for the disk.
  base::Result<> remove_now(std::vector<SegmentPtr> segments);
  // What does `changes`, and removes the files of `old`: at once, or in a job of its own that comes later.
  BackgroundJob apply_changes(std::string what, std::vector<Offset> old);
  void take_producers(RebuiltProducers rebuilt);

  // --- Jobs (log_flush.cc)
  BackgroundJob save_producers(Offset offset);
  // The job records `segments`, and with `is_checkpoint` the active segment where that is needed. Run it
  // after they are flushed.
  BackgroundJob save_manifest(std::vector<SegmentPtr> segments, bool is_checkpoint) const;
  void queue(std::optional<BackgroundJob> job) {
    if (job) jobs.push_back(std::move(*job));
  }

  // --- Recovery (recovery.cc)
  // The last run is known to have flushed the batches below this offset.
  Offset flushed_end() const { return options.is_clean ? Offset{INT64_MAX} : options.recovery_point; }
  base::Result<> load();
  base::Result<> load_file_names();
  base::Result<> load_epochs();
  base::Result<> check_committed_end();
  base::Result<> recover_segments();
  void check_gap(Offset next_base);
  base::Result<> recover_active(const Segment& segment, const SegmentFacts& facts);
  base::Result<std::optional<std::string>> scan_active(const SegmentFacts& facts);
  base::Result<> cut_active(std::int64_t file_bytes, const std::string& reason);
  base::Result<> rebuild_producers(Offset snapshot_max);
};

}  // namespace penstock::storage
