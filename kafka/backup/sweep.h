// Deletes the objects that no backup refers to.
//
// An object is deleted only if it has the key of a backup's object, and only after every manifest, every
// metadata object and every index of the object's partition has been read and verified. An unknown object
// among the manifests stops all deletions. Memory grows with the number of partitions times the number of
// backups, and with the chunks of one partition.
//
// Threads: the bucket's reactor.
#pragma once

#include "kafka/backup/lock.h"
#include "kafka/backup/repository.h"

namespace penstock::backup {

// REQUIRES: `lock` is held for a deletion.
// Objects that the store refuses to delete stay, with a warning in `progress`.
// It holds about `references_max` references to indexes, and rereads the backups' metadata for the next ones.
aio::Task<base::Result<>> sweep(Bucket& bucket, Lock& lock, Progress& progress,
                                std::size_t references_max = 100'000);

}  // namespace penstock::backup
