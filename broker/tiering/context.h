// What the parts of tiered storage on one reactor share.
//
// Threads:  That reactor. TieringLimits is shared by all reactors.
// Lifetime: Everything that it refers to outlives it.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "base/aio/cancel.h"
#include "base/objects/object_store.h"
#include "base/random.h"
#include "base/transfer/budget.h"
#include "broker/remote/local_log.h"
#include "broker/replication/disk_reads.h"
#include "broker/replication/partition_set.h"
#include "broker/tiering/metadata_topic.h"
#include "broker/tiering/segment_catalog.h"
#include "broker/tiering/store_owner.h"

namespace penstock::remote {

using replication::Partition;
using replication::PartitionKey;

struct TieringLimits {
  replication::ReadPlaces uploads{4};
  replication::ReadPlaces deletions{4};
  // An upload spends a whole segment at once, and only other uploads wait for that debt.
  replication::ReplicationQuota copy_quota{std::chrono::hours(24)};
  replication::ReplicationQuota fetch_quota;
};

// Resumes once this broker's replicas follow all cluster metadata that was committed before the call. It is
// awaited on the given reactor.
using SyncClusterMetadata = std::function<aio::Task<base::Result<>>(aio::Reactor&)>;

struct TieringContext {
  kafka::NodeId self;
  std::string cluster_id;
  replication::PartitionSet& set;
  objects::ObjectStore& store;
  const SegmentCatalog& catalog;
  MetadataTopic& topic;
  metadata::ImageSource& images;
  base::Random& random;
  transfer::Budget& budget;
  TieringLimits& limits;
  SyncClusterMetadata sync_cluster_metadata;
  // A request to the object store that has failed no longer takes effect after this time.
  base::Duration store_settle_time;
  aio::CancelToken stopping;
  FindUploads find_uploads;
  // The remote segments of these partitions are being deleted although they hold offsets of the log.
  std::set<PartitionKey> removals{};

  aio::Reactor& reactor() const { return set.reactor(); }
};

TopicIdPartition name_of(const Partition& partition);

// Holds a view of a log, and releases it on the blocking pool, where closing a deleted file may wait.
class HeldView {
 public:
  HeldView(aio::Reactor& reactor, storage::LogView held) : view(std::move(held)), reactor_(reactor) {}
  HeldView(const HeldView&) = delete;
  HeldView& operator=(const HeldView&) = delete;
  ~HeldView();

  storage::LogView view;
  storage::OpenSegmentPtr open;

 private:
  aio::Reactor& reactor_;
};

// Inspects `view`, which was taken from `partition` in this turn, on the blocking pool. The partition still
// exists afterwards. ERRORS: kConflict (it got a new leader epoch, or was truncated or removed), and those of
// inspect_log().
aio::Task<base::Result<LocalLog>> inspect_partition(replication::PartitionSet& set, Partition& partition,
                                                    const storage::LogView& view);

// ERRORS: kConflict, unless the partition is here and has `stamp`.
base::Result<Partition*> find_unchanged(replication::PartitionSet& set, const PartitionKey& key,
                                        const replication::LogStamp& stamp);

}  // namespace penstock::remote
