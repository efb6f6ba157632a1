// Runs `kafka-consumer-groups`, `kafka-share-groups` or `kafka-streams-groups`.
//
// Threads: blocks the calling thread, which becomes the reactor's.
#pragma once

#include "cli/groups/group_request.h"
#include "cli/groups/reset_plan.h"

namespace penstock::cli {

// Returns the exit status. ERRORS: usage errors. Other failures are printed.
base::Result<int> run_group_tool(const Options& options, GroupKind kind);

// Returns an empty plan if the request names no file. ERRORS: those of reading and parsing it.
base::Result<ResetPlan> read_reset_plan_file(const GroupRequest& request);

}  // namespace penstock::cli
