// Tiered storage (KIP-405) of one broker. See docs/internals/tiered-storage.md.
//
// Threads:  Construct it before any reactor runs. watch(), start() and the two stops are awaited on `home`.
// Lifetime: Both stops precede ReplicaManager::stop(), and it is destroyed after that. Its parts outlive it.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/replication/replica_manager.h"
#include "broker/tiering/config.h"
#include "broker/tiering/context.h"
#include "broker/tiering/metadata_topic.h"

namespace penstock::remote {

class TieredStorage {
 public:
  struct Parts {
    const TieredStorageConfig& config;
    std::string cluster_id;
    replication::ReplicaManager& replicas;
    metadata::ImageSource& images;
    metadata::ControllerApi& controller;
    base::Random& random;
    transfer::Budget& budget;
    MetadataLinks links;
    std::function<std::unique_ptr<objects::ObjectStore>(aio::Reactor&)> open_store;
    // See TieringContext for these two.
    base::Duration store_settle_time;
    SyncClusterMetadata sync_cluster_metadata;
  };
  explicit TieredStorage(Parts parts);
  ~TieredStorage();
  TieredStorage(const TieredStorage&) = delete;
  TieredStorage& operator=(const TieredStorage&) = delete;

  // Call this before the metadata log is replayed, so that no deleted topic is missed.
  aio::Task<> watch(aio::Reactor& home);
  // REQUIRES: this broker is registered, and its replicas follow the current image.
  aio::Task<> start(aio::Reactor& home);
  // Cancels all work. Close the links next, and then call stop().
  aio::Task<> begin_stop(aio::Reactor& home);
  aio::Task<> stop(aio::Reactor& home);

  // Applies the quotas. Any thread may call it.
  void reconfigure(const TieredStorageConfig& config);

 private:
  struct Shard;
  aio::Task<> check_store();
  aio::Task<base::Result<KnownUploads>> find_uploads(aio::Reactor& here);
  aio::Task<base::Result<KnownUploads>> wait_for_uploads(Shard& shard);
  aio::Task<bool> stop_shard(Shard& shard);

  const Parts parts_;
  TieringLimits limits_;
  std::vector<SegmentCatalog> catalogs_;
  MetadataTopic topic_;
  std::vector<std::unique_ptr<Shard>> shards_;
};

}  // namespace penstock::remote
