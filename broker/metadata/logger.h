// The name under which this module's files write to the log. Only for its own .cc files.
#pragma once

#include "base/log.h"

namespace penstock::metadata {

constexpr base::Logger log("metadata");

}  // namespace penstock::metadata
