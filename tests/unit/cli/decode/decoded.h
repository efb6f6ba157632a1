// Decodes a payload with a schema's text, for tests.
#pragma once

#include <string>

#include "cli/decode/field_decoder.h"

namespace penstock::decode {

// Returns the JSON, or "error: " and the reason.
inline std::string decoded(SchemaType type, std::string schema, std::string_view bytes,
                           Framing framing = Framing::kNone) {
  const auto compiled = compile_schema({type, {{"test", std::move(schema)}}});
  if (!compiled) return "error: " + compiled.error().what();
  const SchemaFiles files{.of_values = {{"", *compiled}}, .framing = framing};
  const auto json = decode_field({"topic", false, bytes}, files, {})->json;
  return json ? *json : "error: " + json.error().what();
}

inline std::string repeated(std::string_view text, int count) {
  std::string all;
  while (count-- > 0) all += text;
  return all;
}

}  // namespace penstock::decode
