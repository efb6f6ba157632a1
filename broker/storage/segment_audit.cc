#include "broker/storage/segment_audit.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/crc32c.h"
#include "base/metrics.h"
#include "broker/storage/batch_scanner.h"
#include "broker/storage/logger.h"
#include "broker/storage/producer_rebuild.h"
#include "broker/storage/segment_changes.h"
#include "broker/storage/unsupported_format.h"

namespace penstock::storage {

namespace {

base::Counter transaction_indexes_rebuilt("penstock_log_transaction_indexes_rebuilt_total",
                                          "Transaction indexes that had lost entries and were rebuilt when "
                                          "their log was opened.");

// Recreates the missing segments that can be repaired, and drops the manifest entries of the others.
base::Result<> restore_missing_segments(LogFiles& files, SegmentListing& listing, bool has_other_replicas) {
  const Offset first = listing.sizes.empty() ? Offset{0} : listing.sizes.begin()->first;
  const Offset last = listing.sizes.empty() ? Offset{-1} : listing.sizes.rbegin()->first;
  std::vector<Offset> outdated;
  for (const auto& [offset, entry] : files.manifest.entries()) {
    const auto found = listing.sizes.find(offset);
    if (found != listing.sizes.end()) {
      // The log continues at the end of the last segment, whatever it held before.
      if (offset == last && found->second < entry.size_bytes) outdated.push_back(offset);
      continue;
    }
    const std::string path = files.path(offset, ".log");
    if (entry.size_bytes > 0) logger.error("Segment {} is missing, but the broker did not delete it", path);
    if (entry.size_bytes == 0 || offset > last || (offset < first && !has_other_replicas)) {
      outdated.push_back(offset);
      continue;
    }
    TRY(files.disk.open(path, base::OpenMode::kCreate));
    listing.sizes[offset] = 0;
  }
  return files.manifest.forget(outdated);
}

// Rebuilds the transaction indexes of one log. It must be called in the order of the segments.
class TransactionIndexRebuild {
 public:
  TransactionIndexRebuild(const SegmentList& segments, Offset end) : end_(end) {
    view_.sealed_segments = segments;
  }

  // Returns the new content of the index, which keeps the entries of `content` unless that is corrupt.
  // ERRORS: kCorrupt (the batches are unreadable), kIo, kNoSpace, kLimitExceeded.
  base::Result<base::Bytes> rebuild(std::size_t i, const base::Bytes& content, bool is_corrupt) {
    const Segment& segment = *view_.segment(i);
    const LogFiles& files = *segment.log_files();
    if (segment.is_incomplete()) return base::fail(base::Errc::kCorrupt, "the segment is incomplete");
    if (std::exchange(next_, std::nullopt) != i ||
        files.disk.exists(files.path(segment.base(), ".snapshot"))) {
      TRY_ASSIGN(producers_, transactions_before(view_, i));
    }
    // Entries that are still there stay: compaction may have removed the batches of their transactions.
    bool is_intact = false;
    const AbortedList stored =
        is_corrupt ? AbortedList() : decode_aborted(content, segment.base(), &is_intact);
    std::map<Offset, AbortedEntry> by_marker;
    for (const AbortedEntry& entry : stored) by_marker.emplace(entry.last_offset, entry);
    TRY(scan(segment, by_marker));
    next_ = i + 1;
    if (is_intact && by_marker.size() == stored.size()) return content;
    AbortedList rebuilt;
    for (const auto& [marker, entry] : by_marker) rebuilt.push_back(entry);
    TRY(segment.renew_aborted(rebuilt));
    transaction_indexes_rebuilt.add();
    logger.warn("Rebuilt the transaction index of {}: it had {} valid entries of {}", segment.path(),
                stored.size(), rebuilt.size());
    return encode_aborted(rebuilt);
  }

 private:
  // Segment::open() is avoided here. It would write the offset index, whose absence must still be visible if
  // the process is killed before the transaction index is complete.
  base::Result<> scan(const Segment& segment, std::map<Offset, AbortedEntry>& by_marker) {
    TRY_ASSIGN(const auto file, segment.log_files()->disk.open(segment.path(), base::OpenMode::kRead));
    BatchScanner scanner(*file, 0, segment.size_bytes(), BatchScanner::kScanBytes);
    for (Offset next = segment.base(); next < end_;) {
      TRY_ASSIGN(const auto header, scanner.next());
      if (!header) break;
      kafka::RecordBatchView batch = *header;
      next = batch.next_offset();
      if (batch.is_control()) {
        TRY_ASSIGN(batch, scanner.whole());
        if (!batch.is_crc_valid())
          return base::fail(base::Errc::kCorrupt,
                            fmt::format("the transaction marker at offset {} is corrupt", next - 1));
      } else if (!batch.is_transactional()) {
        continue;
      }
      if (const auto entry = producers_.apply(batch)) by_marker.emplace(entry->last_offset, *entry);
    }
    return {};
  }

  LogView view_;
  const Offset end_;
  ProducerState producers_ = ProducerState::of_open_transactions();
  // The segment at whose start `producers_` stands.
  std::optional<std::size_t> next_;
};

base::Result<base::Bytes> read_aborted(const LogFiles& files, const SegmentListing& listing, Offset offset) {
  if (!listing.indexes.contains(segment_file_name(offset, ".txnindex"))) return base::Bytes();
  return base::read_file(files.disk, files.path(offset, ".txnindex"), kSideFileBytesMax);
}

// Returns the manifest's fields for at most `count_max` entries of a transaction index.
ManifestEntry describe_aborted(base::ByteSpan content, std::int64_t count_max = INT64_MAX) {
  const std::size_t count =
      std::min(content.size() / kAbortedEntryBytes, static_cast<std::size_t>(count_max));
  return {.aborted_count = static_cast<std::int64_t>(count),
          .aborted_crc = base::crc32c(content.first(count * kAbortedEntryBytes))};
}

// Returns whether the producer snapshot behind segment `i` shows that a transaction has ended in the log.
base::Result<bool> may_have_markers(const SegmentList& segments, std::size_t i,
                                    const SegmentListing& listing) {
  // Recovery replays the batches behind the newest snapshot anyway.
  if (listing.snapshots.empty() || *listing.snapshots.rbegin() <= segments[i]->base()) return false;
  const Offset end = i + 1 < segments.size() ? segments[i + 1]->base() : Offset{INT64_MAX};
  const Offset offset = *listing.snapshots.lower_bound(std::min(end, *listing.snapshots.rbegin()));
  const LogFiles& files = *segments[i]->log_files();
  const auto content = base::read_file(files.disk, files.path(offset, ".snapshot"), kSideFileBytesMax);
  if (!content) return base::fail(content.error());
  auto producers = ProducerState::of_open_transactions();
  const auto loaded = producers.load_snapshot(*content, offset);
  if (!loaded && loaded.error().code() == base::Errc::kUnsupported)
    return base::fail(unsupported_file(files.path(offset, ".snapshot"), loaded.error()));
  return !loaded || producers.has_loaded_markers();
}

// Returns the first segment whose transaction index is verified because the log has no manifest yet. A
// compacted log is verified in full, because the cleaner would destroy records. The scrubber verifies the
// rest of others.
std::size_t first_unproven(const LogFiles& files, const SegmentList& segments, bool is_compacted) {
  constexpr std::int64_t kVerifiedBytesMax = std::int64_t{1} << 30;
  std::size_t first = segments.size();
  if (!files.manifest.entries().empty()) return first;
  for (std::int64_t bytes = 0; first > 0 && (is_compacted || bytes < kVerifiedBytesMax);)
    bytes += segments[--first]->size_bytes();
  return first;
}

// Returns what the manifest must record for the transaction index of segment `i`.
base::Result<ManifestEntry> verify_aborted(const SegmentList& segments, std::size_t i,
                                           const SegmentListing& listing, bool is_unproven,
                                           TransactionIndexRebuild& rebuild) {
  const Segment& segment = *segments[i];
  const LogFiles& files = *segment.log_files();
  TRY_ASSIGN(const base::Bytes content, read_aborted(files, listing, segment.base()));
  const ManifestEntry found = describe_aborted(content);
  const auto known = files.manifest.entries().find(segment.base());
  bool is_corrupt = false;
  if (known != files.manifest.entries().end()) {
    const ManifestEntry& recorded = known->second;
    if (found.aborted_count >= recorded.aborted_count) {
      is_corrupt = recorded.aborted_crc >= 0 &&
                   describe_aborted(content, recorded.aborted_count).aborted_crc != recorded.aborted_crc;
      if (!is_corrupt) return found;
    }
  } else {
    // As in Kafka, a missing offset index puts the other indexes in doubt.
    const bool has_index = listing.indexes.contains(segment_file_name(segment.base(), ".index"));
    if (segment.size_bytes() == 0 || (has_index && !is_unproven)) return found;
  }
  const auto rebuilt = rebuild.rebuild(i, content, is_corrupt);
  if (rebuilt) return describe_aborted(*rebuilt);
  // Unsupported records in an older segment must not take the newer ones offline.
  const bool is_skipped = rebuilt.error().code() == base::Errc::kUnsupported && i + 1 < segments.size();
  if (!is_skipped && rebuilt.error().code() != base::Errc::kCorrupt) return base::fail(rebuilt.error());
  logger.error(
      "Failed to rebuild the transaction index of {}: {}. read_committed fetches and compaction fail "
      "until the segment is repaired.",
      segment.path(), rebuilt.error().what());
  segment.note_aborted_lost();
  // The next start must not trust the file either.
  return is_corrupt ? known->second : ManifestEntry{.aborted_count = found.aborted_count + 1};
}

// Returns whether records are missing in front of the segment's last one. Truncation cannot cause that.
base::Result<bool> is_sparse(const Segment& segment) {
  TRY_ASSIGN(const auto file, segment.log_files()->disk.open(segment.path(), base::OpenMode::kRead));
  BatchScanner scanner(*file, 0, segment.size_bytes(), BatchScanner::kScanBytes);
  for (Offset next = segment.base();;) {
    const auto batch = scanner.next();
    if (!batch && batch.error().code() != base::Errc::kCorrupt) return base::fail(batch.error());
    if (!batch || !*batch) return false;
    if ((*batch)->next_offset() - next != (*batch)->count()) return true;
    next = (*batch)->next_offset();
  }
}

// Kafka leaves the gapless file in place when it compacts a log. Gaps between segments would then look like
// losses once the topic is no longer compacted.
base::Result<> verify_gapless(LogFiles& files, const SegmentList& segments) {
  for (std::size_t i = 0; i + 1 < segments.size(); ++i) {
    const auto end = end_of_segment(files.disk, files.path(segments[i]->base(), ""), "", segments[i]->base());
    if (!end && end.error().code() == base::Errc::kUnsupported) continue;
    if (!end && end.error().code() != base::Errc::kCorrupt) return base::fail(end.error());
    if (!end || *end >= segments[i + 1]->base()) continue;
    for (const std::size_t candidate : std::set<std::size_t>{0, i, i + 1}) {
      TRY_ASSIGN(const bool is_compacted, is_sparse(*segments[candidate]));
      if (is_compacted) return files.expect_gaps();
    }
  }
  return {};
}

SegmentList make_segments(const std::shared_ptr<LogFiles>& files, const SegmentListing& listing) {
  SegmentList segments;
  for (const auto& [offset, size] : listing.sizes) {
    const auto known = files->manifest.entries().find(offset);
    const std::int64_t expected = known == files->manifest.entries().end() ? 0 : known->second.size_bytes;
    const bool has_aborted = listing.indexes.contains(segment_file_name(offset, ".txnindex"));
    segments.push_back(std::make_shared<const Segment>(files, offset, size, has_aborted,
                                                       std::max<std::int64_t>(expected - size, 0)));
    if (size >= expected) continue;
    logger.error(
        "Segment {} has {} of its {} bytes. Fetches of the missing offsets fail until it is repaired "
        "from another replica.",
        files->path(offset, ".log"), size, expected);
  }
  return segments;
}

}  // namespace

base::Result<SegmentList> audit_segments(const std::shared_ptr<LogFiles>& files, SegmentListing& listing,
                                         const AuditOptions& options) {
  if (listing.has_manifest) TRY(files->manifest.load());
  TRY(restore_missing_segments(*files, listing, options.has_other_replicas));
  SegmentList segments = make_segments(files, listing);
  if (files->is_gapless && files->manifest.entries().empty() && options.replayed_from > Offset{0})
    TRY(verify_gapless(*files, segments));
  TransactionIndexRebuild rebuild(segments, options.replayed_from);
  ManifestEntries verified;
  const std::size_t unproven_from = first_unproven(*files, segments, options.is_compacted);
  for (std::size_t i = 0; i < segments.size() && segments[i]->base() < options.replayed_from; ++i) {
    TRY_ASSIGN(const bool is_unproven, i < unproven_from ? false : may_have_markers(segments, i, listing));
    TRY_ASSIGN(const ManifestEntry aborted, verify_aborted(segments, i, listing, is_unproven, rebuild));
    const bool is_flushed = i + 1 < segments.size() && segments[i + 1]->base() <= options.replayed_from;
    // The active segment of a log without transactions needs no entry.
    if (!is_flushed && !is_unproven && aborted.aborted_count == 0 &&
        !files->manifest.entries().contains(segments[i]->base()))
      continue;
    verified[segments[i]->base()] = {.size_bytes = is_flushed ? segments[i]->size_bytes() : 0,
                                     .aborted_count = aborted.aborted_count,
                                     .aborted_crc = aborted.aborted_crc};
  }
  TRY(files->manifest.record(verified));
  return segments;
}

base::Result<bool> ends_before(base::Disk& disk, const std::string& directory, Offset offset) {
  TRY_ASSIGN(const auto entries, disk.list(directory));
  Offset last{-1};
  for (const auto& entry : entries) {
    if (!entry.name.ends_with(".log")) continue;
    const std::string_view stem = std::string_view(entry.name).substr(0, entry.name.find('.'));
    last = std::max(last, parse_segment_file_name(stem).value_or(last));
  }
  if (last >= offset) return false;
  if (last < Offset{0}) return true;
  const auto end = end_of_segment(disk, directory + "/" + segment_file_name(last, ""), "", last);
  // Nothing shows a loss, and only this log fails to open.
  if (!end && end.error().code() == base::Errc::kUnsupported) return false;
  if (!end && end.error().code() != base::Errc::kCorrupt) return base::fail(end.error());
  return !end || *end < offset;
}

}  // namespace penstock::storage
