// Compiles an Avro schema and its references into a table of types.
//
// libavro checks the schema and resolves its names. It drops logical types, so they come from the JSON.
//
// Source:  the Apache Avro specification, version 1.12.
// Threads: any. Calls of libavro are serialized.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/error.h"
#include "cli/decode/json_document.h"
#include "cli/decode/schema.h"

namespace penstock::decode {

enum class AvroKind {
  kNull,
  kBoolean,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kBytes,
  kString,
  kRecord,
  kEnum,
  kArray,
  kMap,
  kUnion,
  kFixed,
};

enum class AvroLogical { kNone, kDecimal, kUuid, kDate, kTime, kTimestamp, kLocalTimestamp, kDuration };

struct AvroField {
  std::string name;
  std::shared_ptr<const JsonDocument> default_value{};
};

// This lets a map be searched without a copy of the name.
struct AvroNameHash : std::hash<std::string_view> {
  using is_transparent = void;  // NOLINT(readability-identifier-naming)
};

struct AvroType {
  AvroKind kind = AvroKind::kNull;
  AvroLogical logical = AvroLogical::kNone;
  int digits = 0;                // This is the scale of a decimal, or the digits of a fraction of a second.
  std::uint64_t size_bytes = 0;  // Only a fixed has a size.
  // These are the indexes of a record's field types, of a union's branches, or of the type of the items.
  std::vector<std::size_t> children{};
  // These are the names of a record's fields or an enum's symbols, as JSON strings.
  std::vector<std::string> names{};
  std::string full_name{};  // An unnamed type has the name of its kind, such as "string".

  // Only encoding needs the rest.
  std::int64_t precision = 0;  // If this is 0, a decimal may have any number of digits.
  std::vector<AvroField> fields{};
  // These are the fields or symbols by name.
  std::unordered_map<std::string, std::size_t, AvroNameHash, std::equal_to<>> positions{};
};

struct AvroTypes {
  std::vector<AvroType> table;
  std::size_t root = 0;
};

// ERRORS: kInvalidArgument.
base::Result<AvroTypes> compile_avro_types(const SchemaSource& source);

}  // namespace penstock::decode
