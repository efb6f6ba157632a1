#include "broker/storage/segment_mend.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "broker/storage/producer_rebuild.h"

namespace penstock::storage {

namespace {

using base::Errc;
using kafka::RecordBatchView;

constexpr std::size_t kWriteBytes = 256 << 10;

base::Bytes empty_batch(Offset offset, LeaderEpoch epoch) {
  base::Bytes batch(kafka::kBatchHeaderBytes);
  std::uint8_t* const at = batch.data();
  constexpr auto kLength = static_cast<std::int32_t>(kafka::kBatchHeaderBytes - kafka::kBatchLogOverhead);
  base::store_be(at + kafka::kBatchLengthAt, kLength);
  at[kafka::kBatchMagicAt] = kafka::kBatchMagic;
  base::store_be(at + kafka::kBatchBaseTimestampAt, kafka::kNoTimestamp);
  base::store_be(at + kafka::kBatchMaxTimestampAt, kafka::kNoTimestamp);
  base::store_be(at + kafka::kBatchProducerIdAt, std::int64_t{-1});
  base::store_be(at + kafka::kBatchProducerEpochAt, std::int16_t{-1});
  base::store_be(at + kafka::kBatchBaseSequenceAt, kafka::kNoSequence);
  kafka::set_base_offset(batch, offset);
  kafka::set_leader_epoch(batch, epoch);
  kafka::rewrite_crc(batch);
  return batch;
}

// A batch that begins far behind the one before may have a damaged offset, which no checksum covers. Then
// what comes next begins before it.
bool is_in_order(const RecordBatchView& batch, base::ByteSpan rest, Offset high_watermark) {
  const bool is_last = rest.size() < sizeof(std::int64_t);
  return batch.base_offset() < high_watermark &&
         (is_last || Offset(base::load_be<std::int64_t>(rest.data())) > batch.base_offset());
}

}  // namespace

base::Result<MendPlan> plan_mend(const Log& log, const SegmentPtr& damaged, std::vector<Damage> damage) {
  LogView view = log.view();
  const auto sealed = view.sealed();
  const auto found = std::ranges::find(sealed, damaged);
  if (found == sealed.end()) return base::fail(Errc::kConflict, damaged->path() + " was deleted or replaced");
  auto last = static_cast<std::size_t>(found - sealed.begin());
  MendPlan plan{.old = {damaged}, .missing = std::move(damage), .config = log.config()};
  plan.is_compacted = log.config().may_be_compacted() || log.cleaned_until().has_value();
  if (plan.is_compacted) {
    // Where that is not known, all may have been.
    const Offset compacted = log.cleaned_until().value_or(view.high_watermark);
    while (last + 1 < sealed.size() && view.end_of(last) < compacted) ++last;
    plan.old.assign(sealed.begin(), sealed.begin() + static_cast<std::ptrdiff_t>(last) + 1);
    plan.missing = {{.from = sealed.front()->base(), .to = view.end_of(last), .reason = {}}};
  }
  for (Damage& stretch : plan.missing) stretch.from = std::max(stretch.from, view.local_start);
  plan.end = view.end_of(last);
  plan.epochs = SegmentCheck::epochs_of(log, plan.old.front()->base(), plan.end);
  if (plan.end > view.high_watermark)
    return base::fail(Errc::kUnavailable, damaged->path() + " has records above the high watermark");
  plan.first = plan.is_compacted ? 0 : last;
  plan.view = std::move(view);
  return plan;
}

SegmentMend::~SegmentMend() {
  if (!has_written_) return;
  writer_.reset();
  // What cannot be removed now the next writer or the next start removes.
  std::ignore = remove_unused(*plan_.old.front()->log_files());
}

// --- What is sound -----------------------------------------------------------------------------------------

base::Result<> SegmentMend::begin() {
  const Segment& first = *plan_.old.front();
  has_written_ = true;
  TRY(begin_transactions());
  TRY_ASSIGN(writer_, SegmentWriter::create(first, plan_.config));
  next_ = first.base();
  return {};
}

base::Result<> SegmentMend::begin_transactions() {
  is_aborted_derived_ = plan_.is_compacted;
  if (plan_.is_compacted) return {};
  const Segment& old = *plan_.old.front();
  const auto aborted = old.aborted();
  // Batches that are missing behind the end of the file may have been a segment with an index of its own.
  const bool is_extended = !plan_.missing.empty() && plan_.missing.back().position == old.size_bytes();
  if (aborted && !is_extended) return {};
  if (!aborted && aborted.error().code() != Errc::kCorrupt) return base::fail(aborted.error());
  is_aborted_derived_ = true;
  TRY_ASSIGN(producers_, transactions_before(plan_.view, plan_.first));
  return {};
}

base::Result<> SegmentMend::advance(std::int64_t bytes) {
  if (!writer_) TRY(begin());
  const bool is_last = stretch_ == plan_.missing.size();
  if (!scanner_ && !plan_.is_compacted) {
    const std::int64_t from = stretch_ == 0 ? 0 : plan_.missing[stretch_ - 1].end_position;
    const std::int64_t to = is_last ? plan_.old.front()->size_bytes() : plan_.missing[stretch_].position;
    // The file may be gone if nothing of it is sound.
    if (from < to && !file_) {
      TRY_ASSIGN(file_, plan_.old.front()->open_uncached());
    }
    if (from < to) scanner_.emplace(*file_, from, to, BatchScanner::kScanBytes);
  }
  while (scanner_ && bytes > 0) {
    TRY_ASSIGN(const auto header, scanner_->next());
    if (!header) {
      scanner_.reset();
      break;
    }
    TRY_ASSIGN(const RecordBatchView batch, scanner_->whole());
    TRY(keep(batch));
    bytes -= static_cast<std::int64_t>(batch.size_bytes());
  }
  if (scanner_) return {};
  if (is_last) return finish();
  const Damage& next = plan_.missing[stretch_];
  if (next.from < next.to) {
    wanted_ = next.from;
  } else {
    ++stretch_;  // Nobody reads below the log start.
  }
  return {};
}

base::Result<> SegmentMend::keep(const RecordBatchView& batch) {
  const auto refuse = [&](std::string_view why) {
    return base::fail(Errc::kCorrupt, fmt::format("batch at offset {}: {}", batch.base_offset(), why));
  };
  if (!batch.is_crc_valid()) return refuse("CRC mismatch");
  const std::int64_t offsets = std::int64_t{batch.last_offset_delta()} + 1;
  if (offsets < 1 || batch.base_offset() < next_ || batch.base_offset() > plan_.end - offsets)
    return refuse("its offsets are out of order or outside the segment");
  const auto epoch = plan_.epochs.epoch_at(batch.base_offset());
  if (epoch && *epoch != batch.leader_epoch())
    return refuse("its leader epoch does not match this replica's leader epoch history");
  if (writer_->size_bytes() + std::ssize(kept_) + std::ssize(batch.bytes()) > INT32_MAX &&
      !plan_.is_compacted)
    return refuse("the segment would be larger than 2 GiB");
  if (plan_.is_compacted) {
    const auto kept = static_cast<std::int64_t>(kept_.size());
    const auto size = static_cast<std::int64_t>(batch.size_bytes());
    const std::int64_t written = writer_->size_bytes() + kept;
    const bool is_full = !writer_->has_room(kept + size, batch.last_offset()) ||
                         (written > 0 && written + size > plan_.config.segment_bytes);
    if (is_full) {
      TRY(end_segment());
      TRY_ASSIGN(writer_, SegmentWriter::create_next(*written_.back(), batch.base_offset(), plan_.config));
    }
  }
  if (is_aborted_derived_) {
    if (const auto aborted = producers_.apply(batch)) writer_->add_aborted(*aborted);
  }
  kept_.insert(kept_.end(), batch.bytes().begin(), batch.bytes().end());
  bytes_ += static_cast<std::int64_t>(batch.size_bytes());
  next_ = batch.next_offset();
  return flush(kWriteBytes);
}

base::Result<> SegmentMend::flush(std::size_t bytes_max) {
  if (kept_.size() <= bytes_max) return {};
  TRY(writer_->append(kept_));
  kept_.clear();
  return {};
}

// --- What is missing ---------------------------------------------------------------------------------------

base::Result<> SegmentMend::take(base::ByteSpan batches, Offset high_watermark) {
  const Offset end = plan_.missing[stretch_].to;
  if (high_watermark < end)
    return base::fail(Errc::kUnavailable,
                      "the other replica's high watermark is below the end of the corrupt range");
  const Offset before = *wanted_;
  kafka::BatchCursor cursor(batches);
  while (*wanted_ < end) {
    TRY_ASSIGN(const auto batch, cursor.next());
    if (batch && batch->base_offset() < end) {
      if (batch->last_offset() < *wanted_) continue;
      if (!plan_.is_compacted && (batch->base_offset() > *wanted_ || batch->next_offset() > end))
        return base::fail(
            Errc::kOutOfRange,
            fmt::format("the other replica's batches do not line up with this log at offset {}", *wanted_));
      TRY(keep(*batch));
      wanted_ = next_;
      continue;
    }
    if (plan_.is_compacted && batch &&
        is_in_order(*batch, batches.subspan(cursor.position()), high_watermark)) {
      TRY(mark_end(end));  // It has compacted the rest away.
    } else if (*wanted_ == before) {
      return base::fail(Errc::kUnavailable,
                        fmt::format("the other replica returned no usable batch at offset {}", before));
    } else {
      return {};  // It is asked again from there.
    }
  }
  wanted_.reset();
  ++stretch_;
  return {};
}

// A restart that finds the new segments beside the old ones removes those that they cover. So what is written
// goes up to `end`, if with an empty batch.
base::Result<> SegmentMend::mark_end(Offset end) {
  const Offset last = end - 1;
  const base::Bytes mark = empty_batch(last, plan_.epochs.epoch_at(last).value_or(LeaderEpoch{0}));
  TRY(keep(*RecordBatchView::parse(mark)));
  wanted_ = end;
  return {};
}

base::Result<> SegmentMend::end_segment() {
  TRY(flush(0));
  TRY_ASSIGN(SegmentPtr segment, writer_->finish());
  written_.push_back(std::move(segment));
  return {};
}

base::Result<> SegmentMend::finish() {
  if (!is_aborted_derived_) {
    TRY_ASSIGN(const AbortedList aborted, plan_.old.front()->aborted());
    for (const AbortedEntry& entry : aborted) writer_->add_aborted(entry);
  }
  TRY(end_segment());
  is_done_ = true;
  return {};
}

}  // namespace penstock::storage
