// The name under which this module's files write to the log. Only for its own .cc files.
#pragma once

#include "base/log.h"

namespace penstock::reconcile {

constexpr base::Logger log("reconcile");

}  // namespace penstock::reconcile
