// Parses the times of RFC 3339 and ISO 8601, by Abseil.
//
// Threads: It has a pure function.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/error.h"

namespace penstock::base {

// Returns the milliseconds since 1970 of a time such as "2024-02-29T13:00:00.000+01:00". The seconds and
// their fraction are optional, a space may replace the T, and a time without a zone is in UTC.
// ERRORS: kInvalidArgument.
Result<std::int64_t> parse_date_time_ms(std::string_view text);

}  // namespace penstock::base
