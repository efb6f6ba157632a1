#include "cli/decode/json_schema.h"

#include <algorithm>

#include "base/text_decoding.h"
#include "cli/decode/json_validator.h"

namespace penstock::decode {
namespace {

class JsonSchema final : public Schema {
 public:
  explicit JsonSchema(const SchemaSource& source) : Schema(source) {
    if (const auto document = parse_json_leniently(source.texts.back().text))
      title_ = base::replace_invalid_utf8(document->root().string_at("title").substr(0, kSchemaNameBytesMax));
  }

  base::Result<std::string_view> decode(const Payload& encoded, JsonWriter& out) const override {
    std::string_view payload = encoded.bytes;
    JsonHandler any_value;
    if (const auto read = read_json(payload, {.depth_max = kNestingMax}, any_value); !read) {
      if (read.error().cause == JsonError::Cause::kTooDeep) TRY(out.check(kNestingMax + 1));
      return base::fail(base::Errc::kCorrupt, "the payload is not valid JSON");
    }
    if (payload.starts_with(base::kByteOrderMark)) payload.remove_prefix(base::kByteOrderMark.size());
    bool is_in_string = false;
    for (std::size_t i = 0; i < payload.size(); ++i) {
      const char c = payload[i];
      if (c == '"') is_in_string = !is_in_string;
      if (is_in_string || static_cast<std::uint8_t>(c) > ' ') out.raw(c);
      if (c == '\\') out.raw(payload[++i]);
    }
    return title_;
  }

  base::Result<PayloadEncoder> encoder(std::string_view, bool, AvroJson) const override {
    const auto rules = std::make_shared<JsonRules>(source());
    TRY(rules->compile());
    const auto append = [rules](const JsonValue& value, std::string& out) -> base::Result<> {
      TRY(validate_json(*rules, value));
      JsonWriter json;
      write_json(value, json);
      out += json.take();
      return {};
    };
    return PayloadEncoder{title_, append, {}, {rules->unchecked().begin(), rules->unchecked().end()}};
  }

 private:
  std::string title_;
};

bool has_json_schema_keyword(const JsonValue& schema) {
  if (schema.find("fields") != nullptr) return false;
  return std::ranges::any_of(schema.items, [](const JsonValue& one) {
    if (one.name == "items") return has_json_schema_keyword(one);
    if (one.name == "type")
      return one.is_array() || one.text == "object" || one.text == "integer" || one.text == "number";
    return one.name == "$schema" || one.name == "$id" || is_json_assertion(one.name);
  });
}

}  // namespace

bool looks_like_json_schema(std::string_view text) {
  const auto schema = parse_json_leniently(text);
  return schema && has_json_schema_keyword(schema->root());
}

SharedSchema json_schema(const SchemaSource& source) { return std::make_shared<JsonSchema>(source); }

}  // namespace penstock::decode
