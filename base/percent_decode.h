// Decodes the percent-encoding of URLs (RFC 3986).
//
// Threads: This is a pure function.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace penstock::base {

// Returns nullopt if a percent sign is not followed by two hexadecimal digits. A plus sign is kept.
std::optional<std::string> percent_decode(std::string_view text);

}  // namespace penstock::base
