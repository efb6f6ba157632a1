// Reads an entry of a pod's containerStatuses or initContainerStatuses.
//
// Threads: pure functions.
#pragma once

#include "operator/kube/object/object.h"

namespace penstock::kube {

// Returns the last termination of a container that keeps failing, or null for any other container.
const Json* crash_loop_termination(const Json& status);

}  // namespace penstock::kube
