#include "broker/remote/log_inspection.h"

#include <utility>

#include <fmt/format.h>
#include "base/assert.h"

#include "broker/storage/producer_rebuild.h"

namespace penstock::remote {

namespace {

base::Result<LocalSegment> inspect_segment(const storage::Segment& segment, Offset end, std::int64_t now_ms) {
  LocalSegment facts{.start = segment.base(),
                     .end = end,
                     .size_bytes = segment.size_bytes(),
                     .needs_repair = segment.needs_repair()};
  const auto newest_ms = segment.newest_ms();
  if (!newest_ms && newest_ms.error().code() != base::Errc::kCorrupt &&
      newest_ms.error().code() != base::Errc::kUnsupported)
    return base::fail(newest_ms.error());
  if (newest_ms) facts.newest_ms = *newest_ms;
  if (facts.newest_ms > now_ms) {
    // A segment that is being replaced has no file under its name. It then stays until the next check.
    const auto modified_ms = segment.log_files()->disk.modified_ms(segment.path());
    if (modified_ms) facts.modified_ms = *modified_ms;
  }
  return facts;
}

std::string snapshot_path(const storage::Segment& segment) {
  return segment.log_files()->path(segment.base(), ".snapshot");
}

base::Result<bool> has_snapshot(const storage::Segment& segment) {
  const auto content =
      base::read_file(segment.log_files()->disk, snapshot_path(segment), storage::kSideFileBytesMax);
  if (!content && content.error().code() != base::Errc::kNotFound) return base::fail(content.error());
  return content && storage::ProducerState::of_open_transactions().load_snapshot(*content, segment.base());
}

// storage::snapshot_before() assumes that nothing precedes the first local segment.
base::Result<base::Bytes> proven_snapshot_before(const storage::LogView& view, std::size_t index) {
  bool is_known = view.segment(0)->base() <= view.log_start;
  for (std::size_t i = index + 1; !is_known && i-- > 0;) {
    TRY_ASSIGN(is_known, has_snapshot(*view.segment(i)));
  }
  if (is_known) return storage::snapshot_before(view, index);
  return base::fail(base::Errc::kCorrupt,
                    fmt::format("the open transactions are unknown, because {} is missing or corrupt",
                                snapshot_path(*view.segment(0))));
}

}  // namespace

Lineage lineage_of(const storage::Log& log) {
  return {log.epochs(), log.log_start_offset(), log.local_start_offset(), log.log_end_offset()};
}

base::Result<LocalLog> inspect_log(const storage::LogView& view, Lineage lineage, std::int64_t now_ms) {
  LocalLog log{
      .lineage = std::move(lineage), .high_watermark = view.high_watermark, .last_stable = view.last_stable};
  for (std::size_t i = 0; i < view.size(); ++i) {
    const storage::Segment& segment = *view.segment(i);
    TRY_ASSIGN(const LocalSegment facts, inspect_segment(segment, view.end_of(i), now_ms));
    log.segments.push_back(facts);
    if (facts.end <= view.high_watermark) {
      log.committed_bytes += facts.size_bytes;
    } else if (facts.start < view.high_watermark) {
      TRY_ASSIGN(const storage::OpenSegmentPtr open, segment.open());
      log.committed_bytes += open->offsets.lookup(view.high_watermark);
    }
  }
  return log;
}

base::Result<IndexFiles> read_index_files(const storage::LogView& view, const Lineage& lineage,
                                          std::size_t index) {
  BASE_ASSERT(index + 1 < view.size(), "only sealed segments are uploaded");
  const storage::Segment& segment = *view.segment(index);
  TRY_ASSIGN(const storage::OpenSegmentPtr open, segment.open());
  TRY_ASSIGN(const storage::TimeIndex times, segment.times());
  TRY_ASSIGN(const storage::AbortedList aborted, segment.aborted());
  TRY_ASSIGN(base::Bytes snapshot, proven_snapshot_before(view, index + 1));
  storage::LeaderEpochCache epochs = lineage.epochs;
  epochs.truncate_from_end(view.end_of(index));
  const std::string checkpoint = epochs.encode();
  return IndexFiles{.offsets = open->offsets.encode(),
                    .times = times.encode(),
                    .producer_snapshot = std::move(snapshot),
                    .leader_epochs = {checkpoint.begin(), checkpoint.end()},
                    .transactions = storage::encode_aborted(aborted)};
}

base::Result<> ensure_producer_snapshots(const storage::LogView& view, Offset until) {
  for (std::size_t i = 1; i < view.size() && view.segment(i)->base() <= until; ++i) {
    const storage::Segment& segment = *view.segment(i);
    TRY_ASSIGN(const bool is_there, has_snapshot(segment));
    if (is_there) continue;
    TRY_ASSIGN(const base::Bytes snapshot, proven_snapshot_before(view, i));
    TRY(base::write_file_atomically(segment.log_files()->disk, snapshot_path(segment), snapshot));
  }
  return {};
}

}  // namespace penstock::remote
