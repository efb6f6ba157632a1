#include "base/config_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <limits>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"

namespace penstock::base {
namespace {

// Java's integer parsers accept the decimal digits of every script in the Basic Multilingual Plane, such as
// the full-width digits of East Asian keyboards. Each entry is a zero, which the other nine digits follow.
constexpr auto kUnicodeZeros = std::to_array<std::uint32_t>(
    {0x0030, 0x0660, 0x06f0, 0x07c0, 0x0966, 0x09e6, 0x0a66, 0x0ae6, 0x0b66, 0x0be6, 0x0c66, 0x0ce6, 0x0d66,
     0x0de6, 0x0e50, 0x0ed0, 0x0f20, 0x1040, 0x1090, 0x17e0, 0x1810, 0x1946, 0x19d0, 0x1a80, 0x1a90, 0x1b50,
     0x1bb0, 0x1c40, 0x1c50, 0xa620, 0xa8d0, 0xa900, 0xa9d0, 0xa9f0, 0xaa50, 0xabf0, 0xff10});

// Consumes one UTF-8 character of a non-empty text and returns it as an ASCII digit, if it is a digit.
std::optional<char> take_unicode_digit(std::string_view& text) {
  constexpr auto kSmallestOfSize = std::to_array<std::uint32_t>({0, 0, 0x80, 0x800});
  std::uint32_t code = static_cast<unsigned char>(text.front());
  std::size_t size = 1;
  if (code >= 0x80) {
    size = code >= 0xe0 ? 3 : 2;
    if (code < 0xc0 || code >= 0xf0 || text.size() < size) return std::nullopt;
    code &= 0x1fU;
  }
  for (const char c : text.substr(1, size - 1)) {
    const auto byte = static_cast<unsigned char>(c);
    if ((byte & 0xc0U) != 0x80) return std::nullopt;
    code = (code << 6U) | (byte & 0x3fU);
  }
  text.remove_prefix(size);
  if (code < kSmallestOfSize.at(size)) return std::nullopt;
  for (const std::uint32_t zero : kUnicodeZeros) {
    if (code >= zero && code < zero + 10) return static_cast<char>('0' + (code - zero));
  }
  return std::nullopt;
}

// Consumes an optional sign and returns whether it is a minus.
bool take_sign(std::string_view& text) {
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  return is_negative;
}

std::optional<double> parse_unsigned_double(std::string_view text) {
  if (text == "NaN") return std::numeric_limits<double>::quiet_NaN();
  if (text == "Infinity") return std::numeric_limits<double>::infinity();
  if (!text.empty() && std::string_view("fFdD").contains(text.back())) text.remove_suffix(1);
  // The C parser also accepts "inf", "nan", a second sign and hexadecimal without an exponent. Java does not.
  if (text.empty() || !std::string_view("0123456789.").contains(text.front())) return std::nullopt;
  if (text.find_first_of("xX") != std::string_view::npos &&
      text.find_first_of("pP") == std::string_view::npos)
    return std::nullopt;
  // Unlike from_chars, strtod rounds to zero or infinity as Java does. The programs never set a locale.
  const std::string terminated(text);
  char* end = nullptr;
  const double value = std::strtod(terminated.c_str(), &end);
  if (std::cmp_not_equal(end - terminated.c_str(), terminated.size())) return std::nullopt;
  return value;
}

}  // namespace

std::string_view trim_config_value(std::string_view text) {
  const auto is_blank = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}

std::optional<bool> parse_config_boolean(std::string_view text) {
  const std::string word = to_lower(trim_config_value(text));
  if (word == "true") return true;
  if (word == "false") return false;
  return std::nullopt;
}

std::optional<std::int64_t> parse_config_integer(ConfigType type, std::string_view text) {
  text = trim_config_value(text);
  std::string ascii = take_sign(text) ? "-" : "";
  while (!text.empty()) {
    const std::optional<char> digit = take_unicode_digit(text);
    if (!digit) return std::nullopt;
    ascii += *digit;
  }
  std::int64_t value = 0;
  if (std::from_chars(ascii.data(), ascii.data() + ascii.size(), value).ec != std::errc())
    return std::nullopt;
  if (type == ConfigType::kShort && !std::in_range<std::int16_t>(value)) return std::nullopt;
  if (type == ConfigType::kInt && !std::in_range<std::int32_t>(value)) return std::nullopt;
  return value;
}

std::optional<double> parse_config_double(std::string_view text) {
  text = trim_config_value(text);
  const bool is_negative = take_sign(text);
  return parse_unsigned_double(text).transform([=](double value) { return is_negative ? -value : value; });
}

std::string print_config_double(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  const bool is_plain = value == 0 || (std::abs(value) >= 1e-3 && std::abs(value) < 1e7);
  std::array<char, 32> buffer{};
  const auto format = is_plain ? std::chars_format::fixed : std::chars_format::scientific;
  const std::string text(buffer.data(),
                         std::to_chars(buffer.data(), buffer.data() + buffer.size(), value, format).ptr);
  const std::size_t exponent_at = text.find('e');
  std::string digits = text.substr(0, exponent_at);
  if (!digits.contains('.')) digits += ".0";
  if (is_plain) return digits;
  return fmt::format("{}E{}", digits,
                     parse_config_integer(ConfigType::kInt, text.substr(exponent_at + 1)).value_or(0));
}

std::vector<std::string> split_config_list(std::string_view text) {
  std::vector<std::string> items;
  if (trim_config_value(text).empty()) return items;
  for (const std::string_view item : split(text, ',')) items.emplace_back(trim_config_value(item));
  return items;
}

std::string distinct_config_list(std::string_view text) {
  std::set<std::string> seen;
  std::string list;
  for (const std::string& item : split_config_list(text)) {
    if (item.empty() || !seen.insert(item).second) continue;
    if (!list.empty()) list += ',';
    list += item;
  }
  return list;
}

std::optional<std::string> normalize_config_value(ConfigType type, std::string_view text) {
  switch (type) {
    case ConfigType::kBoolean:
      return parse_config_boolean(text).transform([](bool value) { return fmt::to_string(value); });
    case ConfigType::kShort:
    case ConfigType::kInt:
    case ConfigType::kLong:
      return parse_config_integer(type, text).transform([](std::int64_t value) {
        return std::to_string(value);
      });
    case ConfigType::kDouble:
      return parse_config_double(text).transform(print_config_double);
    case ConfigType::kList:
      return fmt::to_string(fmt::join(split_config_list(text), ","));
    case ConfigType::kString:
    case ConfigType::kClass:
    case ConfigType::kPassword:
      break;
  }
  return std::string(trim_config_value(text));
}

bool is_same_config_value(std::string_view written, std::string_view described) {
  // Older brokers describe a value as it was written, so both sides are normalized. Doubles are the
  // exception: "1000.0" must not pass for the long 1000.
  for (const ConfigType type : {ConfigType::kList, ConfigType::kBoolean, ConfigType::kLong}) {
    const auto normalized = normalize_config_value(type, written);
    if (normalized && normalized == normalize_config_value(type, described)) return true;
  }
  return distinct_config_list(written) == described ||
         normalize_config_value(ConfigType::kDouble, written) == described;
}

}  // namespace penstock::base
