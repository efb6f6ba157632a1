// The timestamps in the requests and responses of cloud services.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace penstock::rest {

// These return milliseconds since 1970, rounded down to a second. They parse "2027-01-02T03:04:05.678Z" and
// "Sat, 02 Jan 2027 03:04:05 GMT", respectively.
std::optional<std::int64_t> parse_iso_time(const std::string& text);
std::optional<std::int64_t> parse_http_time(const std::string& text);

std::string format_http_time(std::int64_t wall_ms);

}  // namespace penstock::rest
