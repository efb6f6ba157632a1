// Restores the records and the log start offsets of read-only topics. It continues where an earlier attempt
// stopped.
//
// Threads: one reactor. The arguments outlive the call.
#pragma once

#include <span>

#include "broker/backup/restored_topic.h"

namespace penstock::backup {

// REQUIRES: each topic has its plans.
aio::Task<base::Result<>> fill_topics(JobContext& job, std::span<const RestoredTopic> topics);

}  // namespace penstock::backup
