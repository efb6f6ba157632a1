#include "broker/storage/active_segment.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>

#include "base/random.h"
#include "broker/storage/active_file.h"
#include "broker/storage/checked_scanner.h"
#include "broker/storage/logger.h"

namespace penstock::storage {

namespace {

// Even write-back: the kernel otherwise collects dirty pages and stalls everybody at once.
// It ends at a multiple of this, the largest folio, so that it never locks the one that the next append
// needs.
constexpr std::int64_t kWriteBackBytes = 2 << 20;

// Who writes to a part of a block makes the kernel read the rest of it first.
constexpr std::int64_t kBlockBytes = 4096;
// What was written last stays in memory for so long, even where that is scarce.
constexpr std::int64_t kWarmMs = 10'000;

// segment.ms less a random part, which Kafka too draws anew for each segment: logs that began together would
// roll, and be deleted, together for ever.
std::int64_t roll_after_ms(const LogConfig& config, std::string_view directory, Offset base) {
  const std::int64_t jitter_max = std::min(config.segment_jitter_ms, config.segment_ms);
  if (jitter_max <= 0) return config.segment_ms;
  const std::uint64_t log_seed = std::hash<std::string_view>{}(directory);
  base::SeededRandom random(config.jitter_seed ^ log_seed ^ static_cast<std::uint64_t>(base.value()));
  return config.segment_ms - static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(jitter_max)));
}

std::optional<std::int64_t> first_timestamp_of(base::File& file, std::int64_t size_bytes) {
  BatchScanner scanner(file, 0, size_bytes, BatchScanner::kLookupBytes);
  const auto batch = scanner.next();
  if (!batch || !*batch) return std::nullopt;
  return (*batch)->max_timestamp();
}

// Returns the size of the batches below `offset`. A corrupt header must not decide where the log is cut.
base::Result<std::int64_t> bytes_below(const Segment& segment, base::File& file, const OffsetIndex& offsets,
                                       Offset offset) {
  CheckedScanner scanner(file, {.base = segment.base(), .size_bytes = segment.size_bytes()},
                         BatchScanner::kLookupBytes);
  TRY(scanner.seek(offsets, std::max(segment.base(), offset - 1)));
  Offset reached = segment.base();
  while (true) {
    TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) return segment.size_bytes();
    // Whatever follows the batch that ends at `offset` is cut, so its state does not matter.
    if (reached == offset) return batch->position;
    reached = batch->next_offset;
    if (batch->is_guess || batch->state == CheckedBatch::State::kUnreadable)
      return base::fail(corruption_error(file, *batch));
    if (batch->next_offset > offset) return batch->position;
    if (batch->state == CheckedBatch::State::kCorrectable) TRY(write_correction(file, *batch));
  }
}

// None: the file is damaged, and the batches have to tell.
base::Result<std::optional<AbortedList>> readable_aborted(const Segment& segment) {
  auto found = segment.aborted();
  if (found) return std::move(*found);
  if (found.error().code() != base::Errc::kCorrupt) return base::fail(found.error());
  logger.warn("Rebuilding a transaction index from the log: {}", found.error().what());
  return std::nullopt;
}

}  // namespace

ActiveSegment::ActiveSegment(std::shared_ptr<LogFiles> log_files, Offset base,
                             std::shared_ptr<base::File> file, std::int64_t now_ms)
    : log_(std::move(log_files)),
      files_(std::make_shared<SegmentFiles>()),
      base_(base),
      file_(std::move(file)),
      offsets_(base),
      times_(base),
      created_ms_(now_ms) {
  files_->trusted_from = 0;
}

// --- Appending

bool ActiveSegment::is_full_for(const LogConfig& config, std::int64_t bytes, Offset last_offset,
                                std::int64_t max_timestamp, std::int64_t now_ms) const {
  if (last_offset - base_ > INT32_MAX) return true;
  if (size_bytes_ == 0) return false;
  const bool has_time = first_timestamp_.value_or(-1) >= 0 && max_timestamp >= 0;
  const std::int64_t since = created_ms_ == 0 ? now_ms : created_ms_;
  const std::int64_t waited = has_time ? max_timestamp - *first_timestamp_ : now_ms - since;
  return size_bytes_ + bytes > config.segment_bytes ||
         waited > roll_after_ms(config, log_->directory, base_) ||
         offsets_.is_full(config.segment_index_bytes) || times_.is_full(config.segment_index_bytes);
}

bool ActiveSegment::is_old(const LogConfig& config, std::int64_t now_ms) const {
  if (size_bytes_ == 0) return false;
  const std::int64_t since = first_timestamp_.value_or(-1) >= 0 ? *first_timestamp_ : created_ms_;
  return now_ms - since > roll_after_ms(config, log_->directory, base_);
}

void ActiveSegment::note_append(std::int64_t now_ms) {
  if (created_ms_ == 0) created_ms_ = now_ms;
  warm_ms_ = now_ms;
  are_indexes_closed_ = false;
  asked_for_age_ = nullptr;
}

bool ActiveSegment::is_cold(std::int64_t now_ms) const {
  if (size_bytes_ % kBlockBytes == 0 || now_ms - warm_ms_ < kWarmMs) return false;
  std::uint8_t last = 0;
  const auto read = file_->read_cached(size_bytes_ - 1, {&last, 1});
  return !read && read.error().code() == base::Errc::kUnavailable;
}

void ActiveSegment::note_timestamp(const kafka::RecordBatchView& batch) {
  if (batch.max_timestamp() > largest_.timestamp) largest_ = {batch.max_timestamp(), batch.last_offset()};
}

void ActiveSegment::add(const kafka::RecordBatchView& batch) {
  note_timestamp(batch);
  if (!first_timestamp_) first_timestamp_ = batch.max_timestamp();
  if (bytes_since_index_ > log_->index_interval_bytes.load(std::memory_order_relaxed)) {
    offsets_.append(batch.last_offset(), size_bytes_);
    times_.append(largest_.timestamp, largest_.offset);
    bytes_since_index_ = 0;
  }
  if (digest_) digest_->add(batch);
  const auto bytes = static_cast<std::int64_t>(batch.size_bytes());
  bytes_since_index_ += bytes;
  size_bytes_ += bytes;
}

void ActiveSegment::add_indexed(const kafka::RecordBatchView& batch) {
  note_timestamp(batch);
  bytes_since_index_ = static_cast<std::int64_t>(batch.size_bytes());
  size_bytes_ += bytes_since_index_;
}

void ActiveSegment::skip(std::int64_t bytes) {
  // The next batch gets an index entry, so that a read need not search for it.
  bytes_since_index_ = std::int64_t{log_->index_interval_bytes} + 1;
  size_bytes_ += bytes;
}

void ActiveSegment::add_aborted(const AbortedEntry& entry) {
  if (!aborted_.empty() && aborted_.back().last_offset >= entry.last_offset) return;
  aborted_.push_back(entry);
  is_aborted_unsaved_ = true;
}

// --- For others

SegmentPtr ActiveSegment::snapshot() const {
  SegmentContents contents;
  contents.open = std::make_shared<const OpenSegment>(file_, offsets_);
  contents.times = times_;
  contents.largest = largest_;
  contents.digest = digest_;
  contents.aborted = aborted_;
  contents.is_aborted_unsaved = is_aborted_unsaved_;
  return std::make_shared<const Segment>(log_, files_, base_, size_bytes_, std::move(contents));
}

base::Result<> ActiveSegment::move_to(Offset base, std::int64_t now_ms) {
  const std::string name = log_->path(base, ".log");
  TRY(log_->disk.rename(log_->path(base_, ".log"), name));
  files_->is_gone = true;
  TRY_ASSIGN(auto file, log_->open_active(base, base::OpenMode::kReadWrite));
  *this = ActiveSegment(log_, base, std::move(file), now_ms);
  return {};
}

SegmentPtr ActiveSegment::seal() {
  times_.append(largest_.timestamp, largest_.offset);
  return snapshot();
}

void ActiveSegment::rest() {
  auto file = std::make_shared<ActiveFile>(log_->disk, log_->path(base_, ".log"), log_->active_files, files_);
  rested_ = file;
  file_ = std::move(file);
  asked_for_age_ = nullptr;
}

std::shared_ptr<ActiveFile> ActiveSegment::resting_file() const {
  std::shared_ptr<ActiveFile> file = rested_.lock();
  return file && file == file_ && !file->is_open() ? file : nullptr;
}

const SegmentPtr& ActiveSegment::asked_for_age() {
  if (!asked_for_age_) asked_for_age_ = snapshot();
  return asked_for_age_;
}

// --- Jobs

std::optional<BackgroundJob> ActiveSegment::write_back() {
  const std::int64_t size = size_bytes_ - size_bytes_ % kWriteBackBytes;
  if (size <= written_back_) return std::nullopt;
  auto start = [file = file_, from = written_back_, size]() -> base::Result<> {
    file->start_write_back(from, size - from);
    return {};
  };
  written_back_ = size;
  return BackgroundJob{.what = fmt::format("failed to write back {}", file_->path()),
                       .run = std::move(start),
                       .may_block_appends = true};
}

std::optional<BackgroundJob> ActiveSegment::preallocate(const LogConfig& config) {
  // Only on request: fallocate holds the file's lock while it waits for the disk, and appends wait with it.
  if (!config.is_preallocated) return std::nullopt;
  const std::int64_t from = std::max(preallocated_, size_bytes_);
  const std::int64_t until = config.segment_bytes;
  if (until <= from) return std::nullopt;
  preallocated_ = until;
  auto reserve = [log_files = log_, files = files_, file = file_, from, until]() -> base::Result<> {
    const std::lock_guard lock(log_files->mutex);
    // What it had too much was given back.
    if (log_files->is_log_gone || files->is_gone || files->is_sealed) return {};
    if (auto done = file->preallocate(from, until - from); !done)
      logger.debug("Failed to preallocate segment space: {}", done.error().what());
    return {};
  };
  return BackgroundJob{fmt::format("failed to preallocate {}", file_->path()), std::move(reserve)};
}

std::optional<BackgroundJob> ActiveSegment::give_back_blocks() const {
  if (preallocated_ <= size_bytes_) return std::nullopt;
  auto cut = [log_files = log_, files = files_, file = file_, size = size_bytes_]() -> base::Result<> {
    const std::lock_guard lock(log_files->mutex);
    if (log_files->is_log_gone || files->is_gone) return {};
    files->is_sealed = true;
    return file->truncate(size);
  };
  return BackgroundJob{fmt::format("failed to release the preallocated space of {}", file_->path()),
                       std::move(cut)};
}

base::Result<> ActiveSegment::trim() {
  if (preallocated_ <= size_bytes_) return {};
  return file_->truncate(size_bytes_);
}

BackgroundJob ActiveSegment::save_indexes() const {
  auto write = [log_files = log_, files = files_, base = base_, offsets = offsets_, times = times_] {
    return log_files->write_indexes(*files, base, offsets, times);
  };
  return {fmt::format("failed to write indexes of {}", file_->path()), std::move(write)};
}

base::Result<> ActiveSegment::close_indexes() {
  if (are_indexes_closed_) return {};
  times_.append(largest_.timestamp, largest_.offset);
  return save_indexes().run();
}

BackgroundJob ActiveSegment::save_aborted() const {
  auto write = [log_files = log_, files = files_, base = base_, aborted = aborted_] {
    return log_files->write_aborted(*files, base, aborted);
  };
  return {fmt::format("failed to write the transaction index of {}", file_->path()), std::move(write)};
}

// --- Recovery and truncation

base::Result<ActiveSegment> ActiveSegment::open(const Segment& segment, bool is_clean, Offset trusted_end) {
  const std::shared_ptr<LogFiles>& files = segment.log_files();
  const std::int64_t size = segment.size_bytes();
  TRY_ASSIGN(auto file, files->open_active(segment.base(), base::OpenMode::kReadWrite));
  // A run that was killed could not give back the blocks that it had reserved.
  if (!is_clean) TRY(file->truncate(size));
  ActiveSegment active(files, segment.base(), std::move(file), 0);
  active.files_->trusted_from = active.preallocated_ = active.written_back_ = size;
  active.digest_.reset();
  const auto offsets = base::read_file(files->disk, files->path(segment.base(), ".index"), kSideFileBytesMax);
  const auto times =
      base::read_file(files->disk, files->path(segment.base(), ".timeindex"), kSideFileBytesMax);
  if (offsets && times) {
    bool is_intact = false;
    bool are_times_intact = false;
    active.offsets_ = OffsetIndex::decode(segment.base(), *offsets, size, &is_intact);
    active.times_ = TimeIndex::decode(segment.base(), *times, &are_times_intact);
    active.are_indexes_closed_ = is_clean && is_intact && are_times_intact;
  }
  // What was not flushed is checked whatever an index says of it.
  if (!is_clean) active.offsets_.truncate_to(trusted_end);
  active.rewind_to_last_index_entry();
  if (!active.do_indexes_match(size)) {
    logger.warn("Rebuilding the indexes of {}: they do not match the segment", segment.path());
    active.offsets_ = OffsetIndex(segment.base());
    active.are_indexes_closed_ = false;
    active.rewind_to_last_index_entry();
  }
  active.first_timestamp_ = first_timestamp_of(*active.file_, size);
  TRY_ASSIGN(auto aborted, readable_aborted(segment));
  active.take_aborted(std::move(aborted));
  // A run that was killed may have cut the log and not yet this index. Those that are still there come back
  // when producers are replayed.
  if (!is_clean) active.forget_aborted_from(trusted_end);
  return active;
}

// The log continues from the last entries of both indexes, so their batches must confirm them.
bool ActiveSegment::do_indexes_match(std::int64_t file_bytes) const {
  if (offsets_.is_empty()) return true;
  BatchScanner scanner(*file_, offsets_.last_position(), file_bytes, BatchScanner::kLookupBytes);
  const auto last = scanner.next();
  if (!last || !*last || (*last)->last_offset() != offsets_.last_offset()) return false;
  const std::int64_t timestamp = (*last)->max_timestamp();
  if (timestamp > times_.last_timestamp()) return false;
  if (times_.is_empty() ||
      (timestamp == times_.last_timestamp() && times_.last_offset() == offsets_.last_offset()))
    return true;
  const auto place = find_batch(*file_, offsets_, file_bytes, times_.last_offset(), MayWait::kYes);
  if (!place || !*place) return false;
  BatchScanner at_newest(*file_, (*place)->position, file_bytes, kafka::kBatchHeaderBytes);
  const auto newest = at_newest.next();
  return newest && *newest && (*newest)->max_timestamp() == times_.last_timestamp();
}

// The batch of the last entry is scanned again; entries of both indexes from it on come back in the scan.
void ActiveSegment::rewind_to_last_index_entry() {
  if (offsets_.is_empty()) {
    times_ = TimeIndex(base_);
  } else {
    times_.truncate_to(offsets_.last_offset() + 1);
  }
  size_bytes_ = scan_from();
  largest_ = {times_.last_timestamp(), times_.last_offset()};
}

void ActiveSegment::drop_last_index_entry() {
  offsets_.truncate_to(offsets_.last_offset());
  are_indexes_closed_ = false;
  rewind_to_last_index_entry();
}

base::Result<ActiveSegment> ActiveSegment::cut(const Segment& segment, std::shared_ptr<base::File> file,
                                               Offset offset) {
  const std::shared_ptr<LogFiles>& files = segment.log_files();
  TRY_ASSIGN(const OpenSegmentPtr open, segment.open());
  TRY_ASSIGN(const TimeIndex times, segment.times());
  TRY_ASSIGN(auto aborted, readable_aborted(segment));
  if (!file) {
    TRY_ASSIGN(file, files->open_active(segment.base(), base::OpenMode::kReadWrite));
  }
  TRY(file->size());  // It is open then, and cannot be taken for another.
  TRY_ASSIGN(const std::int64_t kept_bytes, bytes_below(segment, *file, open->offsets, offset));
  {
    const std::lock_guard lock(files->mutex);
    segment.files()->is_gone = true;
    TRY(files->manifest.forget(std::array{segment.base()}));
    // They speak of batches that are cut off.
    TRY(files->disk.remove(files->path(segment.base(), ".index")));
    TRY(files->disk.remove(files->path(segment.base(), ".timeindex")));
  }
  segment.let_go();
  ActiveSegment active(files, segment.base(), std::move(file), 0);
  active.size_bytes_ = kept_bytes;
  TRY(active.file_->truncate(active.size_bytes_));
  active.files_->trusted_from = active.preallocated_ = active.written_back_ = active.size_bytes_;
  active.digest_.reset();
  active.offsets_ = open->offsets;
  active.offsets_.truncate_to(offset);
  active.times_ = times;
  active.times_.truncate_to(offset);
  active.take_aborted(std::move(aborted));
  active.forget_aborted_from(offset);
  active.is_aborted_unsaved_ = true;
  active.first_timestamp_ = first_timestamp_of(*active.file_, active.size_bytes_);
  // Entries may be missing for the end of what is left, but none may be too large.
  active.largest_ = {active.times_.last_timestamp(), active.times_.last_offset()};
  BatchScanner scanner(*active.file_, active.scan_from(), active.size_bytes_, BatchScanner::kLookupBytes);
  while (true) {
    TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) return active;
    active.note_timestamp(*batch);
    active.bytes_since_index_ += static_cast<std::int64_t>(batch->size_bytes());
  }
}

void ActiveSegment::take_aborted(std::optional<AbortedList> found) {
  is_aborted_lost_ = is_aborted_unsaved_ = !found;
  if (found) aborted_ = std::move(*found);
}

void ActiveSegment::forget_aborted_from(Offset offset) {
  const auto* const first = std::find_if(aborted_.begin(), aborted_.end(), [&](const AbortedEntry& entry) {
    return entry.last_offset >= offset;
  });
  if (first == aborted_.end()) return;
  aborted_.truncate(static_cast<std::size_t>(first - aborted_.begin()));
  is_aborted_unsaved_ = true;
}

base::Result<> ActiveSegment::drop_rest() {
  const std::lock_guard lock(log_->mutex);
  TRY(log_->manifest.forget(std::array{base_}));
  TRY(file_->truncate(size_bytes_));
  TRY(file_->sync());
  are_indexes_closed_ = false;
  files_->trusted_from = size_bytes_;
  files_->index_entries_written = 0;
  TRY(log_->disk.remove(log_->path(base_, ".index")));
  return log_->disk.remove(log_->path(base_, ".timeindex"));
}

}  // namespace penstock::storage
