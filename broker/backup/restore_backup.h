// Restores a backup into this cluster, which rejects producers and consumers until all of it is there. It
// writes nothing to the bucket but a RestoreHold. docs/internals/backups.md describes the steps.
//
// Threads: one reactor.
#pragma once

#include "broker/backup/job.h"
#include "broker/backup/job_context.h"

namespace penstock::backup {

// Repeating it continues an unfinished restore, and does nothing after a completed one.
// ERRORS: also kAlreadyExists if the cluster is not empty.
aio::Task<base::Result<Manifest>> restore_backup(JobContext& job, const JobRequest& request);

}  // namespace penstock::backup
