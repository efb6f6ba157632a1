// Parses the text of dates, times and UUIDs, which reverses logical_text.h. A function returns nothing if the
// text is invalid.
//
// Source:  RFC 3339 and RFC 4122.
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace penstock::decode {

struct ParsedTime {
  std::int64_t seconds = 0;  // If the text has a time zone, this is in UTC.
  std::int64_t nanos = 0;    // This is never negative.
  bool has_zone = false;

  // Returns the time in units of 10^-digits seconds, unless that rounds or overflows.
  std::optional<std::int64_t> ticks(int digits) const;
};

// Returns the days since 1970.
std::optional<std::int64_t> parse_date(std::string_view text);
// An offset may also be written as +0100 or +01.
std::optional<ParsedTime> parse_time_of_day(std::string_view text);
// A space may take the place of the T.
std::optional<ParsedTime> parse_timestamp(std::string_view text);
// Returns the 16 bytes.
std::optional<std::string> parse_uuid(std::string_view text);

}  // namespace penstock::decode
