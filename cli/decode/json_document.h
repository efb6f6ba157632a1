// A parsed JSON text. Unlike nlohmann's tree, it keeps the order of fields and every digit of a number.
//
// Bounds:   kDecodedBytesMax of text, kJsonValuesMax values and kNestingMax levels.
// Lifetime: a document owns its values and their texts, which stay in place when it is moved.
// Threads:  a document is immutable, so any thread may use it.
#pragma once

#include <cstdint>
#include <memory>
#include <memory_resource>
#include <span>
#include <string_view>

#include "base/error.h"
#include "cli/decode/json_reader.h"
#include "cli/decode/json_writer.h"

namespace penstock::decode {

inline constexpr std::size_t kJsonValuesMax = 1 << 20;

struct JsonValue {
  JsonKind kind = JsonKind::kNull;
  int depth = 0;
  std::string_view text{};  // This is the content of a string, or the JSON of another scalar.
  std::string_view name{};  // Only a field of an object has a name.
  std::span<const JsonValue> items{};
  // In a large object, these are the items' indexes, sorted by name.
  const std::uint32_t* by_name = nullptr;

  bool is_null() const { return kind == JsonKind::kNull; }
  bool is_boolean() const { return kind == JsonKind::kBoolean; }
  bool is_true() const { return is_boolean() && text == "true"; }
  bool is_number() const { return kind == JsonKind::kNumber; }
  bool is_string() const { return kind == JsonKind::kString; }
  bool is_array() const { return kind == JsonKind::kArray; }
  bool is_object() const { return kind == JsonKind::kObject; }
  // Returns null unless this is an object that has the field.
  const JsonValue* find(std::string_view field) const;
  // Returns an empty text unless the field exists and is a string.
  std::string_view string_at(std::string_view field) const;
};

class JsonDocument {
 public:
  JsonDocument(std::unique_ptr<std::pmr::memory_resource> memory, const JsonValue& root)
      : memory_(std::move(memory)), root_(&root) {}

  const JsonValue& root() const { return *root_; }

 private:
  std::unique_ptr<std::pmr::memory_resource> memory_;
  const JsonValue* root_;
};

// A repeated field is an error. ERRORS: kInvalidArgument.
base::Result<JsonDocument> parse_json(std::string_view text);
// Also accepts comments, and uses the last occurrence of a repeated field.
base::Result<JsonDocument> parse_json_leniently(std::string_view text);

void write_json(const JsonValue& value, JsonWriter& out);

}  // namespace penstock::decode
