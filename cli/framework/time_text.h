// Points in time and spans of it, as people write them on the command line.
//
// Source: ISO 8601, as Java's Duration and Kafka's tools read it.
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/date_time.h"
#include "base/error.h"

namespace penstock::cli {

inline constexpr std::int64_t kSecondMs = 1000;
inline constexpr std::int64_t kMinuteMs = 60 * kSecondMs;
inline constexpr std::int64_t kHourMs = 60 * kMinuteMs;
inline constexpr std::int64_t kDayMs = 24 * kHourMs;

using base::parse_date_time_ms;

// "PT1H30M", "P7D", "PT0.5S", in milliseconds. ERRORS: kInvalidArgument, also when it does not fit.
base::Result<std::int64_t> parse_duration_ms(std::string_view text);

}  // namespace penstock::cli
