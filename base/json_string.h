// Text in quotes, as JSON has it.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>

namespace penstock::base {

// A byte that is no part of UTF-8 becomes U+FFFD.
std::string json_string(std::string_view text);
// A client ID or a user name may have any bytes. This writes all but plain ASCII as %XX.
std::string escaped_name(std::string_view bytes);
// Returns the escaped name in quotes, for logs.
std::string quoted_name(std::string_view bytes);

}  // namespace penstock::base
