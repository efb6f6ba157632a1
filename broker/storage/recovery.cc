// Opening a LogState: what is on disk, and after a crash how much of it is whole.
#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "broker/storage/batch_scanner.h"
#include "broker/storage/log_state.h"
#include "broker/storage/logger.h"
#include "broker/storage/producer_rebuild.h"
#include "broker/storage/segment_audit.h"
#include "kafka/record_validation.h"

namespace penstock::storage {

namespace {

using base::Errc;

bool strip_suffix(std::string_view& name, std::string_view suffix) {
  if (!name.ends_with(suffix)) return false;
  name.remove_suffix(suffix.size());
  return true;
}

// The checksum of a batch covers neither its offset nor its epoch. Where one of them jumps, what comes next
// tells whether that is right; behind the last batch one flipped bit is told from what compaction leaves out.
bool is_misplaced(const kafka::RecordBatchView& batch, BatchScanner behind, Offset expected,
                  LeaderEpoch epoch, bool may_have_gaps) {
  if (batch.base_offset() == expected && batch.leader_epoch() == epoch) return false;
  if (batch.leader_epoch() < epoch) return true;
  const auto next = behind.next();
  if (next && *next) {
    return (*next)->base_offset() < batch.next_offset() || (*next)->leader_epoch() < batch.leader_epoch();
  }
  const auto left_out = static_cast<std::uint64_t>(batch.base_offset().value() ^ expected.value());
  return !may_have_gaps && std::has_single_bit(left_out);
}

}  // namespace

base::Result<> LogState::load() {
  TRY(files->disk.create_directories(options.directory));
  TRY(load_file_names());
  log_start = options.log_start_offset;
  flushed.set_recovery_point(options.recovery_point);
  TRY(load_epochs());
  // Their removal was under way when the last run ended.
  std::size_t below_start = 0;
  while (below_start + 1 < sealed.size() && sealed[below_start + 1]->base() <= log_start) ++below_start;
  drop_front(below_start);
  if (sealed.empty()) {
    TRY(files->disk.open(options.directory + "/" + std::string(kGaplessFile), base::OpenMode::kCreate));
    files->is_gapless = true;
    TRY(create_active(log_start, 0));
    if (log_start == Offset{0} && !options.is_quorum_log) flushed.defer_names();
    log_end = log_start;
  } else {
    // Recovery after a crash changes the file's modification time.
    if (!options.is_clean) last_write_ms = written_by_ms(*sealed.all().back(), options.opened_ms);
    TRY(recover_segments());
  }
  local_start = std::max(log_start, first_base());
  if (!config.is_tiered && options.is_config_current) log_start = local_start;
  if (log_end < log_start) {
    logger.warn("Deleting all segments of {}: the log end offset {} is smaller than the log start offset {}",
                options.directory, log_end, log_start);
    TRY(admit(DeletionReason::kRecovery, DeletionKind::kAll, first_base(), log_end));
    std::vector<SegmentPtr> all = sealed.replace(0, sealed.size());
    all.push_back(active.snapshot());
    flushed.truncate_to(log_end, Offset{0});
    TRY(remove_now(std::move(all)));
    TRY(create_active(log_start, 0));
    log_end = log_start;
  }
  TRY(check_committed_end());
  const bool is_clean = options.is_clean && report.was_clean;
  flushed.note_recovered(report.scanned_bytes);
  flushed.set_recovery_point(is_clean ? log_end : std::min(options.recovery_point, log_end));
  high_watermark = std::clamp(options.high_watermark, local_start, log_end);
  if (options.cleaned_until) cleaned_until = std::min(*options.cleaned_until, log_end);
  epochs.truncate_from_end(log_end);
  epochs.truncate_from_start(log_start);
  if (epochs.has_changed()) jobs.push_back(epochs.save());
  if (!options.has_producer_state) return {};
  const Offset snapshot_max = std::min(producers_known_until, flushed.recovery_point());
  // Only the snapshot at the first segment knows the producers of the records in remote storage.
  return rebuild_producers(log_start < local_start ? std::max(snapshot_max, first_base()) : snapshot_max);
}

base::Result<> LogState::load_file_names() {
  TRY_ASSIGN(auto entries, files->disk.list(options.directory));
  const auto is_unfinished = [](const base::DirectoryEntry& entry) {
    return entry.name.ends_with(kSwapSuffix) || entry.name.ends_with(kCleanedSuffix);
  };
  if (std::ranges::any_of(entries, is_unfinished)) {
    TRY(complete_swaps(files->disk, options.directory));
    TRY_ASSIGN(entries, files->disk.list(options.directory));
  }
  SegmentListing listing;
  for (const auto& entry : entries) {
    std::string_view name = entry.name;
    const std::string full = options.directory + "/" + entry.name;
    listing.has_manifest |= name == kManifestFile;
    if (entry.is_directory || name == kManifestFile) continue;
    if (name.ends_with(kDeletedSuffix) || name.ends_with(".tmp")) {
      TRY(files->disk.remove(full));
    } else if (strip_suffix(name, ".log")) {
      TRY_ASSIGN(const Offset base, parse_segment_file_name(name));
      TRY_ASSIGN(auto file, files->disk.open(full, base::OpenMode::kRead));
      TRY_ASSIGN(listing.sizes[base], file->size());
    } else if (strip_suffix(name, ".snapshot")) {
      TRY_ASSIGN(const Offset offset, parse_segment_file_name(name));
      listing.snapshots.insert(offset);
    } else if (name == kGaplessFile) {
      files->is_gapless = true;
    } else if (name == kMissingRecordsFile) {
      is_missing_records = true;
    } else if (name.ends_with("index")) {
      listing.indexes.insert(entry.name);
    }
  }
  snapshots.set_offsets({listing.snapshots.begin(), listing.snapshots.end()});
  const AuditOptions audit{.replayed_from = options.is_clean ? Offset{INT64_MAX} : options.recovery_point,
                           .has_other_replicas = options.has_other_replicas,
                           .is_compacted = config.may_be_compacted()};
  TRY_ASSIGN(sealed, audit_segments(files, listing, audit));
  report.needs_repair = std::ranges::any_of(sealed.all(), &Segment::needs_repair);
  for (const std::string& name : listing.indexes) {
    auto base = parse_segment_file_name(std::string_view(name).substr(0, name.find('.')));
    if (!base || !listing.sizes.contains(*base)) TRY(files->disk.remove(options.directory + "/" + name));
  }
  return {};
}

base::Result<> LogState::load_epochs() {
  TRY_ASSIGN(const bool is_known, epochs.load());
  // Without a recovery point all batches are scanned anyway.
  const bool is_scanned = !options.is_clean && options.recovery_point == Offset{0};
  if (is_known && (epochs.all().latest() || is_scanned)) return {};
  for (const SegmentPtr& segment : sealed.all()) {
    TRY_ASSIGN(auto file, files->disk.open(segment->path(), base::OpenMode::kRead));
    BatchScanner scanner(*file, 0, segment->size_bytes(), BatchScanner::kScanBytes);
    auto batch = scanner.next();
    for (; batch && *batch; batch = scanner.next())
      epochs.assign((*batch)->leader_epoch(), (*batch)->base_offset());
    if (!batch && batch.error().code() == Errc::kUnsupported && segment != sealed.all().back()) continue;
    if (!batch && batch.error().code() != Errc::kCorrupt) return base::fail(batch.error());
  }
  return {};
}

// No crash explains a log that ends before records that were both flushed and committed. The checkpoints that
// prove the loss are about to be lowered, so a file keeps the fact until the records are fetched again.
base::Result<> LogState::check_committed_end() {
  const Offset committed = std::min(options.recovery_point, options.high_watermark);
  if (log_end >= committed) return {};
  logger.error("Log {} ends at offset {}, but it had committed records up to offset {}", options.directory,
               log_end, committed);
  is_missing_records = true;
  TRY(files->disk.open(options.directory + "/" + std::string(kMissingRecordsFile), base::OpenMode::kCreate));
  return files->disk.sync_directory(options.directory);
}

// Makes every segment from the recovery point on active in turn, and scans it. A bad batch ends the log
// there.
base::Result<> LogState::recover_segments() {
  report.was_clean = options.is_clean;
  // From the last flushed batch on: if its segment was cut just before the crash, the cut may not have
  // lasted.
  const Offset last_flushed = std::max(options.recovery_point - 1, Offset{0});
  std::size_t first = options.is_clean ? sealed.size() - 1 : sealed.index_of(last_flushed);
  // The recovery point may lag. An incomplete segment was flushed, so it does not end the log.
  for (std::size_t i = first; i < sealed.size(); ++i) {
    if (sealed[i]->is_incomplete()) first = i + 1;
  }
  std::vector<SegmentPtr> found = sealed.replace(first, sealed.size() - first);
  std::size_t next = 0;
  while (true) {
    const Segment& segment = *found[next++];
    const bool is_last = next == found.size();
    log_end = segment.base();
    TRY(recover_active(segment, is_last ? Offset{INT64_MAX} : found[next]->base()));
    if (!is_last && report.bad_position < 0) check_gap(found[next]->base());
    if (is_last || report.bad_position >= 0) break;
    const SegmentPtr whole = active.seal();
    TRY(whole->save_side_files());
    flushed.note_sealed(whole, active.file());
    sealed.push_back(whole);
  }
  std::vector<SegmentPtr> dropped(found.begin() + static_cast<std::ptrdiff_t>(next), found.end());
  if (dropped.empty()) return {};
  for (const SegmentPtr& segment : dropped) {
    report.dropped_bytes += segment->size_bytes();
    report.is_mid_log |= segment->size_bytes() > 0;
  }
  logger.error(
      "Log recovery of {} is deleting the segments from offset {} onward, because they follow corrupt or "
      "missing batches",
      options.directory, dropped.front()->base());
  TRY(admit(DeletionReason::kRecovery, DeletionKind::kTail, dropped.front()->base(), kafka::kNoOffset));
  TRY(remove_now(std::move(dropped)));
  // A second crash must not bring them back behind what is appended from now on.
  return files->disk.sync_directory(options.directory);
}

// The last batches of a segment may be lost although the next segment is there. Only compaction leaves holes:
// where there may be such, as in all that Kafka has written, everything behind them stays.
void LogState::check_gap(Offset next_base) {
  if (log_end >= next_base || next_base <= options.recovery_point || may_have_gaps()) return;
  report.bad_file = active.file()->path();
  report.bad_position = active.size_bytes();
  report.reason = fmt::format("the segment ends at offset {}, but the next segment starts at offset {}",
                              log_end, next_base);
}

// The active segment and the log's end, from the files of its last segment so far.
base::Result<> LogState::recover_active(const Segment& segment, Offset limit) {
  TRY_ASSIGN(active, ActiveSegment::open(segment, options.is_clean, options.recovery_point));
  producers_known_until = active.producers_known_until(producers_known_until);
  while (true) {
    const std::int64_t from = active.scan_from();
    TRY_ASSIGN(const auto damage, scan_active(segment, limit));
    if (!damage) return {};
    if (from == 0 || active.size_bytes() > from) return cut_active(segment.size_bytes(), *damage);
    // The first batch is damaged, and only the batch before it tells where the log ends.
    active.drop_last_index_entry();
  }
}

// Adds the batches from the last index entry on. If it stops before the segment's end, it returns why.
base::Result<std::optional<std::string>> LogState::scan_active(const Segment& segment, Offset limit) {
  const bool is_crc_checked = !options.is_clean;
  const std::int64_t from = active.scan_from();
  BatchScanner scanner(*active.file(), from, segment.size_bytes(),
                       is_crc_checked ? BatchScanner::kScanBytes : BatchScanner::kLookupBytes);
  Offset expected = segment.base();
  LeaderEpoch epoch{-1};
  while (true) {
    const auto header = scanner.next();
    if (!header) {
      // Only damage is cut off. A read that failed says nothing of what is there.
      if (header.error().code() != Errc::kCorrupt) return base::fail(header.error());
      return header.error().what();
    }
    if (!*header) return std::optional<std::string>();
    kafka::RecordBatchView batch = **header;
    const bool is_indexed = scanner.position() == from && from > 0;
    if (batch.base_offset() < expected || batch.last_offset() >= limit ||
        batch.last_offset() - segment.base() > INT32_MAX) {
      return fmt::format("offset {} is out of order", batch.base_offset());
    }
    if (is_crc_checked) {
      TRY_ASSIGN(batch, scanner.whole());
      if (auto sound = kafka::check_batch(batch); !sound) return sound.error().what();
      if (is_indexed) expected = batch.base_offset();  // The index confirms the offset, but not the epoch.
      BatchScanner behind(*active.file(), scanner.next_position(), segment.size_bytes(),
                          BatchScanner::kLookupBytes);
      if (is_misplaced(batch, std::move(behind), expected, epoch, may_have_gaps())) {
        return fmt::format(
            "unexpected batch at offset {} with leader epoch {} after offset {} with leader epoch {}",
            batch.base_offset(), batch.leader_epoch(), expected - 1, epoch);
      }
      epoch = batch.leader_epoch();
      report.scanned_bytes += static_cast<std::int64_t>(batch.size_bytes());
    }
    if (is_indexed) {
      active.add_indexed(batch);
    } else {
      active.add(batch);
    }
    epochs.assign(batch.leader_epoch(), batch.base_offset());
    report.last_batch = batch.base_offset();
    log_end = expected = batch.next_offset();
  }
}

// At its size so far; the file has more.
base::Result<> LogState::cut_active(std::int64_t file_bytes, const std::string& reason) {
  const std::int64_t position = active.size_bytes();
  report.was_clean = false;
  report.bad_file = active.file()->path();
  report.bad_position = position;
  report.reason = reason;
  report.dropped_bytes += file_bytes - position;
  // With a valid batch behind them the bad bytes are damage, and not a torn tail.
  TRY_ASSIGN(const auto next, find_valid_batch(*active.file(), position + 1, file_bytes));
  report.is_mid_log |= next.has_value();
  if (report.is_mid_log) {
    logger.error(
        "Corruption found in segment {} at position {}: {}. Truncating the log there, which also discards "
        "the valid batches after it ({} bytes).",
        report.bad_file, position, reason, report.dropped_bytes);
  } else {
    logger.warn(
        "Found an incomplete or invalid write at the end of segment {} at position {}: {}. Truncating {} "
        "bytes.",
        report.bad_file, position, reason, report.dropped_bytes);
  }
  TRY(admit(DeletionReason::kRecovery, DeletionKind::kTail, log_end, kafka::kNoOffset));
  TRY(active.drop_rest());
  active.forget_aborted_from(log_end);
  return files->disk.sync_directory(options.directory);
}

base::Result<> LogState::rebuild_producers(Offset snapshot_max) {
  TRY_ASSIGN(auto rebuilt, storage::rebuild_producers(view(), snapshots.offsets(), snapshot_max,
                                                      producers.empty_copy(), last_write_ms));
  take_producers(std::move(rebuilt));
  return {};
}

}  // namespace penstock::storage
