// The text of decimals, dates, times and UUIDs. A function returns nothing if the value is out of its range,
// and the decoder then writes the underlying value.
//
// Source:  ISO 8601, and the logical types of the Avro specification.
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace penstock::decode {

// `unscaled` is a big-endian two's complement integer of at most 512 bytes. The scale is within ±1000.
std::optional<std::string> decimal_text(std::string_view unscaled, std::int64_t scale);

// Dates range from the year 0 to 9999.
std::optional<std::string> date_text(std::int64_t days);

// In these two functions, a tick is 10^-digits seconds, and `digits` is 0, 3, 6 or 9.
std::optional<std::string> time_of_day_text(std::int64_t ticks, int digits);
// The text has no time zone. `ticks` may be negative or exceed a second.
std::optional<std::string> timestamp_text(std::int64_t seconds, std::int64_t ticks, int digits);

// REQUIRES: there are 16 bytes.
std::string uuid_text(std::string_view bytes);

}  // namespace penstock::decode
