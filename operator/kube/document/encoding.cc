#include "operator/kube/document/encoding.h"

#include <cstdint>

#include "base/json_string.h"

namespace penstock::document {
namespace {

void append_replacement(DecodedText& decoded) {
  if (decoded.first_invalid_line == 0) decoded.first_invalid_line = 1 + count_line_breaks(decoded.text);
  decoded.text += "\uFFFD";
}

void append_code_point(std::uint32_t code, std::string& text) {
  constexpr std::uint32_t kLeadBits[] = {0x00, 0xc0, 0xe0, 0xf0};
  const int continuations = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  text += static_cast<char>(kLeadBits[continuations] | (code >> (6 * continuations)));
  for (int i = continuations - 1; i >= 0; --i) text += static_cast<char>(0x80 | ((code >> (6 * i)) & 0x3f));
}

DecodedText decode_utf16(std::string_view bytes, bool is_big_endian) {
  const auto unit_at = [&](std::size_t offset) -> std::uint32_t {
    if (offset + 1 >= bytes.size()) return 0;
    const std::uint32_t first = static_cast<std::uint8_t>(bytes[offset]);
    const std::uint32_t second = static_cast<std::uint8_t>(bytes[offset + 1]);
    return is_big_endian ? first << 8 | second : second << 8 | first;
  };
  DecodedText decoded;
  for (std::size_t offset = 0; offset < bytes.size(); offset += 2) {
    const std::uint32_t unit = unit_at(offset);
    if ((unit & 0xfc00) == 0xd800 && (unit_at(offset + 2) & 0xfc00) == 0xdc00) {
      offset += 2;
      append_code_point(0x10000 + ((unit & 0x3ff) << 10 | (unit_at(offset) & 0x3ff)), decoded.text);
    } else if ((unit & 0xf800) == 0xd800 || offset + 1 == bytes.size()) {
      append_replacement(decoded);
    } else {
      append_code_point(unit, decoded.text);
    }
  }
  return decoded;
}

}  // namespace

DecodedText decode_text(std::string_view bytes) {
  if (bytes.starts_with("\xff\xfe")) return decode_utf16(bytes.substr(2), false);
  if (bytes.starts_with("\xfe\xff")) return decode_utf16(bytes.substr(2), true);
  return decode_utf8(bytes.substr(bytes.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0));
}

DecodedText decode_utf8(std::string_view bytes) {
  DecodedText decoded;
  std::size_t copied = 0;
  for (std::size_t offset = 0; offset < bytes.size();) {
    const bool is_ascii = static_cast<std::uint8_t>(bytes[offset]) < 0x80;
    const std::size_t size = is_ascii ? 1 : base::utf8_sequence_bytes(bytes.substr(offset));
    offset += size;
    if (size != 0) continue;
    decoded.text += bytes.substr(copied, offset - copied);
    append_replacement(decoded);
    copied = ++offset;
  }
  decoded.text += bytes.substr(copied);
  return decoded;
}

int count_line_breaks(std::string_view text) {
  int count = 0;
  char previous = 0;
  for (const char c : text) {
    if (c == '\r' || (c == '\n' && previous != '\r')) ++count;
    previous = c;
  }
  return count;
}

}  // namespace penstock::document
