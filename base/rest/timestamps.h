// The timestamps in the requests and responses of cloud services.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace penstock::rest {

// Returns the milliseconds since 1970 of a time such as "Sat, 02 Jan 2027 03:04:05 GMT".
std::optional<std::int64_t> parse_http_time(const std::string& text);

std::string format_http_time(std::int64_t wall_ms);

}  // namespace penstock::rest
