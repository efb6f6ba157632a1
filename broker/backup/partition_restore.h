// Restores one partition through its leader, as its plan says and with the offsets of the backup, and aborts
// the transactions that were open at the cut. It continues where an earlier attempt stopped.
//
// Threads: one reactor. Memory: one chunk and the partition's index.
#pragma once

#include <cstdint>

#include "broker/backup/restored_topic.h"

namespace penstock::backup {

aio::Task<base::Result<>> restore_partition(JobContext& job, const RestoredTopic& topic, std::int32_t index);

// Returns the leader's log end offset. From then on, no replica accepts a producer's records.
aio::Task<base::Result<std::int64_t>> read_only_end(JobContext& job, const RestoredTopic& topic,
                                                    std::int32_t index);

}  // namespace penstock::backup
