// Fetches records from a partition's leader as the session's user, and scans them (record_scan.h).
//
// Threads: the reactor. Scans run on the blocking pool.
#pragma once

#include "cli/console/calls.h"
#include "cli/console/record_scan.h"

namespace penstock::console {

// ERRORS: kUnavailable if the partition has no leader.
base::Result<kafka::NodeId> leader_of(const view::Topic& topic, std::int32_t partition);

aio::Task<base::Result<Step>> read_step(const Call& call, view::TopicPartition where, RecordQuery query);

}  // namespace penstock::console
