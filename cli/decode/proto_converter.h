// Converts one Protobuf payload to JSON, by libprotobuf's descriptors.
//
// It follows Protobuf's JSON mapping, with these differences: fields keep their names in the schema, 64-bit
// integers are numbers, and a field that the schema lacks appears under its number.
//
// Lifetime: the writer outlives it.
// Threads:  one.
// Errors:   kCorrupt, kLimitExceeded.
#pragma once

#include <string_view>

#include <google/protobuf/descriptor.h>

#include "base/error.h"
#include "cli/decode/json_writer.h"
#include "cli/decode/proto_wire.h"

namespace penstock::decode {

class ProtoConverter {
 public:
  using Message = google::protobuf::Descriptor;
  using Field = google::protobuf::FieldDescriptor;

  explicit ProtoConverter(JsonWriter& out) : out_(out) {}

  base::Result<> convert(const Message& message, std::string_view payload);
  // Returns whether the payload had a field that the schema lacks, at any depth.
  bool has_unknown_fields() const { return has_unknown_fields_; }

 private:
  base::Result<> write_message(const Message& message, WireFields parts, int depth);
  // Returns false, and writes nothing, unless the message has a form of its own.
  base::Result<bool> write_well_known(const Message& message, WireFields fields, int depth);
  base::Result<bool> write_any(const Message& message, WireFields fields, int depth);
  base::Result<> write_fields(const Message& message, WireFields fields, int depth);
  base::Result<> write_undeclared(const Message& message, WireFields fields, int depth);
  // Writes a field's value from all its occurrences, or its default if there are none.
  base::Result<> write_field(const Field& field, WireFields values, int depth);
  base::Result<> write_list(const Field& field, WireFields values, int depth);
  base::Result<> write_map(const Message& entry, WireFields values, int depth);
  base::Result<> write_scalar(const Field& field, const WireField& value);

  JsonWriter& out_;
  const Field* field_ = nullptr;  // An error names this field.
  bool has_unknown_fields_ = false;
};

}  // namespace penstock::decode
