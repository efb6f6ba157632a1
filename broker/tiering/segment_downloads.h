// Downloads the indexes and the records of remote segments through bounded caches. Records come in runs of
// aligned chunks. The runs behind a consumer's read are prefetched as far as it reads in the time of ten
// requests, but at most in a second, and as far as its share of the window allows.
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
#include <vector>

#include "base/objects/object_store.h"
#include "broker/remote/segment_indexes.h"
#include "broker/tiering/download_cache.h"
#include "broker/tiering/read_ahead.h"

namespace penstock::remote {

class SegmentDownloads {
 public:
  static constexpr std::int64_t kChunkBytes = 1 << 20;
  using Segment = std::shared_ptr<const SegmentMetadata>;

  // This describes a consumer that reads a partition in order.
  struct Consumer {
    std::int64_t recent_bytes = 0;     // It has read about this much in the last second.
    std::vector<Segment> following{};  // It reads these next, from their starts.

    // Returns how far beyond its read the downloads may reach.
    std::int64_t ahead_bytes() const;
  };

  // Two thirds of `cache_bytes` hold records, and one third holds indexes.
  SegmentDownloads(aio::Reactor& reactor, objects::ObjectStore& store, aio::Gate& gate,
                   aio::CancelToken stopping, std::size_t cache_bytes, transfer::Budget& budget);

  aio::Task<base::Result<std::shared_ptr<const SegmentIndexes>>> indexes(Segment segment,
                                                                         base::MonoTime deadline);
  aio::Reactor& reactor() const { return reactor_; }
  // It bypasses the cache.
  aio::Task<base::Result<IndexesObject>> indexes_object(Segment segment);

  // Returns the bytes [position, end) of the .log object, unverified. REQUIRES: they are within the segment.
  aio::Task<base::Result<base::Bytes>> read(Segment segment, std::int64_t position, std::int64_t end,
                                            base::MonoTime deadline);
  // Starts to download [position, end), and what the consumer would read next.
  void prefetch(const Segment& segment, std::int64_t position, std::int64_t end, const Consumer& consumer);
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
  using RunKey = std::pair<base::Uuid, Run>;
  using Runs = DownloadCache<RunKey, std::unique_ptr<std::uint8_t[]>>;

  // Returns the cached or running download that has the chunk.
  std::optional<Run> run_with(const Segment& segment, std::int64_t chunk) const;
  // Returns the start of `wanted` up to the first chunk that is cached or being downloaded.
  Run missing_run(const Segment& segment, Run wanted) const;
  // Starts the missing runs of `wanted`. A consumer waits for the chunks below `needed_end`. Returns false if
  // the window is full.
  bool prefetch_runs(const Segment& segment, Run wanted, std::int64_t needed_end, std::int64_t run_chunks);
  Runs::Download run_download(const Segment& segment, Run run);
  aio::Task<base::Result<Runs::Downloaded>> download_run(Segment segment, Run run);
  aio::Task<base::Result<Indexes::Downloaded>> download_indexes(Segment segment);

  aio::Reactor& reactor_;
  objects::ObjectStore& store_;
  const aio::CancelToken stopping_;
  const std::int64_t cached_bytes_max_;
  transfer::Window window_;
  std::uint64_t overloaded_attempts_ = 0;
  std::size_t running_downloads_ = 0;
  base::Duration request_time_ = base::seconds(1);  // This follows the fastest recent downloads.
  ReadAhead<RunKey, Runs::Downloaded> ahead_;
  Runs runs_;
  Indexes indexes_;
  // These segments were read in the last second, so they share the window. It has at most 256 entries.
  std::map<base::Uuid, base::MonoTime> read_at_;
};

}  // namespace penstock::remote
