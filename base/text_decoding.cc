#include "base/text_decoding.h"

#include <iterator>

#include <boost/locale/utf.hpp>

namespace penstock::base {
namespace {

namespace utf = boost::locale::utf;

// Returns the size of the longest prefix that is UTF-8.
std::size_t valid_utf8_bytes(std::string_view text) {
  for (const char *at = text.begin(), *start = at; at != text.end(); start = at) {
    if (!utf::is_valid_codepoint(utf::utf_traits<char>::decode(at, text.end())))
      return static_cast<std::size_t>(start - text.begin());
  }
  return text.size();
}

}  // namespace

Result<std::string> decode_by_byte_order_mark(std::string_view bytes) {
  const bool is_little_endian = bytes.starts_with("\xff\xfe");
  if (!is_little_endian && !bytes.starts_with("\xfe\xff"))
    return std::string(bytes.substr(bytes.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0));
  std::u16string units;
  for (std::size_t i = 2; i + 1 < bytes.size(); i += 2) {
    const unsigned first = static_cast<unsigned char>(bytes[i]);
    const unsigned second = static_cast<unsigned char>(bytes[i + 1]);
    units += static_cast<char16_t>(is_little_endian ? (second << 8U) | first : (first << 8U) | second);
  }
  if (auto text = utf16_to_utf8(units); text && bytes.size() % 2 == 0) return std::move(*text);
  int line = 1;
  std::u16string_view rest = units;
  for (std::size_t end = 0; (end = rest.find(u'\n')) != rest.npos && utf16_to_utf8(rest.substr(0, end));
       ++line)
    rest.remove_prefix(end + 1);
  return fail(
      Errc::kInvalidArgument,
      "line " + std::to_string(line) +
          ": the byte order mark says UTF-16, but the text is not valid UTF-16; save the file as UTF-8");
}

std::optional<std::string> utf16_to_utf8(std::u16string_view units) {
  std::string text;
  for (const char16_t* at = units.begin(); at != units.end();) {
    const utf::code_point code = utf::utf_traits<char16_t>::decode(at, units.end());
    if (!utf::is_valid_codepoint(code)) return std::nullopt;
    utf::utf_traits<char>::encode(code, std::back_inserter(text));
  }
  return text;
}

std::size_t utf8_sequence_bytes(std::string_view text) {
  const char* at = text.begin();
  const bool is_valid = utf::is_valid_codepoint(utf::utf_traits<char>::decode(at, text.end()));
  return is_valid ? static_cast<std::size_t>(at - text.begin()) : 0;
}

bool is_well_formed_utf8(std::string_view bytes) { return valid_utf8_bytes(bytes) == bytes.size(); }

std::string replace_invalid_utf8(std::string_view bytes, std::string_view replacement) {
  std::string text;
  for (std::size_t size = 0; (size = valid_utf8_bytes(bytes)) < bytes.size(); bytes.remove_prefix(size + 1))
    text.append(bytes.substr(0, size)).append(replacement);
  return text.append(bytes);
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

}  // namespace penstock::base
