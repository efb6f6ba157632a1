// Gives a restore a topic in a running cluster: a new one, or one that has never held a record.
//
// A producer may append between a check and the start of the read-only phase. The topic is therefore made
// read-only first and checked afterwards, and penstock.restore.source records that the check has passed.
//
// Threads: one reactor. The arguments outlive the calls.
// Errors: also kAlreadyExists, with the reason TopicExists.
#pragma once

#include "broker/backup/restored_topic.h"

namespace penstock::backup {

// Checks what claim_topic() needs, and changes nothing.
aio::Task<base::Result<>> check_claimable(JobContext& job, const RestoredTopic& topic);
// An existing topic keeps the configs that it sets itself, and gets the backup's partition count.
aio::Task<base::Result<>> claim_topic(JobContext& job, RestoredTopic& topic);

}  // namespace penstock::backup
