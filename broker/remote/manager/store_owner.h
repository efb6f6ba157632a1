// Only one cluster may upload and delete segments under a prefix. A copy of a cluster has the same topic IDs
// and the same __remote_log_metadata as its original, so its retention would delete the original's objects.
//
// The owner is the cluster whose ID names the only object in the folder `tiered-storage-owner/`. Some S3
// servers ignore conditional writes, so each claim has its own key. If two clusters claim a prefix at once,
// at least one sees both claims, and from then on neither owns it.
//
// Threads: The store's reactor.
// ERRORS:  kPermissionDenied (another cluster has a claim), and those of the store.
#pragma once

#include <string>

#include "base/aio/cancel.h"
#include "base/aio/task.h"
#include "base/error.h"
#include "base/objects/object_store.h"

namespace penstock::remote {

// Returns whether this cluster owns the prefix. False means that no cluster has claimed it.
aio::Task<base::Result<bool>> check_store_owner(objects::ObjectStore& store, std::string cluster_id,
                                                aio::CancelToken cancel);

// Succeeds if this cluster owns the prefix. It first claims a prefix that has no owner.
aio::Task<base::Result<>> claim_store(objects::ObjectStore& store, std::string cluster_id,
                                      aio::CancelToken cancel);

}  // namespace penstock::remote
