#include "broker/storage/segment_writer.h"

#include <fmt/format.h>

#include "broker/storage/segment_changes.h"

namespace penstock::storage {

namespace {

using base::Errc;

std::string cleaned_path(const LogFiles& log, Offset base, std::string_view suffix) {
  return log.path(base, suffix) + std::string(kCleanedSuffix);
}

base::Result<> write_synced(base::Disk& disk, const std::string& path, base::ByteSpan content) {
  TRY_ASSIGN(const auto file, disk.open(path, base::OpenMode::kTruncate));
  TRY(file->write_at(0, content));
  return file->sync();
}

// Under the mutex of `log`.
base::Result<> remove_cleaned(LogFiles& log) {
  for (; !log.cleaned.empty(); log.cleaned.pop_back()) {
    for (const std::string_view suffix : kSegmentSuffixes)
      TRY(log.disk.remove(cleaned_path(log, log.cleaned.back(), suffix)));
  }
  return {};
}

}  // namespace

std::shared_ptr<const void> begin_rewriting(std::shared_ptr<LogFiles> log) {
  if (log->is_rewritten.exchange(true)) return nullptr;
  const LogFiles* held = log.get();
  return {held, [log = std::move(log)](const void*) { log->is_rewritten = false; }};
}

base::Result<> remove_unused(LogFiles& log) {
  const std::lock_guard lock(log.mutex);
  if (log.is_log_gone || log.swaps_pending > 0) return {};
  return remove_cleaned(log);
}

base::Result<SegmentWriter> SegmentWriter::create(const Segment& first, const LogConfig& config) {
  const std::shared_ptr<LogFiles>& log = first.log_files();
  const std::lock_guard lock(log->mutex);
  if (log->is_log_gone) return base::fail(Errc::kConflict, log->directory + " is closed");
  // The files of that one must not be taken for those of an unused one.
  if (log->swaps_pending > 0)
    return base::fail(Errc::kUnavailable, log->directory + ": an earlier segment swap is still in progress");
  // A restart would take all that lie behind one of them for unfinished.
  TRY(remove_cleaned(*log));
  return open(log, first.base(), config);
}

base::Result<SegmentWriter> SegmentWriter::create_next(const Segment& written, Offset base,
                                                       const LogConfig& config) {
  const std::shared_ptr<LogFiles>& log = written.log_files();
  const std::lock_guard lock(log->mutex);
  if (log->is_log_gone) return base::fail(Errc::kConflict, log->directory + " is closed");
  return open(log, base, config);
}

// Under the mutex of `log`.
base::Result<SegmentWriter> SegmentWriter::open(const std::shared_ptr<LogFiles>& log, Offset base,
                                                const LogConfig& config) {
  log->cleaned.push_back(base);
  TRY_ASSIGN(auto file, log->disk.open(cleaned_path(*log, base, ".log"), base::OpenMode::kTruncate));
  return SegmentWriter(log, ActiveSegment(log, base, std::move(file), 0), config);
}

base::Result<> SegmentWriter::append(base::ByteSpan batches) {
  const std::int64_t position = segment_.size_bytes();
  // Index entries hold positions in 31 bits, and a batch can grow when the cleaner rewrites it.
  if (position + static_cast<std::int64_t>(batches.size()) > INT32_MAX)
    return base::fail(Errc::kLimitExceeded, fmt::format("segment {} would exceed 2 GiB", segment_.base()));
  kafka::BatchCursor cursor(batches);
  while (true) {
    TRY_ASSIGN(const auto batch, cursor.next());
    if (!batch) break;
    if (batch->base_offset() < next_ || batch->last_offset() - segment_.base() > INT32_MAX)
      return base::fail(
          Errc::kOutOfRange,
          fmt::format(
              "batch at offset {} is below the next offset {}, or too far above the segment's base offset {}",
              batch->base_offset(), next_, segment_.base()));
    segment_.add(*batch);
    next_ = batch->next_offset();
  }
  if (cursor.remaining() != 0)
    return base::fail(Errc::kCorrupt, "append: the data is empty or ends with a partial batch");
  TRY(segment_.file()->write_at(position, batches));
  if (auto job = segment_.write_back()) TRY(job->run());
  return {};
}

bool SegmentWriter::has_room(std::int64_t bytes, Offset last_offset) const {
  return !segment_.is_full_for(config_, bytes, last_offset, kafka::kNoTimestamp, 0);
}

base::Result<SegmentPtr> SegmentWriter::finish() {
  TRY(segment_.file()->sync());
  SegmentPtr segment = segment_.seal();
  TRY_ASSIGN(const OpenSegmentPtr open, segment->open());
  TRY_ASSIGN(const TimeIndex times, segment->times());
  base::Disk& disk = log_->disk;
  TRY(write_synced(disk, cleaned_path(*log_, segment->base(), ".index"), open->offsets.encode()));
  TRY(write_synced(disk, cleaned_path(*log_, segment->base(), ".timeindex"), times.encode()));
  if (!segment_.aborted().empty()) {
    TRY(write_synced(disk, cleaned_path(*log_, segment->base(), ".txnindex"),
                     encode_aborted(segment_.aborted())));
  }
  return segment;
}

}  // namespace penstock::storage
