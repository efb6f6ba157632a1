#include "base/json_string.h"

#include <cstdint>

#include <fmt/core.h>

#include "base/text_decoding.h"

namespace penstock::base {

std::string json_string(std::string_view text) {
  std::string out = "\"";
  while (!text.empty()) {
    const char c = text.front();
    const auto byte = static_cast<std::uint8_t>(c);
    const std::size_t size = byte < 0x80 ? 1 : utf8_sequence_bytes(text);
    if (c == '"' || c == '\\') out += '\\';
    if (byte < 0x20 || size == 0) {
      out += fmt::format("\\u{:04x}", size == 0 ? 0xfffd : byte);
    } else {
      out += text.substr(0, size);
    }
    text.remove_prefix(size == 0 ? 1 : size);
  }
  return out + '"';
}

std::string escaped_name(std::string_view bytes) {
  std::string text;
  for (const char c : bytes) {
    const bool is_plain = c >= ' ' && c <= '~' && c != '%';
    text += is_plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<std::uint8_t>(c));
  }
  return text;
}

std::string quoted_name(std::string_view bytes) { return json_string(escaped_name(bytes)); }

}  // namespace penstock::base
