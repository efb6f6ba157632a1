// Summarizes the running reassignments of a cluster for the console's page, whoever started them.
//
// Threads: a pure function. Bounds: the summary lists at most 1,000 copies; its totals cover all of them.
#pragma once

#include "cli/view/json.h"

namespace penstock::console {

// Returns count, the first topics[], topicCount, bytes, remainingBytes, blocked, and
// copies{"TOPIC-PARTITION:BROKER": remaining bytes}.
// The sizes are null if one is unknown. `blocked` says why a copy cannot advance, and is null otherwise.
view::Json reassignments_json(const view::Cluster& cluster);

}  // namespace penstock::console
