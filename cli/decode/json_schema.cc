#include "cli/decode/json_schema.h"

#include <nlohmann/json.hpp>

#include "base/json_depth.h"
#include "base/text_decoding.h"

namespace penstock::decode {
namespace {

class JsonSchema final : public Schema {
 public:
  SchemaType type() const override { return SchemaType::kJson; }

  base::Result<> decode(const Payload& encoded, JsonWriter& out) const override {
    std::string_view payload = encoded.bytes;
    if (base::is_json_deeper_than(payload, kNestingMax)) return out.check(kNestingMax + 1);
    // The parser would take a zero byte for the end of the text.
    if (payload.contains('\0') || !nlohmann::json::accept(payload))
      return base::fail(base::Errc::kCorrupt, "the payload is not valid JSON");
    if (payload.starts_with(base::kByteOrderMark)) payload.remove_prefix(base::kByteOrderMark.size());
    bool is_in_string = false;
    for (std::size_t i = 0; i < payload.size(); ++i) {
      const char c = payload[i];
      if (c == '"') is_in_string = !is_in_string;
      if (is_in_string || static_cast<std::uint8_t>(c) > ' ') out.raw(c);
      if (c == '\\') out.raw(payload[++i]);
    }
    return {};
  }
};

}  // namespace

SharedSchema json_schema() { return std::make_shared<JsonSchema>(); }

}  // namespace penstock::decode
