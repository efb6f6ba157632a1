// Text in quotes, as JSON has it.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>

namespace penstock::base {

// A byte that is no part of UTF-8 becomes U+FFFD.
std::string json_string(std::string_view text);
// The same for what a client calls itself, which may be any bytes: all but plain ASCII is %XX. Fit for logs
// too.
std::string quoted_name(std::string_view bytes);

}  // namespace penstock::base
