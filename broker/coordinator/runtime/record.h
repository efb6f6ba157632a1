// The records of a coordinator's partition as bytes: key and value, each behind its version, and the batches
// that they are written in.
//
// Source: Kafka's CoordinatorRecord and CoordinatorRecordSerde.
// Threads: values and pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"
#include "kafka/codec.h"
#include "kafka/ids.h"

namespace penstock::coordinator {

// Key and value as they lie in the log, their versions first. No value: a tombstone.
struct CoordinatorRecord {
  base::Bytes key;
  std::optional<base::Bytes> value;
};

// Of any text in a record or a message.
inline constexpr std::size_t kTextBytesMax = 32'767;

// Records that are written together or, when one of them could not be encoded, not at all.
struct RecordList {
  RecordList() = default;
  RecordList(base::Result<CoordinatorRecord> only) { add(std::move(only)); }  // NOLINT(*-explicit-*)
  void add(base::Result<CoordinatorRecord> record) {
    if (record) {
      records.push_back(std::move(*record));
    } else if (!error) {
      error = std::move(record).error();
    }
  }
  bool is_empty() const { return records.empty() && !error; }

  std::vector<CoordinatorRecord> records;
  std::optional<base::Error> error;  // The first.
};

// A key's first two bytes say what the record is, a value's which version of the message follows.
// ERRORS: kInvalidArgument (a text is longer than kTextBytesMax).
template <typename Message>
base::Result<base::Bytes> encode_part(std::int16_t prefix, const Message& message, std::int16_t version) {
  base::ByteWriter writer;
  writer.write_int16(prefix);
  TRY(kafka::encode(message, version, writer));
  return writer.take();
}

// nullopt for a tombstone. ERRORS: kCorrupt; kUnsupported (a version that is newer than ours).
template <typename Value>
base::Result<std::optional<Value>> decode_value(std::optional<base::ByteSpan> bytes) {
  if (!bytes) return std::nullopt;
  base::ByteReader reader(*bytes);
  const std::int16_t version = reader.read_int16();
  if (reader.failed())
    return base::fail(base::Errc::kCorrupt,
                      "the coordinator record's value is too short to contain a version");
  TRY_ASSIGN(Value value, kafka::decode<Value>(reader, version));
  return value;
}

// Whose transaction a batch belongs to; without an id, nobody's.
struct BatchProducer {
  kafka::ProducerId id = kafka::kNoProducerId;
  kafka::ProducerEpoch epoch = kafka::kNoProducerEpoch;
  std::int16_t transaction_version = 0;
  std::uint64_t guard = 0;  // Taken from the log before the transaction's coordinator was asked.
  bool is_guard_required = true;
};

// Ends a producer's transaction in one partition.
struct EndMarker {
  kafka::ProducerId producer_id;
  kafka::ProducerEpoch producer_epoch;
  std::int32_t coordinator_epoch = -1;  // Of the transaction's coordinator.
  bool is_commit = false;
  std::int16_t transaction_version = 0;
  std::int64_t commit_time_ms = -1;
};

// One batch of them, as the Java coordinator writes it: CreateTime, not compressed.
// ERRORS: kLimitExceeded (more than a batch can hold), those of the batch builder.
base::Result<base::Bytes> encode_batch(const std::vector<CoordinatorRecord>& records, std::int64_t wall_ms,
                                       BatchProducer producer = {});

}  // namespace penstock::coordinator
