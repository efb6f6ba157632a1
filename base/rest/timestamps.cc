#include "base/rest/timestamps.h"

#include <array>
#include <ctime>

namespace penstock::rest {

std::optional<std::int64_t> parse_http_time(const std::string& text) {
  std::tm time{};
  const char* end = ::strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &time);
  if (end == nullptr || *end != 0) return std::nullopt;
  return std::int64_t{::timegm(&time)} * 1000;
}

std::string format_http_time(std::int64_t wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm time{};
  ::gmtime_r(&seconds, &time);
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &time)};
}

}  // namespace penstock::rest
