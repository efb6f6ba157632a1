#include "broker/storage/cleaner/cleaning_run.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/saturating.h"

namespace penstock::storage {

namespace {

using base::Errc;
using kafka::RecordBatchView;

// More than a request may bring. A length that damage made so large is not worth the memory to find out.
constexpr std::size_t kBatchBytesMax = 128 << 20;
constexpr std::size_t kWriteBytes = 256 << 10;
// What opening a segment counts as.
constexpr std::int64_t kSegmentCost = 64 << 10;

// Returns the disk space that batches take in a segment, including index entries and partly used blocks.
std::int64_t space_for(std::int64_t batch_bytes, std::size_t aborted_transactions, const LogConfig& config) {
  constexpr std::int64_t kIndexEntryBytes = 8 + 12;  // One entry in .index and one in .timeindex.
  constexpr std::int64_t kAbortedEntryBytes = 34;
  constexpr std::int64_t kLastBlocksBytes = 16 << 10;  // One block for each of the four files.
  const auto interval = std::max<std::int64_t>(config.index_interval_bytes, kafka::kBatchHeaderBytes);
  return batch_bytes + batch_bytes / interval * kIndexEntryBytes +
         static_cast<std::int64_t>(aborted_transactions) * kAbortedEntryBytes + kLastBlocksBytes;
}

}  // namespace

CleaningRun::CleaningRun(LogView view, const CleaningPlan& plan, CleaningOptions options)
    : view_(std::move(view)),
      plan_(plan),
      options_(std::move(options)),
      newest_(plan.from, options_.map_bytes_max, options_.map_load_max, options_.hash_key),
      filter_(
          newest_, options_.producers,
          {.now_ms = options_.now_ms,
           .delete_retention_ms = options_.config.compaction.delete_retention_ms,
           .end = plan.end,
           .decompressed_bytes_max = options_.decompressed_bytes_max,
           .is_last_of_evicted = [this](const RecordBatchView& batch) { return is_last_of_evicted(batch); }}),
      source_(view_.index_of(plan.from)) {
  filter_.retain_deletions_from(options_.retain_deletions_from);
  if (plan.dirty_bytes == 0) begin_writing();
}

CleaningRun::~CleaningRun() {
  if (!has_written_) return;
  output_.reset();
  // What cannot be removed now the next writer or the next start removes.
  std::ignore = remove_unused(*view_.active->log_files());
}

base::Result<std::optional<CleaningRun::Replacement>> CleaningRun::advance(std::int64_t bytes) {
  close_replaced();
  if (!evicted_) TRY(open_evicted_producers());
  if (phase_ == Phase::kMap) {
    TRY(read_keys(bytes));
    return std::nullopt;
  }
  if (phase_ == Phase::kWrite) return write(bytes);
  return std::nullopt;
}

Offset CleaningRun::cleaned_until() const {
  return std::max(plan_.from, std::min(newest_.end(), skipped_from_));
}

// The view keeps replaced segments alive, and a deleted file occupies the disk for as long as it is open.
void CleaningRun::close_replaced() {
  for (const SegmentPtr& segment : std::exchange(handed_over_, {})) {
    if (segment->files()->is_gone) segment->let_go();
  }
}

// A producer that was not in memory when the run began is in one of these files by now.
base::Result<> CleaningRun::open_evicted_producers() {
  LogFiles& log = *view_.active->log_files();
  TRY_ASSIGN(const std::vector<ProducerFile> files, list_producer_files(log, options_.now_ms));
  const base::Result<> opened = evicted_.emplace(log, files).open_all();
  return opened || opened.error().code() == Errc::kCorrupt ? base::Result<>{} : opened;
}

// A batch whose producer cannot be looked up keeps its header.
bool CleaningRun::is_last_of_evicted(const RecordBatchView& batch) {
  if (std::exchange(looked_up_, batch.producer_id()) != batch.producer_id())
    found_ = evicted_->find(batch.producer_id());
  if (!found_) return true;
  const std::optional<ProducerEntry>& entry = *found_;
  return entry && is_last_of(entry->last(), batch);
}

// --- Reading -----------------------------------------------------------------------------------------------

base::Result<> CleaningRun::open_source(std::int64_t from) {
  // A rewritten segment would look complete, and would no longer be repaired.
  if (source()->is_incomplete())
    return base::fail(Errc::kCorrupt, source()->path() + " is missing batches and must be repaired first");
  TRY_ASSIGN(open_, source()->open());
  scanner_.emplace(*open_->file, from, source()->size_bytes(), BatchScanner::kScanBytes);
  next_offset_ = source()->base();
  return {};
}

base::Result<std::optional<RecordBatchView>> CleaningRun::next_batch() {
  TRY_ASSIGN(const auto header, scanner_->next());
  if (!header) return std::nullopt;
  const auto failure = [this](Errc code, std::string_view why) {
    return base::fail(code,
                      fmt::format("{} at position {}: {}", open_->file->path(), scanner_->position(), why));
  };
  if (header->size_bytes() > kBatchBytesMax)
    return failure(Errc::kLimitExceeded, "the batch is too large for the log cleaner");
  // Offsets are not under the checksum.
  if (header->base_offset() < next_offset_ || header->next_offset() > view_.end_of(source_))
    return failure(Errc::kCorrupt, "the batch's offsets are out of order or outside the segment");
  next_offset_ = header->next_offset();
  auto batch = scanner_->whole();
  if (!batch) return base::fail(batch.error().context(open_->file->path()));
  stats_.bytes_read += static_cast<std::int64_t>(batch->size_bytes());
  return *batch;
}

// An entry's last stable offset says where the transactions begin that end after it.
base::Result<> CleaningRun::load_aborted(CleanedTransactions& into) {
  for (aborted_from_ = std::max(aborted_from_, source_);
       aborted_from_ < view_.size() && aborted_until_ < view_.end_of(source_); ++aborted_from_) {
    TRY_ASSIGN(const AbortedList aborted, view_.segment(aborted_from_)->aborted());
    for (const AbortedEntry& entry : aborted) {
      into.add_aborted({&entry, 1});
      aborted_until_ = std::max(aborted_until_, entry.last_stable_offset);
    }
  }
  return {};
}

// --- The map -----------------------------------------------------------------------------------------------

base::Result<> CleaningRun::read_keys(std::int64_t bytes) {
  while (bytes > 0) {
    if (!scanner_) {
      TRY(load_aborted(transactions_));
      TRY_ASSIGN(const auto first, source()->find(plan_.from));
      TRY(open_source(first ? first->position : source()->size_bytes()));
    }
    TRY_ASSIGN(const auto batch, next_batch());
    if (!batch) {
      newest_.set_end(view_.end_of(source_));
      scanner_.reset();
      bytes -= kSegmentCost;
      if (++source_ < plan_.segments) continue;
      begin_writing();
      return {};
    }
    bytes -= static_cast<std::int64_t>(batch->size_bytes());
    auto has_room = add_keys(*batch, transactions_, decompressor_, options_.decompressed_bytes_max, newest_);
    if (!has_room) return base::fail(has_room.error().context(open_->file->path()));
    if (!*has_room) {  // The rest is for the next run.
      begin_writing();
      return {};
    }
  }
  return {};
}

void CleaningRun::begin_writing() {
  phase_ = Phase::kWrite;
  newest_.complete();
  transactions_ = {};
  scanner_.reset();
  source_ = 0;
  aborted_from_ = 0;
  aborted_until_ = Offset{0};
}

// --- Writing -----------------------------------------------------------------------------------------------

bool CleaningRun::is_source(std::size_t i) const {
  return i < plan_.segments && view_.segment(i)->base() < newest_.end();
}

base::Result<std::optional<CleaningRun::Replacement>> CleaningRun::write(std::int64_t bytes) {
  while (bytes > 0) {
    if (!scanner_) {
      TRY(begin_source());
      bytes -= kSegmentCost;
    }
    TRY_ASSIGN(const auto batch, next_batch());
    if (!batch) return measurement_ ? end_measurement() : end_source();
    bytes -= static_cast<std::int64_t>(batch->size_bytes());
    if (batch->max_timestamp() >= 0) oldest_ms_ = std::min(oldest_ms_, batch->max_timestamp());
    TRY(measurement_ ? measure(*batch) : keep(*batch));
  }
  return std::nullopt;
}

base::Result<> CleaningRun::begin_source() {
  if (!output_) oldest_ms_ = INT64_MAX;
  TRY(load_aborted(filter_.transactions()));
  // With this much space the result fits even if the batches grow, so the extra read is not needed.
  if (options_.free_bytes() < 2 * source()->size_bytes() + options_.headroom_bytes_max)
    measurement_ = Measurement{.transactions_before = filter_.transactions()};
  return open_source(0);
}

base::Result<> CleaningRun::measure(const RecordBatchView& batch) {
  if (auto done = filter_.filter(batch, kept_); !done)
    return base::fail(done.error().context(open_->file->path()));
  measurement_->kept_bytes += static_cast<std::int64_t>(kept_.size());
  measurement_->has_changes |= !std::ranges::equal(kept_, batch.bytes());
  kept_.clear();
  return {};
}

base::Result<std::optional<CleaningRun::Replacement>> CleaningRun::end_measurement() {
  Measurement measured = std::move(*measurement_);
  measurement_.reset();
  const std::int64_t added =
      space_for(measured.kept_bytes, filter_.transactions().take_aborted().size(), options_.config);
  const std::int64_t written = output_ ? output_->size_bytes() : 0;
  const std::int64_t needed = added + std::min(written + added, options_.headroom_bytes_max);
  const std::int64_t free = options_.free_bytes();
  if (free >= needed && (output_ || measured.has_changes || fits_with_next())) {
    filter_.transactions() = std::move(measured.transactions_before);
    TRY(open_source(0));
    return std::nullopt;
  }
  if (output_) {
    // Replacing the earlier sources frees their space. This source is then measured again.
    filter_.transactions() = std::move(measured.transactions_before);
    scanner_.reset();
    return finish_output();
  }
  if (measured.has_changes && !shortage_) {
    shortage_ = base::Error(Errc::kNoSpace, fmt::format("{} needs {} bytes of free disk space, but has {}",
                                                        source()->path(), needed, free));
    skipped_from_ = source()->base();
    // The skipped segment may hold records that later tombstones delete.
    filter_.retain_deletions_from(skipped_from_);
  }
  next_source();
  return std::nullopt;
}

base::Result<> CleaningRun::keep(const RecordBatchView& batch) {
  const base::ByteSpan bytes = batch.bytes();
  if (const std::int64_t position = scanner_->position(); position < changed_at_) {
    kept_.insert(kept_.end(), bytes.begin(), bytes.end());
  } else if (position == changed_at_) {
    kept_.insert(kept_.end(), changed_.begin(), changed_.end());
  } else {
    if (auto done = filter_.filter(batch, kept_); !done)
      return base::fail(done.error().context(open_->file->path()));
    if (!output_) {
      const bool is_unchanged =
          kept_.size() == bytes.size() && std::equal(kept_.begin(), kept_.end(), bytes.data());
      changed_.swap(kept_);
      kept_.clear();
      return is_unchanged ? base::Result<>{} : begin_output(position);
    }
  }
  return flush_kept(kWriteBytes);
}

base::Result<> CleaningRun::begin_output(std::int64_t changed_at) {
  has_written_ = true;
  TRY_ASSIGN(output_, SegmentWriter::create(*source(), options_.config));
  changed_at_ = changed_at;
  return open_source(0);
}

base::Result<> CleaningRun::flush_kept(std::size_t bytes_max) {
  if (kept_.size() <= bytes_max) return {};
  // Producers and other cleaner threads may have used the space that was free when this source began.
  const std::int64_t headroom = std::min(output_->size_bytes(), options_.headroom_bytes_max) / 2;
  if (options_.free_bytes() < static_cast<std::int64_t>(kept_.size()) + headroom)
    return base::fail(Errc::kNoSpace,
                      fmt::format("the disk filled up while {} was cleaned", source()->path()));
  TRY(output_->append(kept_));
  stats_.bytes_written += static_cast<std::int64_t>(kept_.size());
  kept_.clear();
  return {};
}

// A large segment of which everything stays is not worth a copy.
bool CleaningRun::fits_with_next() const {
  if (!is_source(source_ + 1)) return false;
  const std::int64_t size = source()->size_bytes();
  return size < options_.config.segment_bytes / 2 &&
         size + view_.segment(source_ + 1)->size_bytes() <= options_.config.segment_bytes &&
         view_.end_of(source_ + 1) - source()->base() <= INT32_MAX;
}

base::Result<bool> CleaningRun::is_as_young_as_next() const {
  const LogConfig& config = options_.config;
  if (!is_source(source_ + 1) || !config.is_deleted || config.retention_ms < 0) return true;
  TRY_ASSIGN(const std::int64_t newest, view_.segment(source_ + 1)->newest_ms());
  return oldest_ms_ == INT64_MAX || base::saturating_sub(newest, oldest_ms_) <= config.segment_ms;
}

base::Result<std::optional<CleaningRun::Replacement>> CleaningRun::end_source() {
  TRY_ASSIGN(const bool is_of_one_age, is_as_young_as_next());
  if (!output_ && is_of_one_age && fits_with_next()) {
    TRY(begin_output(source()->size_bytes()));
    return std::nullopt;
  }
  const std::vector<AbortedEntry> aborted = filter_.transactions().take_aborted();
  if (output_) {
    TRY(flush_kept(0));
    for (const AbortedEntry& entry : aborted) output_->add_aborted(entry);
    replaced_.push_back(source());
  }
  next_source();
  if (!output_) return std::nullopt;
  if (!is_done() && is_of_one_age && output_->has_room(source()->size_bytes(), view_.end_of(source_) - 1))
    return std::nullopt;
  return finish_output();
}

void CleaningRun::next_source() {
  changed_at_ = -1;
  scanner_.reset();
  open_.reset();
  if (!is_source(++source_)) phase_ = Phase::kDone;
}

base::Result<std::optional<CleaningRun::Replacement>> CleaningRun::finish_output() {
  TRY_ASSIGN(SegmentPtr written, output_->finish());
  output_.reset();
  for (const SegmentPtr& segment : replaced_) stats_.bytes_freed += segment->size_bytes();
  stats_.bytes_freed -= written->size_bytes();
  handed_over_ = replaced_;
  return Replacement{.old = std::exchange(replaced_, {}), .by = std::move(written)};
}

}  // namespace penstock::storage
