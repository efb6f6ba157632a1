#include "kafka/record_validation.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/work.h"
#include "kafka/error_codes.h"
#include "kafka/lz4_frame.h"

namespace penstock::kafka {

using base::ByteSpan;
using base::Errc;
using base::fail;
using base::Result;

namespace {

// Kafka shows this many record errors in the message of the batch.
constexpr std::size_t kRecordErrorsShown = 3;

// What is checked within a few milliseconds, at a gigabyte a second or so. Records that grow more than twenty
// times by unpacking are seldom, and cost their sender next to nothing.
constexpr std::size_t kQuickBytesMax = 4 << 20;
constexpr std::size_t kQuickPackedBytesMax = 512 << 10;
constexpr std::size_t kQuickGrowthMax = 20;
constexpr std::size_t kQuickUnpackedBytesMin = 256 << 10;
constexpr std::size_t kQuickConvertedBytesMax = 64 << 10;  // Packing is the slow direction.

struct Rejection {
  ErrorCode error;
  std::string message;
};
using Check = std::expected<void, Rejection>;

std::unexpected<Rejection> reject(ErrorCode error, std::string message) {
  return std::unexpected<Rejection>({error, std::move(message)});
}

// What the walk over the records collects.
class RecordWalk {
 public:
  RecordWalk(const RecordRules& rules, std::int64_t now_ms, std::string_view subject)
      : rules_(rules), subject_(subject) {
    // Neither operand is negative, so this cannot overflow. Timestamps before 1970 are valid, as in Kafka.
    oldest_ = now_ms - rules.timestamp_before_ms_max;
    newest_ = rules.timestamp_after_ms_max > std::numeric_limits<std::int64_t>::max() - now_ms
                  ? std::numeric_limits<std::int64_t>::max()
                  : now_ms + rules.timestamp_after_ms_max;
  }

  Check run(const RecordBatchView& batch, ByteSpan records) {
    const bool claims_append_time = batch.timestamp_type() == TimestampType::kLogAppendTime;
    const bool checks_timestamp = rules_.timestamp_type == TimestampType::kCreateTime;
    // With the length before it, as the cursor measures records.
    const std::int32_t body_bytes_max = rules_.unpacked_record_bytes_max;
    const std::size_t record_bytes_max =
        batch.compression() == Compression::kNone
            ? std::numeric_limits<std::size_t>::max()
            : static_cast<std::size_t>(body_bytes_max) + base::varint_size(body_bytes_max);
    RecordCursor cursor(batch, records);
    Record record;
    for (std::int32_t index = 0; cursor.next(record); ++index) {
      has_wrong_deltas_ |= record.offset_delta != index;
      if (record.size_bytes > record_bytes_max) {
        return reject(ErrorCode::kInvalidRecord,
                      fmt::format("Record {} of the batch decompresses to {} bytes, more than the {} of "
                                  "max.decompressed.message.bytes, in topic partition {}",
                                  index, record.size_bytes, body_bytes_max, subject_));
      }
      if (rules_.is_key_required && !record.key) {
        add_error(
            index, ErrorCode::kInvalidRecord,
            fmt::format("Compacted topic cannot accept message without key in topic partition {}", subject_));
        continue;
      }
      if (checks_timestamp && record.timestamp != kNoTimestamp && !is_timestamp_allowed(record.timestamp)) {
        add_error(index, ErrorCode::kInvalidTimestamp, out_of_range(record));
      } else if (claims_append_time) {
        add_error(
            index, ErrorCode::kInvalidTimestamp,
            "Invalid timestamp type in message. Producer should not set timestamp type to LogAppendTime.");
      }
      max_timestamp_ = std::max(max_timestamp_, record.timestamp);
    }
    if (cursor.failed()) {
      return reject(ErrorCode::kInvalidRecord,
                    fmt::format("Malformed record in topic partition {}: {}", subject_, cursor.failure()));
    }
    return {};
  }

  std::int64_t max_timestamp() const { return max_timestamp_; }
  std::vector<RecordError>& errors() { return errors_; }
  bool has_timestamp_error() const { return has_timestamp_error_; }
  bool has_wrong_deltas() const { return has_wrong_deltas_; }
  std::size_t error_count() const { return error_count_; }

 private:
  bool is_timestamp_allowed(std::int64_t timestamp) const {
    return timestamp >= oldest_ && timestamp <= newest_;
  }

  std::string out_of_range(const Record& record) const {
    return fmt::format(
        "Timestamp {} of message with offset {} is out of range. The timestamp should be within [{}, {}]",
        record.timestamp, record.offset, oldest_, newest_);
  }

  void add_error(std::int32_t index, ErrorCode error, std::string message) {
    ++error_count_;
    has_timestamp_error_ |= error == ErrorCode::kInvalidTimestamp;
    if (errors_.size() < RecordVerdict::kRecordErrorsMax) errors_.push_back({index, std::move(message)});
  }

  const RecordRules& rules_;
  const std::string_view subject_;
  std::int64_t oldest_;
  std::int64_t newest_;
  std::int64_t max_timestamp_ = kNoTimestamp;
  std::vector<RecordError> errors_;
  std::size_t error_count_ = 0;
  bool has_timestamp_error_ = false;
  bool has_wrong_deltas_ = false;
};

// Of no format that there ever was, so that the bytes were changed on their way: the client sends them again.
bool has_unknown_magic(ByteSpan records) {
  return records.size() > kBatchMagicAt && records[kBatchMagicAt] > static_cast<std::uint8_t>(kBatchMagic);
}

// The one batch that fills `records`.
std::expected<RecordBatchView, Rejection> only_batch(ByteSpan records, const RecordRules& rules) {
  const auto only_one = [&](std::string_view what) {
    return reject(ErrorCode::kInvalidRecord,
                  fmt::format("Produce requests with version {} {}", rules.produce_version, what));
  };
  if (records.empty()) return only_one("must have at least one record batch per partition");
  const auto batch = RecordBatchView::parse(records);
  if (!batch) {
    const bool is_damaged = batch.error().code() == Errc::kCorrupt || has_unknown_magic(records);
    if (!is_damaged && batch.error().code() == Errc::kUnsupported) {
      return only_one("are only allowed to contain record batches with magic version 2");
    }
    return reject(is_damaged ? ErrorCode::kCorruptMessage : ErrorCode::kInvalidRecord, batch.error().what());
  }
  if (batch->size_bytes() != records.size()) {
    return only_one("are only allowed to contain exactly one record batch per partition");
  }
  return *batch;
}

Check check_header(const RecordBatchView& batch, const RecordRules& rules, std::string_view subject) {
  const auto invalid = [](std::string message) {
    return reject(ErrorCode::kInvalidRecord, std::move(message));
  };
  if (batch.compression_id() > static_cast<std::int16_t>(Compression::kZstd)) {
    return invalid(fmt::format("Unknown compression type id: {}", batch.compression_id()));
  }
  if (batch.compression() == Compression::kZstd && rules.produce_version < 7) {
    return reject(ErrorCode::kUnsupportedCompressionType,
                  fmt::format("Produce requests with version {} are not allowed to use ZStandard compression",
                              rules.produce_version));
  }
  if (batch.base_offset() != Offset(0)) {
    return invalid(
        fmt::format("The baseOffset of the record batch in the append to {} should be 0, but it is {}",
                    subject, batch.base_offset()));
  }
  if (batch.size_bytes() > static_cast<std::size_t>(std::max(rules.batch_bytes_max, 0))) {
    return reject(
        ErrorCode::kMessageTooLarge,
        fmt::format("The record batch size in the append to {} is {} bytes which exceeds the maximum "
                    "configured value of {}.",
                    subject, batch.size_bytes(), rules.batch_bytes_max));
  }
  if (!batch.is_crc_valid()) {
    return reject(
        ErrorCode::kCorruptMessage,
        fmt::format("Record is corrupt (stored crc = {}) in topic partition {}.", batch.crc(), subject));
  }
  if (batch.last_offset_delta() < 0) {
    return invalid(fmt::format("Batch has an invalid offset range: [{}, {}] in topic partition {}",
                               batch.base_offset(), batch.last_offset(), subject));
  }
  if (batch.count() <= 0) {
    return invalid(fmt::format("Invalid reported count for record batch: {} in topic partition {}",
                               batch.count(), subject));
  }
  if (std::int64_t{batch.last_offset_delta()} + 1 != batch.count()) {
    return invalid(
        fmt::format("Inconsistent batch offset range [{}, {}] and count of records {} in topic partition {}",
                    batch.base_offset(), batch.last_offset(), batch.count(), subject));
  }
  if (batch.is_control()) {
    return invalid(
        fmt::format("Clients are not allowed to write control records in topic partition {}", subject));
  }
  if (batch.has_producer_id() && batch.base_sequence() < 0) {
    return invalid(
        fmt::format("Invalid sequence number {} in record batch with producerId {} in topic partition {}",
                    batch.base_sequence(), batch.producer_id(), subject));
  }
  return {};
}

// Whether the header alone tells that the records take long.
bool is_much_work(const RecordBatchView& batch, const RecordRules& rules) {
  const std::size_t size = batch.size_bytes();
  if (size > static_cast<std::size_t>(std::max(rules.batch_bytes_max, 0))) return false;  // Refused unread.
  if (batch.compression_id() > static_cast<std::int16_t>(Compression::kZstd)) return false;
  const Compression codec = batch.compression();
  if (rules.compression.value_or(codec) != codec && size > kQuickConvertedBytesMax) return true;
  if (codec == Compression::kNone) return size > kQuickBytesMax;
  return size > std::min(kQuickPackedBytesMax, *rules.quick_bytes_max);
}

std::size_t unpacked_bytes_max(const RecordBatchView& batch, const RecordRules& rules) {
  if (!rules.quick_bytes_max) return rules.decompressed_bytes_max;
  const Compression codec = batch.compression();
  const std::size_t quick =
      rules.compression.value_or(codec) != codec
          ? kQuickUnpackedBytesMin
          : std::clamp(batch.size_bytes() * kQuickGrowthMax, kQuickUnpackedBytesMin, kQuickBytesMax);
  return std::min({quick, *rules.quick_bytes_max, rules.decompressed_bytes_max});
}

std::expected<ByteSpan, Rejection> unpack(const RecordBatchView& batch, const RecordRules& rules,
                                          std::string_view subject, Decompressor& decompressor) {
  const auto decompress = [&]() -> Result<ByteSpan> {
    if (batch.compression() == Compression::kLz4) TRY(check_lz4_frame_for_java(batch.payload()));
    return batch.records(decompressor, unpacked_bytes_max(batch, rules));
  };
  const auto records = decompress();
  if (records) return *records;
  const bool is_too_large = records.error().code() == Errc::kLimitExceeded;
  // Not CORRUPT_MESSAGE, after which clients try again: the checksum is right, so they sent just this.
  return reject(
      is_too_large ? ErrorCode::kMessageTooLarge : ErrorCode::kInvalidRecord,
      fmt::format("Cannot decompress the batch in topic partition {}: {}", subject, records.error().what()));
}

// As Kafka words what is wrong with single records.
Check check_record_errors(RecordWalk& walk) {
  if (walk.error_count() == 0) return {};
  if (walk.has_timestamp_error()) {
    return reject(ErrorCode::kInvalidTimestamp,
                  "One or more records have been rejected due to invalid timestamp");
  }
  std::string shown;
  for (std::size_t i = 0; i < std::min(kRecordErrorsShown, walk.errors().size()); ++i) {
    const RecordError& error = walk.errors()[i];
    shown += fmt::format("{}RecordError(batchIndex={}, message='{}')", i == 0 ? "" : ", ", error.batch_index,
                         error.message);
  }
  return reject(
      ErrorCode::kInvalidRecord,
      fmt::format("One or more records have been rejected due to {} record errors in total, and only "
                  "showing the first three errors at most: [{}]",
                  walk.error_count(), shown));
}

std::size_t end_of_varint(ByteSpan bytes, std::size_t at) {
  while (bytes[at] >= 0x80) ++at;
  return at + 1;
}

// Returns the records with the offset deltas 0, 1, 2, ... Kafka accepts any deltas, and some clients send 0
// for every record. REQUIRES: the records are well-formed.
base::Bytes renumber_records(const RecordBatchView& batch, ByteSpan records) {
  // A delta grows by at most four bytes, and the record's length by one. Growing by doubling would need more.
  constexpr std::size_t kRecordGrowthBytesMax = 5;
  base::ByteWriter out;
  out.reserve(records.size() + static_cast<std::size_t>(batch.count()) * kRecordGrowthBytesMax);
  RecordCursor cursor(batch, records);
  Record record;
  for (std::int32_t index = 0; cursor.next(record); ++index) {
    const ByteSpan body = records.first(record.size_bytes).subspan(end_of_varint(records, 0));
    records = records.subspan(record.size_bytes);
    const std::size_t delta_at = end_of_varint(body, 1);  // After the attributes and the timestamp delta.
    const ByteSpan tail = body.subspan(end_of_varint(body, delta_at));
    out.write_varint(static_cast<std::int32_t>(delta_at + base::varint_size(index) + tail.size()));
    out.write_bytes(body.first(delta_at));
    out.write_varint(index);
    out.write_bytes(tail);
  }
  return out.take();
}

// The batch with its records, which are already unpacked, packed by another codec.
std::expected<base::Bytes, Rejection> convert(const RecordBatchView& batch, ByteSpan records,
                                              Compression target, const RecordRules& rules,
                                              std::string_view subject) {
  base::Bytes converted(batch.bytes().begin(), batch.bytes().begin() + kBatchHeaderBytes);
  if (auto packed = compress(target, records, converted, rules.compression_level); !packed) {
    return reject(ErrorCode::kUnknownServerError, packed.error().what());
  }
  if (converted.size() > static_cast<std::size_t>(rules.batch_bytes_max)) {
    return reject(
        ErrorCode::kMessageTooLarge,
        fmt::format("The record batch size in the append to {} is {} bytes after conversion which exceeds "
                    "the maximum configured value of {}.",
                    subject, converted.size(), rules.batch_bytes_max));
  }
  const auto kept = static_cast<std::int16_t>(batch.attributes() & ~kAttributeCompressionMask);
  base::store_be(converted.data() + kBatchAttributesAt,
                 static_cast<std::int16_t>(kept | static_cast<std::int16_t>(target)));
  base::store_be(converted.data() + kBatchLengthAt,
                 static_cast<std::int32_t>(converted.size() - kBatchLogOverhead));
  rewrite_crc(converted);
  return converted;
}

Check validate(std::span<std::uint8_t> bytes, const RecordRules& rules, std::int64_t now_ms,
               std::string_view subject, Decompressor& decompressor, RecordVerdict& verdict) {
  const auto batch = only_batch(bytes, rules);
  if (!batch) return std::unexpected(batch.error());
  if (rules.quick_bytes_max && is_much_work(*batch, rules)) {
    verdict.takes_long = true;
    return {};
  }
  if (auto header = check_header(*batch, rules, subject); !header) return header;
  // A tool that copies whole batches leaves their timestamp type. As in Kafka, the records' own times count.
  if (batch->timestamp_type() == TimestampType::kLogAppendTime &&
      rules.timestamp_type == TimestampType::kCreateTime)
    set_max_timestamp(bytes, TimestampType::kCreateTime, batch->max_timestamp());
  const auto records = unpack(*batch, rules, subject, decompressor);
  if (batch->compression() != Compression::kNone) {
    verdict.unpacked_bytes = records ? records->size() : unpacked_bytes_max(*batch, rules);
  }
  base::count_bytes(batch->size_bytes() + verdict.unpacked_bytes);
  if (!records && rules.quick_bytes_max && records.error().error == ErrorCode::kMessageTooLarge) {
    verdict.takes_long = true;
    return {};
  }
  if (!records) return std::unexpected(records.error());

  RecordWalk walk(rules, now_ms, subject);
  if (auto walked = walk.run(*batch, *records); !walked) return walked;
  base::count_records(static_cast<std::uint64_t>(batch->count()));
  if (auto checked = check_record_errors(walk); !checked) {
    verdict.record_errors = std::move(walk.errors());
    return checked;
  }

  if (walk.has_wrong_deltas() && rules.quick_bytes_max && records->size() > kQuickConvertedBytesMax) {
    verdict.takes_long = true;
    return {};
  }

  const bool is_append_time = rules.timestamp_type == TimestampType::kLogAppendTime;
  verdict.record_count = batch->count();
  verdict.last_offset_delta = batch->last_offset_delta();
  verdict.max_timestamp = is_append_time ? now_ms : walk.max_timestamp();
  verdict.log_append_time_ms = is_append_time ? now_ms : kNoTimestamp;

  std::span<std::uint8_t> result = bytes;
  const Compression target = rules.compression.value_or(batch->compression());
  if (target != batch->compression() || walk.has_wrong_deltas()) {
    const base::Bytes renumbered =
        walk.has_wrong_deltas() ? renumber_records(*batch, *records) : base::Bytes();
    auto converted =
        convert(*batch, walk.has_wrong_deltas() ? ByteSpan(renumbered) : *records, target, rules, subject);
    if (!converted) return std::unexpected(converted.error());
    verdict.converted = std::move(*converted);
    result = verdict.converted;
  }
  // The client's claim of the largest timestamp counts for nothing; the CRC is redone only if it was wrong.
  const bool is_patched =
      batch->timestamp_type() != rules.timestamp_type || batch->max_timestamp() != verdict.max_timestamp;
  if (is_patched) set_max_timestamp(result, rules.timestamp_type, verdict.max_timestamp);
  return {};
}

}  // namespace

RecordVerdict validate_produced(std::span<std::uint8_t> records, const RecordRules& rules,
                                std::int64_t now_ms, std::string_view subject, Decompressor& decompressor) {
  RecordVerdict verdict;
  if (auto check = validate(records, rules, now_ms, subject, decompressor, verdict); !check) {
    verdict.error = check.error().error;
    verdict.message = std::move(check.error().message);
    verdict.converted.clear();
  }
  return verdict;
}

bool has_valid_offsets(const RecordBatchView& batch) {
  return batch.base_offset() >= Offset(0) && batch.last_offset_delta() >= 0 &&
         batch.base_offset().value() < std::numeric_limits<std::int64_t>::max() - batch.last_offset_delta();
}

Result<> check_batch(const RecordBatchView& batch) {
  base::count_bytes(batch.size_bytes());
  if (!batch.is_crc_valid()) {
    return fail(Errc::kCorrupt,
                fmt::format("record batch at offset {} is corrupt (stored crc = {}, computed crc = {})",
                            batch.base_offset(), batch.crc(), batch.computed_crc()));
  }
  if (!has_valid_offsets(batch) || batch.count() < 0) {
    return fail(
        Errc::kCorrupt,
        fmt::format("record batch at offset {} has an invalid offset range (last offset delta {}, count {})",
                    batch.base_offset(), batch.last_offset_delta(), batch.count()));
  }
  return {};
}

}  // namespace penstock::kafka
