// How far groups are behind in time, as the partitions' leaders tell (docs/adr/0016-lag.md).
//
// Bounds:  one request for each broker, with kOffsetQuestionsMax offsets, to which it gives a second. Where
//          more are behind, the groups take turns, each with its largest lags first.
// Threads: the client's reactor.
#pragma once

#include "cli/view/groups.h"
#include "kafka/client/cluster.h"

namespace penstock::view {

// `cluster`: with the offsets that `found` has. What stays unknown is a gap, but for records that are
// deleted. The references outlive the task.
aio::Task<> add_lag_times(kafka::AdminClient& admin, const Cluster& cluster, Groups& found,
                          base::Duration patience);

}  // namespace penstock::view
