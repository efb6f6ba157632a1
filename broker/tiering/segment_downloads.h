// Downloads the indexes and the records of remote segments through bounded caches. Records come in runs of
// aligned chunks. The runs behind a consumer's read are prefetched as far as the cache has room for them.
//
// Threads:  One reactor.
// Lifetime: The gate is closed before destruction.
// ERRORS:   Those of the object store, of DownloadCache, and of decoding the objects.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "base/objects/object_store.h"
#include "broker/remote/segment_indexes.h"
#include "broker/tiering/download_cache.h"

namespace penstock::remote {

class SegmentDownloads {
 public:
  static constexpr std::int64_t kChunkBytes = 1 << 20;
  using Segment = std::shared_ptr<const SegmentMetadata>;

  // Two thirds of `cache_bytes` hold records, and one third holds indexes.
  SegmentDownloads(aio::Reactor& reactor, objects::ObjectStore& store, aio::Gate& gate,
                   aio::CancelToken stopping, std::size_t cache_bytes);

  aio::Task<base::Result<std::shared_ptr<const SegmentIndexes>>> indexes(Segment segment,
                                                                         base::MonoTime deadline);
  aio::Reactor& reactor() const { return reactor_; }
  // It bypasses the cache.
  aio::Task<base::Result<IndexesObject>> indexes_object(Segment segment);

  // Returns the bytes [position, end) of the .log object, unverified. REQUIRES: they are within the segment.
  aio::Task<base::Result<base::Bytes>> read(Segment segment, std::int64_t position, std::int64_t end,
                                            base::MonoTime deadline);
  // Starts to download [position, end), and the chunks that a consumer would read next.
  void prefetch(const Segment& segment, std::int64_t position, std::int64_t end);
  // Starts to download the indexes and the first run of a small segment, if the cache has room for them.
  void prefetch_start(const Segment& segment);
  // Evicts the segment, so that a download that was corrupted in transit is repeated.
  void forget(const base::Uuid& segment);

 private:
  using Indexes = DownloadCache<base::Uuid, SegmentIndexes>;

  // One request downloads the chunks [first, end). The runs of a segment never overlap.
  struct Run {
    std::int64_t first = 0;
    std::int64_t end = 0;
    friend auto operator<=>(const Run&, const Run&) = default;
  };
  using Runs = DownloadCache<std::pair<base::Uuid, Run>, std::unique_ptr<std::uint8_t[]>>;

  // Returns the cached or running download that has the chunk.
  std::optional<Run> run_with(const Segment& segment, std::int64_t chunk) const;
  // Returns the start of `wanted` up to the first chunk that is cached or being downloaded.
  Run missing_run(const Segment& segment, Run wanted) const;
  // Returns how many chunks of each segment that is being read may be prefetched.
  std::int64_t chunks_per_segment() const;
  Runs::Download run_download(const Segment& segment, Run run);
  aio::Task<base::Result<Runs::Downloaded>> download_run(Segment segment, Run run);
  aio::Task<base::Result<Indexes::Downloaded>> download_indexes(Segment segment);

  aio::Reactor& reactor_;
  objects::ObjectStore& store_;
  const aio::CancelToken stopping_;
  const std::int64_t chunks_max_;
  std::int64_t downloading_chunks_ = 0;
  Runs runs_;
  Indexes indexes_;
  // These segments were read in the last second, so they share the cache. It has at most `chunks_max_`
  // entries.
  std::map<base::Uuid, base::MonoTime> read_at_;
};

}  // namespace penstock::remote
