// The RemoteTier of one reactor: what its partitions read from remote storage.
//
// Threads:  The context's reactor.
// Lifetime: Cancel the context's token and call stop() before destruction.
#pragma once

#include <cstddef>

#include "broker/replication/remote_tier.h"
#include "broker/tiering/context.h"
#include "broker/tiering/pending_reads.h"
#include "broker/tiering/remote_reader.h"
#include "broker/tiering/segment_downloads.h"

namespace penstock::remote {

class ReactorTier final : public replication::RemoteTier {
 public:
  struct Limits {
    std::size_t cache_bytes = 0;
    std::size_t reads_max = 0;
    std::int64_t read_bytes_max = 0;
  };
  // If `cache_owner` is not null, this reactor downloads through that one's cache instead of its own.
  ReactorTier(TieringContext& context, Limits limits, ReactorTier* cache_owner)
      : context_(context),
        own_downloads_(context.reactor(), context.store, gate_, context.stopping, limits.cache_bytes,
                       context.budget),
        downloads_(context.reactor(), (cache_owner != nullptr ? cache_owner : this)->own_downloads_),
        reader_(context, downloads_),
        reads_(context, reader_, gate_, limits.reads_max, limits.read_bytes_max) {}

  aio::Task<> stop() { return gate_.close(); }

  std::optional<base::Result<storage::ReadResult>> poll_read(Partition& partition,
                                                             const replication::RemoteRead& read) override {
    return reads_.poll(partition, read);
  }
  aio::Task<base::Result<TimeSearch>> find_by_time(PartitionKey key, std::int64_t timestamp_ms,
                                                   base::MonoTime deadline) override;
  base::Result<Summary> summarize(Partition& partition) override;
  base::Result<std::vector<SegmentEnd>> segments_reaching(Partition& partition, Offset offset) override;
  aio::Task<base::Result<storage::TieredStart>> read_start(PartitionKey key, base::Uuid segment,
                                                           LeaderStarts leader) override;

 private:
  base::Result<const PartitionSegments*> segments_of(const PartitionKey& key) const;

  TieringContext& context_;
  aio::Gate gate_;
  SegmentDownloads own_downloads_;
  const SharedDownloads downloads_;
  RemoteReader reader_;
  PendingReads reads_;
};

}  // namespace penstock::remote
