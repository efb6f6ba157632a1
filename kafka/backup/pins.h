// A pin is an object that keeps every tool from deleting one backup. It does not expire.
//
// Threads: the bucket's reactor.
// Errors: those of the bucket, and those that each function names.
#pragma once

#include <string>

#include "kafka/backup/bucket.h"

namespace penstock::backup {

// ERRORS: kNotFound if there is no such backup, kConflict if its deletion is running.
aio::Task<base::Result<>> pin_backup(Bucket& bucket, std::string name);
// It also succeeds if the backup is not pinned, or does not exist.
aio::Task<base::Result<>> unpin_backup(Bucket& bucket, std::string name);

// REQUIRES: the lock for the backup's deletion is held. ERRORS: kConflict if the backup is pinned.
aio::Task<base::Result<>> check_not_pinned(Bucket& bucket, std::string name);

}  // namespace penstock::backup
