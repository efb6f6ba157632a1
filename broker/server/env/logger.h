// The names under which this module's files write to the log. Only for its own .cc files.
#pragma once

#include "base/log.h"

namespace penstock::server {

constexpr base::Logger log("server");
constexpr base::Logger security_log("security");

}  // namespace penstock::server
