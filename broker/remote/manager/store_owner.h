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

#include <functional>
#include <string>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/task.h"
#include "base/error.h"
#include "base/objects/object_store.h"

namespace penstock::remote {

// Returns whether this cluster owns the prefix. False means that no cluster has claimed it.
aio::Task<base::Result<bool>> check_store_owner(objects::ObjectStore& store, std::string cluster_id,
                                                aio::CancelToken cancel);

// Returns the keys of a few objects that the cluster has uploaded, or none if it has no remote segments.
using SampleUploads = std::function<aio::Task<std::vector<std::string>>()>;

// Succeeds if this cluster owns the prefix. It first claims a prefix that has no owner, unless all of the
// sampled objects are missing there: this broker then has another store than the one that the cluster uses.
aio::Task<base::Result<>> claim_store(objects::ObjectStore& store, std::string cluster_id,
                                      aio::CancelToken cancel, SampleUploads sample = nullptr);

}  // namespace penstock::remote
