// Fetches records from a partition's leader as the session's user, and scans them (record_scan.h).
//
// Threads: the reactor. Scans run on the blocking pool.
#pragma once

#include "cli/console/calls.h"
#include "cli/console/record_scan.h"
#include "cli/view/group_state.h"

namespace penstock::console {

struct Place {
  view::TopicPartition where;
  base::Uuid topic_id;
  kafka::NodeId leader;
};

// ERRORS: kUnavailable if the partition has no leader.
base::Result<Place> place_of(const std::string& topic, const TopicMetadata& metadata, std::int64_t index);

aio::Task<base::Result<Step>> read_step(const Call& call, Place place, RecordQuery query);

}  // namespace penstock::console
