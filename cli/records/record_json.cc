#include "cli/records/record_json.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "base/base64.h"
#include "base/json_string.h"
#include "base/text_decoding.h"
#include "cli/decode/json_document.h"
#include "cli/decode/json_scalars.h"
#include "cli/framework/refuse.h"

namespace penstock::cli {
namespace {

using decode::JsonValue;
using decode::JsonWriter;

struct PartNames {
  std::string_view text, base64, error, schema;
};
constexpr PartNames kKeyNames{"key", "keyBase64", "keyError", "keySchema"};
constexpr PartNames kValueNames{"value", "valueBase64", "valueError", "valueSchema"};

void write_part_bytes(const PartNames& names, std::optional<std::string_view> bytes, JsonWriter& out) {
  const std::size_t start = out.text().size();
  out.key(names.text);
  if (!bytes) return out.raw("null");
  if (out.string(*bytes)) return;
  out.truncate(start);
  out.key(names.base64);
  out.base64(*bytes);
}

void write_text_field(std::string_view name, std::string_view text, JsonWriter& out) {
  out.key(name);
  (void)out.string(base::replace_invalid_utf8(text));
}

void write_record_part(const PartNames& names, std::optional<std::string_view> bytes,
                       const std::optional<DecodedPart>& part, JsonWriter& out) {
  if (!part || !part->text) {
    write_part_bytes(names, bytes, out);
    if (part) write_text_field(names.error, part->text.error().what(), out);
    return;
  }
  out.key(names.text);
  // JSON has no number for NaN and the infinities.
  if (part->schema_type.empty() && std::isdigit(part->text->back()) == 0) return out.quoted(*part->text);
  out.raw(*part->text);
  if (part->schema_type.empty()) return;
  out.key(names.schema);
  out.raw('{');
  if (part->schema_id && !part->schema_id->guid.empty()) {
    write_text_field("guid", part->schema_id->guid, out);
  } else if (part->schema_id) {
    out.key("id");
    out.number(std::int64_t{part->schema_id->number});
  }
  if (!part->record_type.empty()) write_text_field("name", part->record_type, out);
  write_text_field("type", part->schema_type, out);
  out.raw('}');
}

base::Result<> check_field_names(const JsonValue& object, std::initializer_list<std::string_view> known) {
  if (!object.is_object()) return refuse(R"(expected a JSON object such as {"key": "k", "value": "v"})");
  for (const JsonValue& field : object.items) {
    if (field.name == kKeyNames.schema || field.name == kValueNames.schema)
      return refuse("the record was decoded, so its bytes are unknown; consume it again with --raw");
    if (std::ranges::find(known, field.name) == known.end())
      return refuse(fmt::format("unknown field {}; expected one of {}",
                                base::json_string(field.name.substr(0, 100)), fmt::join(known, ", ")));
  }
  return {};
}

// A missing value must not become a tombstone, which deletes its key from a compacted topic.
base::Result<std::optional<std::string>> read_part_bytes(const JsonValue& object, const PartNames& names,
                                                         bool is_required) {
  const JsonValue* text = object.find(names.text);
  if (const JsonValue* encoded = object.find(names.base64)) {
    if (text != nullptr) return refuse(fmt::format("{} and {} cannot both be set", names.text, names.base64));
    if (auto bytes = base::decode_base64(encoded->text); bytes && encoded->is_string()) return bytes;
    return refuse(fmt::format("{} must be a string in base64", names.base64));
  }
  if (text == nullptr && is_required) return refuse(fmt::format("{} is missing", names.text));
  if (text == nullptr || text->is_null()) return std::nullopt;
  if (text->is_string()) return std::string(text->text);
  return refuse(
      fmt::format("{} must be a string or null; if it was decoded, consume it again with --raw", names.text));
}

template <typename Number>
base::Result<std::optional<Number>> read_integer_field(const JsonValue& object, std::string_view name,
                                                       Number least) {
  const JsonValue* field = object.find(name);
  if (field == nullptr || field->is_null()) return std::nullopt;
  if (const auto number = decode::integer_of<Number>(*field); number && *number >= least) return *number;
  return refuse(fmt::format("{} must be an integer of at least {}", name, least));
}

}  // namespace

void write_record_json(std::string_view topic, const OutputRecord& record,
                       const std::optional<DecodedPart>& key, const std::optional<DecodedPart>& value,
                       JsonWriter& out) {
  out.raw(R"({"headers":[)");
  for (const auto& [name, bytes] : record.headers) {
    out.next_item();
    out.raw('{');
    write_part_bytes(kKeyNames, name, out);
    write_part_bytes(kValueNames, bytes, out);
    out.raw('}');
  }
  out.raw(']');
  write_record_part(kKeyNames, record.key, key, out);
  out.raw(R"(,"offset":)");
  out.number(record.offset);
  out.raw(R"(,"partition":)");
  out.number(std::int64_t{record.partition});
  out.raw(R"(,"timestamp":)");
  if (record.timestamp) out.number(*record.timestamp);
  if (!record.timestamp) out.raw("null");
  write_part_bytes({"topic", "topicBase64"}, topic, out);
  write_record_part(kValueNames, record.value, value, out);
  out.raw('}');
}

base::Result<InputRecord> read_record_json(std::string_view line) {
  TRY_ASSIGN(const decode::JsonDocument document, decode::parse_json(line));
  const JsonValue& json = document.root();
  TRY(check_field_names(json, {"key", "value", "headers", "timestamp", "partition", "topic", "offset",
                               kKeyNames.base64, kValueNames.base64, kKeyNames.error, kValueNames.error}));
  InputRecord record;
  TRY_ASSIGN(record.key, read_part_bytes(json, kKeyNames, false));
  TRY_ASSIGN(record.value, read_part_bytes(json, kValueNames, true));
  TRY_ASSIGN(record.timestamp, read_integer_field<std::int64_t>(json, "timestamp", -1));
  TRY_ASSIGN(record.partition, read_integer_field<std::int32_t>(json, "partition", 0));
  const JsonValue* headers = json.find("headers");
  if (headers == nullptr || headers->is_null()) return record;
  if (!headers->is_array()) return refuse(R"(headers must be a list such as [{"key": "k", "value": "v"}])");
  for (const JsonValue& header : headers->items) {
    TRY(check_field_names(header, {"key", "value", kKeyNames.base64, kValueNames.base64}));
    TRY_ASSIGN(auto name, read_part_bytes(header, kKeyNames, true));
    TRY_ASSIGN(auto bytes, read_part_bytes(header, kValueNames, true));
    if (!name) return refuse("the key of a header cannot be null");
    record.headers.emplace_back(std::move(*name), std::move(bytes));
  }
  return record;
}

}  // namespace penstock::cli
