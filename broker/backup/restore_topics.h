// Restores chosen topics of a backup into this cluster, whose other topics stay in use. It never changes a
// topic that has held a record. docs/internals/backups.md describes the steps.
//
// Threads: one reactor. The arguments outlive the call.
#pragma once

#include "broker/backup/job.h"
#include "broker/backup/job_context.h"

namespace penstock::backup {

// Repeating it continues an unfinished restore. After a completed one, it only adds further groups.
aio::Task<base::Result<Manifest>> restore_topics(JobContext& job, const JobRequest& request);

}  // namespace penstock::backup
