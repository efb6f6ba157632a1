// Parses the times that users write in resources and on the command line.
//
// Source: ISO 8601 and RFC 3339.
// Threads: It has pure functions.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/error.h"

namespace penstock::resources {

// Returns the milliseconds since 1970 of a time such as "2024-02-29T13:00:00.000+01:00". The seconds and
// their fraction are optional, a space may replace the T, and a time without a zone is in UTC. ERRORS:
// kInvalidArgument.
base::Result<std::int64_t> parse_date_time_ms(std::string_view text);

}  // namespace penstock::resources
