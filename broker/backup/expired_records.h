// Keeps retention from deleting restored records before anyone could read them.
//
// Threads: one reactor. The arguments outlive the calls.
#pragma once

#include "broker/backup/restored_topic.h"

namespace penstock::backup {

// Returns the source's entry with the configs that the topic in this cluster sets itself, if it exists.
TopicEntry with_own_configs(JobContext& job, const RestoredTopic& topic);

// Call it after fill_topics(). If any record has expired, the topic keeps its retention hold.
aio::Task<base::Result<>> check_expired_records(JobContext& job, RestoredTopic& topic);

}  // namespace penstock::backup
