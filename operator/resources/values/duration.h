// Durations as resources have them: "24h", "1h30m", "0s".
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/error.h"

namespace penstock::resources {

// Milliseconds. ERRORS: kInvalidArgument when it is none.
base::Result<std::int64_t> parse_duration_ms(std::string_view text);

}  // namespace penstock::resources
