#include "broker/share/dead_letter_batch.h"

#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "kafka/decompression_memory.h"
#include "kafka/record_batch_builder.h"

namespace penstock::share {

namespace {

constexpr std::size_t kDecompressedBytesMax = 64 << 20;
// This is an upper bound for the lengths and deltas that a record with six headers encodes.
constexpr std::size_t kRecordFramingBytesMax = 96;

// Finds records in a sequence of batches, by ascending offset.
class SourceRecords {
 public:
  explicit SourceRecords(base::ByteSpan bytes) : batches_(bytes) {}

  // Returns whether a batch ends at or after `offset`.
  bool covers(std::int64_t offset) {
    while (!batch_ || batch_->last_offset().value() < offset) {
      const auto next = batches_.next();
      if (!next || !*next) return false;
      batch_ = **next;
      cursor_.reset();
      is_opened_ = false;
    }
    return true;
  }

  // The record is valid until the next call. It is null if the batches do not have it.
  const kafka::Record* find(std::int64_t offset) {
    if (!covers(offset)) return nullptr;
    if (!std::exchange(is_opened_, true)) open();
    while (cursor_ && record_.offset.value() < offset) {
      if (!cursor_->next(record_)) cursor_.reset();
    }
    return cursor_ && record_.offset.value() == offset ? &record_ : nullptr;
  }

 private:
  void open() {
    record_.offset = kafka::kNoOffset;
    if (!batch_->is_crc_valid()) return;
    if (const auto records = batch_->records(decompressor_, kDecompressedBytesMax))
      cursor_.emplace(*batch_, *records);
  }

  kafka::BatchCursor batches_;
  kafka::Decompressor decompressor_;
  kafka::DecompressionScope scope_{decompressor_};
  std::optional<kafka::RecordBatchView> batch_;
  std::optional<kafka::RecordCursor> cursor_;
  kafka::Record record_;
  bool is_opened_ = false;
};

// Returns false, and appends nothing, if the record has to go into the next batch.
bool append_dead_letter(kafka::RecordBatchBuilder& builder, const DeadLetterSource& source,
                        const DeadLetterRange& letter, std::int64_t offset, const kafka::Record* original,
                        std::size_t bytes_max, std::int64_t timestamp_ms) {
  const std::string partition = std::to_string(source.partition);
  const std::string offset_text = std::to_string(offset);
  const std::string deliveries = std::to_string(letter.delivery_count);
  const std::string_view reason =
      letter.is_rejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.";
  const std::array<kafka::RecordHeader, 6> headers{
      {{"__dlq.errors.topic", base::as_bytes(source.topic)},
       {"__dlq.errors.partition", base::as_bytes(partition)},
       {"__dlq.errors.offset", base::as_bytes(offset_text)},
       {"__dlq.errors.group", base::as_bytes(source.group_id)},
       {"__dlq.errors.delivery.count", base::as_bytes(deliveries)},
       {"__dlq.errors.message", base::as_bytes(reason)}}};
  std::size_t bytes = kRecordFramingBytesMax;
  for (const kafka::RecordHeader& header : headers) bytes += header.key.size() + header.value->size();
  std::optional<base::ByteSpan> key;
  std::optional<base::ByteSpan> value;
  if (original != nullptr) {
    const std::size_t copied =
        original->key.value_or(base::ByteSpan{}).size() + original->value.value_or(base::ByteSpan{}).size();
    if (kafka::kBatchHeaderBytes + bytes + copied <= bytes_max) {
      bytes += copied;
      key = original->key;
      value = original->value;
    }
  }
  if (!builder.is_empty() && builder.size_bytes() + bytes > bytes_max) return false;
  builder.append(timestamp_ms, key, value, headers);
  return true;
}

}  // namespace

DeadLetterBatch build_dead_letter_batch(const DeadLetterSource& source,
                                        std::span<const DeadLetterRange> letters, std::size_t bytes_max,
                                        std::int64_t timestamp_ms) {
  kafka::RecordBatchBuilder builder({});
  SourceRecords originals(source.records);
  DeadLetterBatch batch;
  const auto append_range = [&](const DeadLetterRange& letter) {
    for (std::int64_t offset = letter.first_offset; offset <= letter.last_offset; ++offset) {
      if (!source.records.empty() && !builder.is_empty() && !originals.covers(offset)) return false;
      if (!append_dead_letter(builder, source, letter, offset, originals.find(offset), bytes_max,
                              timestamp_ms))
        return false;
      batch.last_source_offset = offset;
    }
    return true;
  };
  for (const DeadLetterRange& letter : letters) {
    if (!append_range(letter)) break;
  }
  batch.records = builder.count();
  // Only compression can fail.
  batch.bytes = *builder.build();
  return batch;
}

}  // namespace penstock::share
