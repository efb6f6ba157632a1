#include "cli/perf/date_format.h"

#include <algorithm>
#include <ctime>
#include <optional>

#include <fmt/format.h>

namespace penstock::perf {

namespace {

// What `width` times the same letter stand for.
std::optional<std::string> field(char letter, std::size_t width, const std::tm& time, int ms) {
  const auto number = [width](int value) { return fmt::format("{:0{}}", value, width); };
  const auto word = [&time](const char* format) {
    char text[64];
    return std::string(text, std::strftime(text, sizeof text, format, &time));
  };
  switch (letter) {
    case 'y':
      return number(width == 2 ? time.tm_year % 100 : time.tm_year + 1900);
    case 'M':
      return width < 3 ? number(time.tm_mon + 1) : word(width == 3 ? "%b" : "%B");
    case 'd':
      return number(time.tm_mday);
    case 'E':
      return word(width < 4 ? "%a" : "%A");
    case 'H':
      return number(time.tm_hour);
    case 'h':
      return number((time.tm_hour + 11) % 12 + 1);
    case 'm':
      return number(time.tm_min);
    case 's':
      return number(time.tm_sec);
    case 'S':
      return number(ms);
    case 'a':
      return word("%p");
    case 'z':
      return word("%Z");
    case 'Z':
      return word("%z");
    default:
      return std::nullopt;
  }
}

}  // namespace

base::Result<std::string> format_date(std::string_view pattern, std::int64_t wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm time{};
  ::localtime_r(&seconds, &time);
  std::string text;
  bool is_quoted = false;
  for (std::size_t at = 0, width = 1; at < pattern.size(); at += width) {
    const char letter = pattern[at];
    width = 1;
    if (pattern.substr(at, 2) == "''") {
      text += '\'';
      width = 2;
    } else if (letter == '\'') {
      is_quoted = !is_quoted;
    } else if (is_quoted || std::isalpha(static_cast<unsigned char>(letter)) == 0) {
      text += letter;
    } else {
      width = std::min(pattern.find_first_not_of(letter, at), pattern.size()) - at;
      const auto part = field(letter, width, time, static_cast<int>(wall_ms % 1000));
      if (!part)
        return base::fail(base::Errc::kInvalidArgument,
                          fmt::format("Illegal pattern character '{}'", letter));
      text += *part;
    }
  }
  return text;
}

}  // namespace penstock::perf
