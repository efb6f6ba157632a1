#include "cli/producer/record_feeder.h"

#include <array>

#include <fmt/format.h>

namespace penstock::producer {

base::MonoTime RecordFeeder::feed(base::MonoTime now, std::int64_t wall_ms) {
  // Responses are read, and requests sent, after at most this many bytes.
  constexpr std::size_t kBytesPerTurn = 64 << 10;
  if (waiting_ && !place(*waiting_, now, wall_ms)) return base::MonoTime::max();
  waiting_.reset();
  waiting_since_ = now;
  for (std::size_t bytes = 0; !has_ended_;) {
    if (bytes >= kBytesPerTurn) return now;
    const RecordSource::Next next = source_.next(now);
    if (const auto* pause = std::get_if<RecordSource::Pause>(&next)) return pause->until;
    const auto* record = std::get_if<OutgoingRecord>(&next);
    has_ended_ = record == nullptr;
    if (has_ended_) break;
    if (!place(*record, now, wall_ms)) {
      waiting_ = *record;
      break;
    }
    bytes += (record->value ? record->value->size() : 0) + kafka::kBatchHeaderBytes;
  }
  return base::MonoTime::max();
}

bool RecordFeeder::place(const OutgoingRecord& record, base::MonoTime now, std::int64_t wall_ms) {
  // Only metadata that is newer than the record proves that its partition is missing.
  constexpr base::Duration kMetadataWaitMax = base::seconds(10);
  const auto fail = [&](std::string_view reason) { source_.on_failed(std::array{record.stamp()}, reason); };
  switch (accumulator_.append(record, wall_ms, now)) {
    case Accumulator::Appended::kYes:
      break;
    case Accumulator::Appended::kTooLarge:
      fail("the record is larger than max.request.size or buffer.memory");
      break;
    case Accumulator::Appended::kNoSuchPartition:
      // A partition is looked up once in that time, so that many such records fail quickly.
      if (now - missing_at_ >= kMetadataWaitMax) {
        if (metadata_at_ <= waiting_since_ && now - waiting_since_ < kMetadataWaitMax) return false;
        missing_at_ = now;
      }
      fail(kNoSuchPartition);
      break;
    case Accumulator::Appended::kBufferFull:
      if (!wait_max_ || now - waiting_since_ < *wait_max_) return false;
      fail(fmt::format("the producer buffer was still full after {} ms (max.block.ms)", wait_max_->count()));
      break;
  }
  return true;
}

}  // namespace penstock::producer
