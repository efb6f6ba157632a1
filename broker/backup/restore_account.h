// Adds to a restore's account what it carries over of its topics: records, configs, replicas and disk space.
//
// Threads: one reactor. The arguments outlive the call.
#pragma once

#include <span>

#include "broker/backup/restored_topic.h"

namespace penstock::backup {

// With `is_for_new_cluster`, it assumes an empty cluster with the brokers and the disks of this one.
// REQUIRES: each topic has its plans.
aio::Task<> account_for_topics(JobContext& job, std::span<const RestoredTopic> topics,
                               bool is_for_new_cluster);

}  // namespace penstock::backup
