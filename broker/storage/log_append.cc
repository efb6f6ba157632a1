// Appending to a Log.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/storage/log_state.h"
#include "kafka/record_batch.h"
#include "kafka/record_validation.h"

namespace penstock::storage {

namespace {

using base::Errc;
using kafka::BatchCursor;
using kafka::ErrorCode;
using kafka::RecordBatchView;

struct Span {
  Offset first{0};
  Offset last{0};
  std::int64_t max_timestamp = kafka::kNoTimestamp;
};

void apply_producers(LogState& s, const RecordBatchView& batch, std::int64_t now_ms) {
  if (!s.options.has_producer_state) return;
  if (auto aborted = s.producers.apply(batch, now_ms)) s.active.add_aborted(*aborted);
}

// The batches are in the file, behind what it had.
void account(LogState& s, base::ByteSpan batches, std::int64_t now_ms) {
  BatchCursor cursor(batches);
  for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
    const RecordBatchView& view = **batch;
    const LogOffsetMetadata where{view.base_offset(), s.active.base(), s.active.size_bytes()};
    s.active.add(view);
    apply_producers(s, view, now_ms);
    s.epochs.assign(view.leader_epoch(), view.base_offset());
    s.tail.append(view.bytes(), where, view.last_offset());
    s.log_end = view.next_offset();
  }
}

Span span_of(base::ByteSpan batches) {
  Span span;
  BatchCursor cursor(batches);
  bool is_first = true;
  for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
    if (is_first) span.first = (*batch)->base_offset();
    is_first = false;
    span.last = (*batch)->last_offset();
    span.max_timestamp = std::max(span.max_timestamp, (*batch)->max_timestamp());
  }
  return span;
}

// Gives offsets and epoch to every batch. ERRORS: kCorrupt unless these are whole batches.
base::Result<> assign_offsets(std::span<std::uint8_t> batches, Offset next, LeaderEpoch epoch) {
  BatchCursor cursor(batches);
  while (true) {
    const std::size_t at = cursor.position();
    TRY_ASSIGN(const auto batch, cursor.next());
    if (!batch) break;
    kafka::set_base_offset(batches.subspan(at), next);
    kafka::set_leader_epoch(batches.subspan(at), epoch);
    next = batch->next_offset();
  }
  if (batches.empty() || cursor.remaining() != 0)
    return base::fail(Errc::kCorrupt, "append: the data is empty or ends with a partial batch");
  return {};
}

struct Replicated {
  std::size_t bytes = 0;
  bool has_gap = false;
};

// What a follower may take of what its leader sent: whole, valid batches in order from the log's end on.
base::Result<Replicated> check_replicated(base::ByteSpan batches, Offset log_end) {
  BatchCursor cursor(batches);
  Offset next = log_end;
  Replicated found;
  while (true) {
    found.bytes = cursor.position();
    TRY_ASSIGN(const auto batch, cursor.next());
    if (!batch) return found;
    TRY(kafka::check_batch(*batch));
    if (batch->base_offset() < next) {
      return base::fail(Errc::kOutOfRange,
                        fmt::format("out-of-order append: batch at offset {} is below the expected offset {}",
                                    batch->base_offset(), next));
    }
    found.has_gap |= batch->base_offset() > next;
    next = batch->next_offset();
  }
}

// Small appends rarely fill this, so the buffer is allocated once.
constexpr std::size_t kHeldBytesUsual = 4 << 10;

base::Result<> write_out_held(LogState& s) {
  if (!s.held || s.held->empty()) return {};
  const base::Bytes bytes = std::exchange(*s.held, {});
  return s.active.file()->write_at(s.active.size_bytes() - std::ssize(bytes), bytes);
}

AppendInfo refusal(ErrorCode error, std::string message) {
  AppendInfo info;
  info.error = error;
  info.message = std::move(message);
  return info;
}

}  // namespace

base::Result<AppendInfo> Log::append_as_leader(std::span<std::uint8_t> batches, LeaderAppend how) {
  LogState& s = *state_;
  TRY(s.check_usable());
  if (s.truncation) TRY(finish_truncation());
  if (static_cast<std::int64_t>(batches.size()) > s.config.segment_bytes) {
    return refusal(
        ErrorCode::kRecordListTooLarge,
        fmt::format("Message batch size is {} bytes, which exceeds the maximum configured segment size of {}",
                    batches.size(), s.config.segment_bytes));
  }
  TRY(assign_offsets(batches, s.log_end, how.epoch));
  AppendInfo info;
  BatchCursor cursor(batches);
  for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
    const RecordBatchView& view = **batch;
    if (view.timestamp_type() == kafka::TimestampType::kLogAppendTime)
      info.log_append_time_ms = view.max_timestamp();
    if (!s.options.has_producer_state || !view.has_producer_id()) continue;
    const ProducerVerdict verdict = s.eviction.validate(view, how);
    if (verdict.error != ErrorCode::kNone) return refusal(verdict.error, verdict.message);
    if (verdict.duplicate) {
      info.is_duplicate = true;
      info.base_offset = verdict.duplicate->first_offset();
      info.last_offset = verdict.duplicate->last_offset;
      if (info.log_append_time_ms >= 0) info.log_append_time_ms = verdict.duplicate->timestamp;
      info.log_start_offset = s.log_start;
      return info;
    }
  }
  return append_checked(batches, how.now_ms, std::move(info));
}

base::Result<AppendInfo> Log::append_as_follower(base::ByteSpan batches, std::int64_t now_ms) {
  TRY(state_->check_usable());
  if (state_->truncation) TRY(finish_truncation());
  state_->eviction.advance(now_ms);
  if (state_->producers.is_full()) {
    return base::fail(Errc::kLimitExceeded,
                      "the log is waiting for producers to be moved to disk (penstock.producer.ids.max)");
  }
  TRY_ASSIGN(const Replicated whole, check_replicated(batches, state_->log_end));
  if (whole.has_gap) TRY(state_->expect_gaps());
  if (whole.bytes == 0) {
    AppendInfo nothing;
    nothing.log_start_offset = state_->log_start;
    return nothing;
  }
  return append_checked(batches.first(whole.bytes), now_ms, {});
}

base::Result<AppendInfo> Log::append_checked(base::ByteSpan batches, std::int64_t now_ms, AppendInfo info) {
  LogState& s = *state_;
  const Span span = span_of(batches);
  const auto bytes = static_cast<std::int64_t>(batches.size());
  if (s.active.is_full_for(s.config, bytes, span.last, span.max_timestamp, now_ms)) {
    if (auto written = write_out_held(s); !written) {
      fail(written.error());
      return base::fail(s.check_usable().error());
    }
    TRY(s.roll_to(std::max(span.first, s.log_end), now_ms));
    info.has_rolled = true;
  }
  if (s.held) {
    if (s.held->empty()) s.held->reserve(std::max(kHeldBytesUsual, batches.size()));
    s.held->insert(s.held->end(), batches.begin(), batches.end());
  } else if (auto written = s.active.file()->write_at(s.active.size_bytes(), batches); !written) {
    // A write that runs out of space may have left a part of the batches in the file.
    if (written.error().code() == Errc::kNoSpace) {
      if (const auto cut = s.active.file()->truncate(s.active.size_bytes()); !cut) {
        fail(cut.error());
        return base::fail(s.check_usable().error());
      }
    }
    if (!is_retriable_append_error(written.error())) fail(written.error());
    return base::fail(written.error());
  }
  s.flushed.note_append(s.log_end, bytes, now_ms);
  s.active.note_append(now_ms);
  account(s, batches, now_ms);
  s.eviction.advance(now_ms);
  s.queue(s.active.write_back());
  s.queue(s.active.preallocate(s.config));

  info.base_offset = span.first;
  info.last_offset = span.last;
  info.log_start_offset = s.log_start;
  info.bytes = bytes;
  return info;
}

void Log::hold_writes() {
  if (!state_->held && !is_resting()) state_->held.emplace();
}

bool Log::is_holding_writes() const { return state_->held.has_value(); }

base::Result<> Log::write_held() {
  LogState& s = *state_;
  base::Result<> written = s.check_usable();
  if (written) written = write_out_held(s);
  s.held.reset();
  if (!written) fail(written.error());
  return written;
}

void Log::assign_epoch_start(LeaderEpoch epoch) { state_->epochs.assign(epoch, state_->log_end); }

base::Result<> Log::roll(std::int64_t now_ms) {
  TRY(state_->check_usable());
  TRY(finish_truncation());
  return state_->roll_to(state_->log_end, now_ms);
}

base::Result<bool> Log::roll_if_old(std::int64_t now_ms) {
  LogState& s = *state_;
  TRY(s.check_usable());
  if (s.truncation || !s.active.is_old(s.config, now_ms)) return false;
  TRY(s.roll_to(s.log_end, now_ms));
  return true;
}

}  // namespace penstock::storage
