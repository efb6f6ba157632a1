#include "cli/consumer/batch_reader.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

namespace penstock::consumer {
namespace {

constexpr std::size_t kDecompressedBytesMax = std::size_t{1} << 30;

base::Error unreadable(const FetchedBatches& fetched, std::int64_t offset, const base::Error& cause) {
  return {base::Errc::kCorrupt, fmt::format("Failed to read partition {}-{} at offset {}: {}", fetched.topic,
                                            fetched.partition, offset, cause.what())};
}

// Calls `visit` for each record until it returns false. Returns whether it reached the end of the batch.
template <typename Visit>
base::Result<bool> visit_records(const kafka::RecordBatchView& batch, const Settings& settings,
                                 kafka::Decompressor& decompressor, const Visit& visit) {
  if (settings.checks_crcs && !batch.is_crc_valid())
    return base::fail(base::Errc::kCorrupt, "the batch failed its CRC check");
  return kafka::visit_records(batch, decompressor, kDecompressedBytesMax, visit);
}

ConsumedRecord consumed(const FetchedBatches& fetched, const kafka::RecordBatchView& batch,
                        const kafka::Record& record) {
  return {fetched.topic, fetched.partition, record,
          batch.timestamp_type() == kafka::TimestampType::kLogAppendTime};
}

// Acknowledges acquired offsets in ascending order.
class Acknowledger {
 public:
  Acknowledger(std::span<const AcquiredRange> acquired, std::vector<Acknowledgement>& result)
      : left_(acquired), result_(result) {}

  bool is_done() const { return left_.empty(); }
  // REQUIRES for these two: !is_done().
  std::int64_t next_offset() const { return std::max(next_, left_.front().first_offset); }
  std::int16_t delivery_count() const { return left_.front().delivery_count; }

  // Acknowledges the acquired offsets up to and including `last` that have no acknowledgement yet.
  void acknowledge_through(std::int64_t last, AcknowledgeType type) {
    while (!is_done() && next_offset() <= last) {
      const Acknowledgement one = {next_offset(), std::min(last, left_.front().last_offset), type};
      if (one.last_offset == left_.front().last_offset) left_ = left_.subspan(1);
      if (one.last_offset < one.first_offset) continue;
      next_ = one.last_offset + 1;
      if (!result_.empty() && result_.back().type == type &&
          result_.back().last_offset + 1 == one.first_offset) {
        result_.back().last_offset = one.last_offset;
      } else {
        result_.push_back(one);
      }
    }
  }

 private:
  std::span<const AcquiredRange> left_;
  std::vector<Acknowledgement>& result_;
  std::int64_t next_ = 0;
};

}  // namespace

ReadResult read_from(const FetchedBatches& fetched, Position from, kafka::AbortedTransactions aborted,
                     const Settings& settings, RecordSink& sink) {
  Position position = from;
  kafka::Decompressor decompressor;
  kafka::CommittedCursor batches(fetched.bytes, std::move(aborted));
  while (position.offset < fetched.end) {
    const auto next = batches.next();
    if (!next) return {position, unreadable(fetched, position.offset, next.error())};
    if (!*next) return {position};
    const kafka::RecordBatchView& batch = **next;
    base::Result<> written;
    const auto is_read = visit_records(batch, settings, decompressor, [&](const kafka::Record& record) {
      if (batch.is_control() || batches.is_aborted() || record.offset.value() < position.offset) return true;
      if (record.offset.value() >= fetched.end) position.offset = fetched.end;
      if (record.offset.value() >= fetched.end || !sink.wants_records()) return false;
      written = sink.write(consumed(fetched, batch, record));
      if (!written) return false;
      position = {record.offset.value() + 1, batch.leader_epoch().value()};
      return true;
    });
    if (!is_read) return {position, unreadable(fetched, position.offset, is_read.error())};
    if (!written) return {position, written.error()};
    if (!*is_read) return {position};
    if (batch.next_offset().value() > position.offset)
      position = {batch.next_offset().value(), batch.leader_epoch().value()};
  }
  return {position};
}

ShareReadResult read_acquired(const FetchedBatches& fetched, std::vector<AcquiredRange> acquired,
                              const Settings& settings, RecordSink& sink) {
  std::ranges::sort(acquired, {}, &AcquiredRange::first_offset);
  ShareReadResult result;
  Acknowledger acknowledger(acquired, result.acknowledgements);
  kafka::Decompressor decompressor;
  kafka::BatchCursor batches(fetched.bytes);
  while (!acknowledger.is_done() && !result.error) {
    const auto next = batches.next();
    if (!next) result.error = unreadable(fetched, acknowledger.next_offset(), next.error());
    if (!next || !*next) break;
    const kafka::RecordBatchView& batch = **next;
    if (batch.last_offset().value() < acknowledger.next_offset()) continue;
    const auto is_read = visit_records(batch, settings, decompressor, [&](const kafka::Record& record) {
      if (batch.is_control()) return true;
      acknowledger.acknowledge_through(record.offset.value() - 1, AcknowledgeType::kGap);
      if (acknowledger.is_done() || acknowledger.next_offset() != record.offset.value()) return true;
      if (!sink.wants_records()) return false;
      ConsumedRecord one = consumed(fetched, batch, record);
      one.delivery_count = acknowledger.delivery_count();
      if (const base::Result<> written = sink.write(one)) {
        acknowledger.acknowledge_through(record.offset.value(), settings.acknowledge_type);
      } else if (settings.rejects_on_error) {
        result.rejected.push_back(written.error().context("Rejecting a record"));
        acknowledger.acknowledge_through(record.offset.value(), AcknowledgeType::kReject);
      } else {
        result.error = written.error();
      }
      return !result.error;
    });
    if (is_read && !*is_read) break;
    if (is_read) {
      acknowledger.acknowledge_through(batch.last_offset().value(), AcknowledgeType::kGap);
    } else if (settings.rejects_on_error) {
      result.rejected.push_back(
          unreadable(fetched, batch.base_offset().value(), is_read.error()).context("Rejecting a batch"));
      acknowledger.acknowledge_through(batch.last_offset().value(), AcknowledgeType::kReject);
    } else {
      result.error = unreadable(fetched, batch.base_offset().value(), is_read.error());
    }
  }
  return result;
}

}  // namespace penstock::consumer
