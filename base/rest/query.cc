#include "base/rest/query.h"

#include <cstdint>

#include <fmt/core.h>

namespace penstock::rest {

namespace {

std::string percent_encode(std::string_view text, bool keeps_slashes) {
  std::string encoded;
  for (const char c : text) {
    const bool is_unreserved = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                               std::string_view("-._~").contains(c);
    if (is_unreserved || (keeps_slashes && c == '/')) {
      encoded += c;
    } else {
      encoded += fmt::format("%{:02X}", static_cast<std::uint8_t>(c));
    }
  }
  return encoded;
}

}  // namespace

std::string encode_value(std::string_view value) { return percent_encode(value, false); }

std::string encode_path(std::string_view path) { return percent_encode(path, true); }

std::string encode_query(const Fields& query) {
  std::string text;
  for (const auto& [name, value] : query)
    text += fmt::format("{}{}={}", text.empty() ? "" : "&", name, percent_encode(value, false));
  return text;
}

std::string encode_target(std::string_view path, const Fields& query) {
  return encode_path(path) + (query.empty() ? "" : "?" + encode_query(query));
}

std::string format_headers(const Fields& headers) {
  std::string text;
  for (const auto& [name, value] : headers) text += fmt::format("{}: {}\r\n", name, value);
  return text;
}

}  // namespace penstock::rest
