#include "base/text_decoding.h"

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/json_string.h"

namespace penstock::base {
namespace {

constexpr std::string_view kReplacementCharacter = "\uFFFD";

void append_code_point(std::uint32_t code, std::string& out) {
  if (code < 0x80) {
    out += static_cast<char>(code);
    return;
  }
  const unsigned continuations = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out += static_cast<char>((0xff80U >> continuations) | (code >> (6 * continuations)));
  for (unsigned i = continuations; i-- > 0;) out += static_cast<char>(0x80U | ((code >> (6 * i)) & 0x3fU));
}

void append_replacement(std::string_view replacement, DecodedText& decoded) {
  if (decoded.first_invalid_line == 0) decoded.first_invalid_line = 1 + count_line_breaks(decoded.text);
  decoded.text += replacement;
}

DecodedText decode_utf16(std::u16string_view units, std::string_view replacement) {
  const auto is_high = [](std::uint32_t unit) { return unit >= 0xd800 && unit < 0xdc00; };
  const auto is_low = [](std::uint32_t unit) { return unit >= 0xdc00 && unit < 0xe000; };
  DecodedText decoded;
  for (std::size_t i = 0; i < units.size(); ++i) {
    const std::uint32_t unit = units[i];
    if (is_high(unit) && i + 1 < units.size() && is_low(units[i + 1])) {
      append_code_point(0x10000 + ((unit - 0xd800) << 10U) + (units[++i] - 0xdc00U), decoded.text);
    } else if (is_high(unit) || is_low(unit)) {
      append_replacement(replacement, decoded);
    } else {
      append_code_point(unit, decoded.text);
    }
  }
  return decoded;
}

// Returns the whole units that follow a UTF-16 byte order mark, or nothing if there is no such mark.
std::optional<std::u16string> marked_utf16_units(std::string_view bytes) {
  const bool is_little_endian = bytes.starts_with("\xff\xfe");
  if (!is_little_endian && !bytes.starts_with("\xfe\xff")) return std::nullopt;
  std::u16string units;
  units.reserve(bytes.size() / 2);
  for (std::size_t i = 2; i + 1 < bytes.size(); i += 2) {
    const unsigned first = static_cast<unsigned char>(bytes[i]);
    const unsigned second = static_cast<unsigned char>(bytes[i + 1]);
    units += static_cast<char16_t>(is_little_endian ? (second << 8U) | first : (first << 8U) | second);
  }
  return units;
}

std::string_view without_utf8_mark(std::string_view bytes) {
  return bytes.substr(bytes.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
}

}  // namespace

std::string decode_by_byte_order_mark(std::string_view bytes) {
  const auto units = marked_utf16_units(bytes);
  if (!units) return std::string(without_utf8_mark(bytes));
  // Appending "\n" with a tool that knows no UTF-16 leaves half a unit.
  const bool has_stray_byte = bytes.size() % 2 == 1 && bytes.back() != '\n';
  return utf16_to_utf8(*units) + (has_stray_byte ? "?" : "");
}

DecodedText decode_to_valid_utf8(std::string_view bytes) {
  const auto units = marked_utf16_units(bytes);
  if (!units) return repair_utf8(without_utf8_mark(bytes));
  DecodedText decoded = decode_utf16(*units, kReplacementCharacter);
  if (bytes.size() % 2 == 1) append_replacement(kReplacementCharacter, decoded);
  return decoded;
}

DecodedText repair_utf8(std::string_view bytes) {
  DecodedText decoded;
  std::size_t copied = 0;
  for (std::size_t offset = 0; offset < bytes.size();) {
    const bool is_ascii = static_cast<std::uint8_t>(bytes[offset]) < 0x80;
    const std::size_t size = is_ascii ? 1 : utf8_sequence_bytes(bytes.substr(offset));
    offset += size;
    if (size != 0) continue;
    decoded.text += bytes.substr(copied, offset - copied);
    append_replacement(kReplacementCharacter, decoded);
    copied = ++offset;
  }
  decoded.text += bytes.substr(copied);
  return decoded;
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

std::string utf16_to_utf8(std::u16string_view units) { return decode_utf16(units, "?").text; }

int count_line_breaks(std::string_view text) {
  int count = 0;
  char previous = 0;
  for (const char c : text) {
    if (c == '\r' || (c == '\n' && previous != '\r')) ++count;
    previous = c;
  }
  return count;
}

}  // namespace penstock::base
