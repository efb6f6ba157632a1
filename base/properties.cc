#include "base/properties.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <utility>

#include <fmt/core.h>

#include "base/config.h"
#include "base/text.h"
#include "base/text_decoding.h"

namespace penstock::base {
namespace {

constexpr std::string_view kPropertyBlanks = " \t\f";

std::string_view skip_property_blanks(std::string_view text) { return trim_start(text, kPropertyBlanks); }

// Consumes a line and its "\n", "\r" or "\r\n".
std::string_view take_physical_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
  return line;
}

// Consumes a line and its continuations. Returns empty text for a comment or a blank line.
std::string take_logical_line(std::string_view& text, int& lines_read) {
  std::string logical;
  while (!text.empty()) {
    const std::string_view line = skip_property_blanks(take_physical_line(text));
    ++lines_read;
    if (logical.empty() && (line.starts_with('#') || line.starts_with('!'))) break;
    logical += line;
    const std::size_t backslashes = line.size() - trim_end(line, "\\").size();
    if (backslashes % 2 == 0) break;
    logical.pop_back();
  }
  return logical;
}

// Consumes consecutive \uXXXX escapes. They are converted together because two may be one character.
Result<std::string> take_unicode_escapes(std::string_view& text) {
  constexpr std::size_t kDigits = 4;
  std::u16string units;
  while (text.starts_with("\\u")) {
    const std::string_view digits = text.substr(2, kDigits);
    std::uint16_t unit = 0;
    const char* end = std::from_chars(digits.data(), digits.data() + digits.size(), unit, 16).ptr;
    if (std::cmp_not_equal(end - digits.data(), kDigits)) {
      return fail(Errc::kInvalidArgument,
                  R"(malformed \uXXXX escape: expected four hexadecimal digits; write a backslash as \\)");
    }
    units += static_cast<char16_t>(unit);
    text.remove_prefix(2 + kDigits);
  }
  if (auto characters = utf16_to_utf8(units)) return std::move(*characters);
  return fail(Errc::kInvalidArgument, R"(a \uXXXX escape is half of a surrogate pair)");
}

Result<std::string> unescape_property(std::string_view raw, bool& has_utf8) {
  has_utf8 |= std::ranges::any_of(raw, [](unsigned char c) { return c >= 0x80; });
  std::string out;
  for (std::string_view text = raw; !text.empty();) {
    if (text.starts_with("\\u")) {
      TRY_ASSIGN(const std::string characters, take_unicode_escapes(text));
      out += characters;
    } else if (text.size() > 1 && text.front() == '\\') {
      const std::size_t control = std::string_view("tnrf").find(text[1]);
      out += control == std::string_view::npos ? text[1] : std::string_view("\t\n\r\f")[control];
      text.remove_prefix(2);
    } else {
      out += text.front();
      text.remove_prefix(1);
    }
  }
  return out;
}

Result<> split_property(std::string_view line, PropertyEntry& entry) {
  std::size_t key_size = 0;
  while (key_size < line.size() && !std::string_view("=: \t\f").contains(line[key_size]))
    key_size += line[key_size] == '\\' ? 2 : 1;
  key_size = std::min(key_size, line.size());
  std::string_view value = skip_property_blanks(line.substr(key_size));
  if (value.starts_with('=') || value.starts_with(':')) value = skip_property_blanks(value.substr(1));
  TRY_ASSIGN(entry.key, unescape_property(line.substr(0, key_size), entry.has_utf8));
  if (!is_well_formed_utf8(line))
    return fail(Errc::kInvalidArgument, fmt::format("'{}' {}", replace_invalid_utf8(entry.key), kNotUtf8));
  TRY_ASSIGN(entry.value, unescape_property(value, entry.has_utf8));
  return {};
}

template <typename Visit>
Result<> visit_property_entries(std::string_view bytes, const Visit& visit) {
  if (bytes.size() > kPropertiesBytesMax) {
    return fail(Errc::kLimitExceeded,
                fmt::format("a properties file may have at most {} bytes", kPropertiesBytesMax));
  }
  const auto decoded = decode_by_byte_order_mark(bytes);
  if (!decoded) return fail(decoded.error().context("line 1"));
  int lines_read = 0;
  for (std::string_view text = *decoded; !text.empty();) {
    PropertyEntry entry;
    entry.line = lines_read + 1;
    const std::string line = take_logical_line(text, lines_read);
    if (line.empty()) continue;
    if (const auto split = split_property(line, entry); !split)
      return fail(split.error().context(fmt::format("line {}", entry.line)));
    visit(std::move(entry));
  }
  return {};
}

}  // namespace

Result<std::vector<PropertyEntry>> parse_property_entries(std::string_view bytes) {
  std::vector<PropertyEntry> entries;
  TRY(visit_property_entries(bytes, [&](PropertyEntry entry) { entries.push_back(std::move(entry)); }));
  return entries;
}

Result<Properties> parse_properties(std::string_view text) {
  Properties properties;
  TRY(visit_property_entries(
      text, [&](PropertyEntry entry) { properties[std::move(entry.key)] = std::move(entry.value); }));
  return properties;
}

std::string utf8_property_warning(std::string_view path, const PropertyEntry& entry) {
  return fmt::format(
      "{}: line {}: '{}' is read as UTF-8, but Kafka reads this file as ISO-8859-1 and sees different "
      "characters. Write them as \\uXXXX escapes to get the same value in both.",
      path, entry.line, entry.key);
}

}  // namespace penstock::base
