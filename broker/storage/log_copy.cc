#include "broker/storage/log_copy.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "base/saturating.h"
#include "kafka/record_validation.h"

namespace penstock::storage {

LogCopy::~LogCopy() {
  writer_.reset();
  // If this fails, the next writer or the next start removes the files.
  std::ignore = remove_unused(*first_->log_files());
}

base::Result<> LogCopy::append(base::ByteSpan batches) {
  if (!writer_) {
    TRY_ASSIGN(writer_, SegmentWriter::create(*first_, config_));
  }
  kafka::BatchCursor cursor(batches);
  while (true) {
    TRY_ASSIGN(const auto batch, cursor.next());
    if (!batch) return write_pending();
    TRY(verify(*batch));
    if (needs_new_segment(*batch)) {
      TRY(finish());
      if (segments_.size() == segments_max_) {
        const LogConfig defaults;
        config_.segment_bytes = std::max(config_.segment_bytes, defaults.segment_bytes);
        config_.segment_index_bytes = std::max(config_.segment_index_bytes, defaults.segment_index_bytes);
        config_.segment_ms = INT64_MAX;
      }
      TRY_ASSIGN(writer_, SegmentWriter::create_next(*segments_.back(), batch->base_offset(), config_));
      first_ms_ = kafka::kNoTimestamp;
    }
    if (first_ms_ < 0) first_ms_ = batch->max_timestamp();
    if (const auto aborted = producers_.apply(*batch)) writer_->add_aborted(*aborted);
    epochs_.assign(batch->leader_epoch(), batch->base_offset());
    pending_.insert(pending_.end(), batch->bytes().begin(), batch->bytes().end());
    end_ = batch->next_offset();
  }
}

base::Result<> LogCopy::finish() {
  TRY(write_pending());
  TRY_ASSIGN(SegmentPtr segment, writer_->finish());
  segments_.push_back(std::move(segment));
  return {};
}

// The checksum covers neither the offset nor the epoch of a batch.
base::Result<> LogCopy::verify(const kafka::RecordBatchView& batch) const {
  TRY(kafka::check_batch(batch));
  const LeaderEpoch epoch = batch.leader_epoch();
  const LeaderEpoch previous = epochs_.latest().value_or(kafka::kNoLeaderEpoch);
  const bool is_epoch_valid = epoch == kafka::kNoLeaderEpoch || (previous <= epoch && epoch <= leader_epoch_);
  if (is_epoch_valid && batch.base_offset() >= end_) return {};
  return base::fail(base::Errc::kCorrupt,
                    fmt::format("the batch at offset {} in epoch {} cannot follow offset {} in epoch {}",
                                batch.base_offset(), epoch, end_, previous));
}

bool LogCopy::needs_new_segment(const kafka::RecordBatchView& batch) const {
  const auto added = static_cast<std::int64_t>(pending_.size() + batch.size_bytes());
  if (!writer_->has_room(added, batch.last_offset())) return true;
  if (!pending_.empty() && writer_->size_bytes() + added > config_.segment_bytes) return true;
  // Retention deletes whole segments, so old records must not share one with much newer records.
  return config_.is_deleted && config_.retention_ms >= 0 && first_ms_ >= 0 &&
         base::saturating_sub(batch.max_timestamp(), first_ms_) > config_.segment_ms;
}

base::Result<> LogCopy::write_pending() {
  TRY(writer_->append(pending_));
  pending_.clear();
  return {};
}

}  // namespace penstock::storage
