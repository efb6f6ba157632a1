// A time of day in the pattern of Java's SimpleDateFormat, as --date-format takes it.
//
// Threads: any; reads the time zone.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace penstock::perf {

// In local time. Text between single quotes stays as it is.
// ERRORS: kInvalidArgument for a letter that is none of y M d E H h m s S a z Z.
base::Result<std::string> format_date(std::string_view pattern, std::int64_t wall_ms);

}  // namespace penstock::perf
