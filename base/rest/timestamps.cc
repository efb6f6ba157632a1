#include "base/rest/timestamps.h"

#include <array>
#include <ctime>

#include <re2/re2.h>

namespace penstock::rest {

namespace {

std::optional<std::int64_t> parse_utc_time(const std::string& text, const char* format, const RE2& rest) {
  std::tm time{};
  const char* end = ::strptime(text.c_str(), format, &time);
  if (end == nullptr || !RE2::FullMatch(end, rest)) return std::nullopt;
  return std::int64_t{::timegm(&time)} * 1000;
}

}  // namespace

std::optional<std::int64_t> parse_iso_time(const std::string& text) {
  static const RE2 kRest(R"((\.\d+)?(Z|\+00:00))");
  return parse_utc_time(text, "%Y-%m-%dT%H:%M:%S", kRest);
}

std::optional<std::int64_t> parse_http_time(const std::string& text) {
  static const RE2 kRest(" GMT");
  return parse_utc_time(text, "%a, %d %b %Y %H:%M:%S", kRest);
}

std::string format_http_time(std::int64_t wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm time{};
  ::gmtime_r(&seconds, &time);
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &time)};
}

}  // namespace penstock::rest
