#include "base/text_decoding.h"

#include <cstddef>
#include <cstdint>

#include "base/json_string.h"

namespace penstock::base {
namespace {

void append_code_point(std::uint32_t code, std::string& out) {
  if (code < 0x80) {
    out += static_cast<char>(code);
    return;
  }
  const unsigned continuations = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out += static_cast<char>((0xff80U >> continuations) | (code >> (6 * continuations)));
  for (unsigned i = continuations; i-- > 0;) out += static_cast<char>(0x80U | ((code >> (6 * i)) & 0x3fU));
}

}  // namespace

std::string decode_by_byte_order_mark(std::string_view bytes) {
  if (bytes.starts_with("\xef\xbb\xbf")) return std::string(bytes.substr(3));
  const bool is_little_endian = bytes.starts_with("\xff\xfe");
  if (!is_little_endian && !bytes.starts_with("\xfe\xff")) return std::string(bytes);
  std::u16string units;
  units.reserve(bytes.size() / 2);
  for (std::size_t i = 2; i + 1 < bytes.size(); i += 2) {
    const unsigned first = static_cast<unsigned char>(bytes[i]);
    const unsigned second = static_cast<unsigned char>(bytes[i + 1]);
    units += static_cast<char16_t>(is_little_endian ? (second << 8U) | first : (first << 8U) | second);
  }
  // Appending "\n" with a tool that knows no UTF-16 leaves half a unit.
  const bool has_stray_byte = bytes.size() % 2 == 1 && bytes.back() != '\n';
  return utf16_to_utf8(units) + (has_stray_byte ? "?" : "");
}

bool is_well_formed_utf8(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::size_t size =
        static_cast<unsigned char>(bytes.front()) < 0x80 ? 1 : utf8_sequence_bytes(bytes);
    if (size == 0) return false;
    bytes.remove_prefix(size);
  }
  return true;
}

std::string latin1_to_utf8(std::string_view bytes) {
  std::string text;
  for (const char c : bytes) append_code_point(static_cast<unsigned char>(c), text);
  return text;
}

std::string utf16_to_utf8(std::u16string_view units) {
  const auto is_high = [](std::uint32_t unit) { return unit >= 0xd800 && unit < 0xdc00; };
  const auto is_low = [](std::uint32_t unit) { return unit >= 0xdc00 && unit < 0xe000; };
  std::string text;
  for (std::size_t i = 0; i < units.size(); ++i) {
    std::uint32_t code = units[i];
    if (is_high(code) && i + 1 < units.size() && is_low(units[i + 1])) {
      code = 0x10000 + ((code - 0xd800) << 10U) + (units[++i] - 0xdc00U);
    } else if (is_high(code) || is_low(code)) {
      code = '?';
    }
    append_code_point(code, text);
  }
  return text;
}

}  // namespace penstock::base
