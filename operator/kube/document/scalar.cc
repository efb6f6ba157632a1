#include "operator/kube/document/scalar.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <limits>
#include <map>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "base/json_string.h"
#include "base/text_decoding.h"

namespace penstock::document {
namespace {

using Json = nlohmann::json;

constexpr std::uint64_t kInt64Max = std::numeric_limits<std::int64_t>::max();

const std::map<std::string_view, Json>& keywords() {
  static const std::map<std::string_view, Json> kKeywords = [] {
    std::map<std::string_view, Json> words;
    const auto add = [&words](const Json& value, std::initializer_list<std::string_view> spellings) {
      for (const std::string_view spelling : spellings) words[spelling] = value;
    };
    add(true, {"y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"});
    add(false, {"n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"});
    add(nullptr, {"", "~", "null", "Null", "NULL"});
    add(std::numeric_limits<double>::quiet_NaN(), {".nan", ".NaN", ".NAN"});
    add(std::numeric_limits<double>::infinity(), {".inf", ".Inf", ".INF", "+.inf", "+.Inf", "+.INF"});
    add(-std::numeric_limits<double>::infinity(), {"-.inf", "-.Inf", "-.INF"});
    return words;
  }();
  return kKeywords;
}

bool is_digit(char c) { return c >= '0' && c <= '9'; }

// Removes the prefix of an integer literal and returns the base that it selects.
int take_base(std::string_view& digits) {
  if (digits.size() < 2 || digits[0] != '0') return 10;
  const char letter = digits[1];
  if (!std::string_view("xXoObB").contains(letter)) return 8;
  digits.remove_prefix(2);
  return letter == 'x' || letter == 'X' ? 16 : letter == 'o' || letter == 'O' ? 8 : 2;
}

std::optional<Json> parse_integer(std::string_view digits) {
  const bool is_negative = digits.starts_with('-');
  const bool has_sign = is_negative || digits.starts_with('+');
  if (has_sign) digits.remove_prefix(1);
  const int base = take_base(digits);
  std::uint64_t magnitude = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), magnitude, base);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  if (!has_sign && magnitude > kInt64Max) return Json(magnitude);
  if (magnitude > kInt64Max + (is_negative ? 1 : 0)) return std::nullopt;
  return Json(static_cast<std::int64_t>(is_negative ? 0 - magnitude : magnitude));
}

std::optional<Json> parse_float(const std::string& text) {
  if (text.find_first_not_of("+-.0123456789eE") != std::string::npos || text.starts_with("+-"))
    return std::nullopt;
  const char* last = text.data() + text.size();
  double number = 0;
  const auto [end, error] = std::from_chars(text.data() + (text.starts_with('+') ? 1 : 0), last, number);
  if (error == std::errc::invalid_argument || end != last) return std::nullopt;
  // A number that is too small becomes 0, and one that is too large stays a string.
  if (error == std::errc::result_out_of_range) number = std::strtod(text.c_str(), nullptr);
  return std::isfinite(number) ? std::optional(Json(number)) : std::nullopt;
}

bool has_underscores_only_between_digits(const std::string& text) {
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '_' && !(is_digit(text[i - 1]) && is_digit(text[i + 1]))) return false;
  }
  return true;
}

base::Result<Json> resolve_binary(std::string_view text) {
  const auto bytes = base::decode_base64(text);
  if (bytes && base::is_well_formed_utf8(*bytes)) return Json(*bytes);
  return base::fail(base::Errc::kInvalidArgument, "the !!binary value is not UTF-8 text in valid base64");
}

// Formats a key as Go's %g formats a float32.
std::string float_key(float number) {
  if (std::isnan(number)) return ".nan";
  if (std::isinf(number)) return number > 0 ? ".inf" : "-.inf";
  const bool is_fixed = number == 0 || (std::abs(number) >= 1e-4F && std::abs(number) < 1e6F);
  char buffer[32];
  const auto format = is_fixed ? std::chars_format::fixed : std::chars_format::scientific;
  return {buffer, std::to_chars(buffer, buffer + sizeof buffer, number, format).ptr};
}

}  // namespace

Json resolve_plain(std::string text) {
  if (const auto word = keywords().find(text); word != keywords().end()) return word->second;
  const char first = text.front();
  if (is_digit(first) || first == '+' || first == '-' ||
      (first == '.' && has_underscores_only_between_digits(text))) {
    std::string digits = text;
    std::erase(digits, '_');
    if (auto integer = parse_integer(digits)) return std::move(*integer);
    if (auto number = parse_float(digits)) return std::move(*number);
  }
  return Json(std::move(text));
}

base::Result<Json> resolve_tagged(std::string_view tag, std::string text) {
  const std::string_view type =
      tag.starts_with(kStandardTagPrefix) ? tag.substr(kStandardTagPrefix.size()) : "";
  if (type == "binary") return resolve_binary(std::move(text));
  if (type != "bool" && type != "int" && type != "float" && type != "null") return Json(std::move(text));
  Json value = resolve_plain(text);
  if (type == "float" && value.is_number()) return Json(value.get<double>());
  if ((type == "bool" && value.is_boolean()) || (type == "int" && value.is_number_integer()) ||
      (type == "null" && value.is_null()))
    return value;
  return base::fail(base::Errc::kInvalidArgument, fmt::format("{} is not a valid !!{}", excerpt(text), type));
}

Json normalize_number(Json value) {
  if (value.is_number_unsigned()) {
    return value.get<std::uint64_t>() > kInt64Max ? Json(value.get<double>())
                                                  : Json(value.get<std::int64_t>());
  }
  if (!value.is_number_float()) return value;
  const auto number = value.get<double>();
  if (std::trunc(number) != number || std::abs(number) >= 0x1p63) return value;
  return static_cast<std::int64_t>(number);
}

std::optional<std::string> key_text(const Json& value) {
  if (value.is_null()) return std::nullopt;
  if (value.is_string()) return value.get<std::string>();
  return value.is_number_float() ? float_key(value.get<float>()) : value.dump();
}

std::string excerpt(std::string_view text) {
  constexpr std::size_t kExcerptBytesMax = 100;
  return base::json_string(text.substr(0, kExcerptBytesMax)) + (text.size() > kExcerptBytesMax ? "..." : "");
}

}  // namespace penstock::document
