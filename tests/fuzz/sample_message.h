// Encodes a plausible message of any type, as a seed. Every name in it is kSampleName, and every array has
// one element.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/uuid.h"
#include "kafka/descriptor.h"
#include "kafka/record_batch_builder.h"
#include "tests/fuzz/seeds.h"

namespace penstock::testing {

inline constexpr std::string_view kSampleName = "t";
inline constexpr std::uint8_t kSampleRecords = 3;

inline base::Bytes sample_batch(const kafka::RecordBatchOptions& options) {
  constexpr std::int64_t kTimestamp = 1'700'000'000'000;
  const std::array<kafka::RecordHeader, 1> headers = {{{"h", base::as_bytes("header")}}};
  kafka::RecordBatchBuilder builder(options);
  for (int i = 0; i < kSampleRecords; ++i)
    builder.append(kTimestamp + i, base::as_bytes("key"), base::as_bytes("value value value"), headers);
  return builder.build().value();
}

class SampleMessage {
 public:
  SampleMessage(const kafka::MessageDescriptor& type, std::int16_t version, base::Uuid topic_id)
      : version_(version), is_flexible_(type.is_flexible(version)), topic_id_(topic_id) {
    write_struct(*type.root);
  }

  base::ByteSpan bytes() const { return out_.span(); }

 private:
  static std::int64_t number_of(const kafka::FieldDescriptor& field) {
    constexpr std::pair<std::string_view, std::int64_t> kNumbers[] = {
        {"timeout", 10'000},    {"max_bytes", 1000},    {"max_records", 10},  {"acks", -1},
        {"num_partitions", 1},  {"replication_fac", 1}, {"resource_type", 2}, {"pattern_type", 3},
        {"permission_type", 3}, {"iterations", 4096},   {"mechanism", 1},     {"replica_id", -1}};
    for (const auto& [name, number] : kNumbers) {
      if (field.name.contains(name)) return number;
    }
    return field.name == "operation" ? 2 : field.default_number;
  }

  void write_length(const kafka::FieldDescriptor& field, std::int32_t length, bool is_string) {
    if (is_flexible_ && !field.never_flexible) {
      out_.write_unsigned_varint(static_cast<std::uint32_t>(length + 1));
    } else if (is_string) {
      out_.write_int16(static_cast<std::int16_t>(length));
    } else {
      out_.write_int32(length);
    }
  }

  void write_sized(const kafka::FieldDescriptor& field, base::ByteSpan value) {
    const bool is_string = field.type == kafka::FieldType::kString;
    if (field.default_is_null && field.nullable.contains(version_) && !field.is_array)
      return write_length(field, -1, is_string);
    write_length(field, static_cast<std::int32_t>(value.size()), is_string);
    out_.write_bytes(value);
  }

  void write_value(const kafka::FieldDescriptor& field) {
    using enum kafka::FieldType;
    const std::int64_t number = number_of(field);
    switch (field.type) {
      case kBool:
      case kInt8:
        return out_.write_int8(static_cast<std::int8_t>(number));
      case kInt16:
      case kUint16:
        return out_.write_int16(static_cast<std::int16_t>(number));
      case kInt32:
      case kUint32:
        return out_.write_int32(static_cast<std::int32_t>(number));
      case kInt64:
      case kFloat64:
        return out_.write_int64(number);
      case kUuid:
        out_.write_int64(static_cast<std::int64_t>(topic_id_.most_significant));
        return out_.write_int64(static_cast<std::int64_t>(topic_id_.least_significant));
      case kString:
      case kBytes:
        return write_sized(field, base::as_bytes(kSampleName));
      case kRecords:
        return write_sized(field, sample_batch({}));
      case kStruct:
        if (!field.is_array && field.nullable.contains(version_)) out_.write_int8(1);
        return write_struct(*field.element);
    }
  }

  void write_struct(const kafka::StructDescriptor& type) {
    for (const kafka::FieldDescriptor& field : type.fields) {
      if (!field.versions.contains(version_) || field.tagged.contains(version_)) continue;
      if (field.is_array) write_length(field, 1, false);
      write_value(field);
    }
    if (is_flexible_) out_.write_unsigned_varint(0);
  }

  const std::int16_t version_;
  const bool is_flexible_;
  const base::Uuid topic_id_;
  base::ByteWriter out_;
};

}  // namespace penstock::testing
