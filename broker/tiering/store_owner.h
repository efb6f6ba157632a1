// A copy of a cluster has the same topic IDs and the same __remote_log_metadata as its original, so its
// retention would delete the original's objects. A cluster therefore uploads and deletes segments only while
// it has a claim, which is an object in the folder `tiered-storage-owner/`.
//
// A cluster without remote segments claims the prefix as `CLUSTERID`, also beside other claims, because it
// will only ever delete what it has uploaded. A cluster that has segments but no claim is a copy. It may take
// over a prefix that has no claims, as `CLUSTERID.takeover`. Some S3 servers ignore conditional writes, so it
// lists the folder again. Of two takeovers at once, at least one sees both, and from then on neither counts.
//
// Threads: The store's reactor.
// ERRORS:  kPermissionDenied (the segments belong to another cluster, or are not in this store), and those of
//          the store and of the sample.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/task.h"
#include "base/error.h"
#include "base/objects/object_store.h"

namespace penstock::remote {

struct OwnerObjects {
  std::set<std::string> claims{};
  std::map<std::string, std::int64_t> heartbeats{};  // The values are their times. See clone_detector.h.

  bool has_claim_of(std::string_view cluster_id) const;
};
aio::Task<base::Result<OwnerObjects>> list_owner_objects(objects::ObjectStore& store,
                                                         aio::CancelToken cancel);
std::string heartbeat_key(std::string_view cluster_id, std::string_view incarnation_id);

struct KnownUploads {
  bool has_any = false;               // Unfinished uploads count too.
  std::vector<std::string> sample{};  // These are the keys of a few finished ones.
};
// ERRORS: kUnavailable until all of __remote_log_metadata is loaded.
using FindUploads = std::function<aio::Task<base::Result<KnownUploads>>()>;

// Returns the key of the claim that this cluster may write, or nullopt if it already has one.
aio::Task<base::Result<std::optional<std::string>>> check_store_owner(objects::ObjectStore& store,
                                                                      std::string cluster_id,
                                                                      aio::CancelToken cancel,
                                                                      FindUploads find);

// Succeeds if this cluster has a claim, which it first writes if it may.
aio::Task<base::Result<>> claim_store(objects::ObjectStore& store, std::string cluster_id,
                                      aio::CancelToken cancel, FindUploads find);

}  // namespace penstock::remote
