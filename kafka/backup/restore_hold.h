// RestoreHold: an object in the source's prefix that keeps one backup from being deleted while a cluster
// restores it. Other backups can be created and deleted meanwhile.
//
// A restore writes its hold and then lists the locks, and a deletion writes its lock and then lists the
// holds, so at least one of them sees the other. An interrupted restore needs the backup to resume, so a hold
// outlasts its process. It expires by the server's clock a day after its last write.
//
// Threads: the bucket's reactor. Lifetime: the bucket outlives it.
#pragma once

#include <string>

#include "kafka/backup/bucket.h"
#include "kafka/backup/lock.h"

namespace penstock::backup {

// Writes the object `key`, for which every later deletion of the backup looks.
// ERRORS: kConflict if a deletion of the backup is running, and those of the bucket.
aio::Task<base::Result<>> protect_from_deletion(Bucket& bucket, std::string backup, std::string key,
                                                std::string content);

class RestoreHold {
 public:
  // `holder` describes the restoring cluster, and is the same in each of its attempts.
  RestoreHold(Bucket& bucket, std::string backup, std::string holder);

  // Call it again to renew the hold. After the first call, confirm that the backup still exists.
  // ERRORS: kConflict if a deletion of the backup is running, and those of the bucket.
  aio::Task<base::Result<>> acquire();
  // It also works after the bucket's calls have been cancelled. If it fails, the hold expires.
  aio::Task<> release();

 private:
  Bucket& bucket_;
  const std::string backup_;
  const std::string holder_;
  const std::string key_;
};

// Succeeds if no restore holds the backup `name`, and removes the expired holds of all backups.
// REQUIRES: `lock` is held for a deletion, and its ID ends with deletion_suffix(name).
// ERRORS: kConflict, and those of the bucket.
aio::Task<base::Result<>> check_not_held(Bucket& bucket, const Lock& lock, std::string name);

}  // namespace penstock::backup
