// Reads records from the remote segments of a partition, and searches them by time. Every batch is verified.
//
// Threads:  The context's reactor.
// Lifetime: It outlives its calls.
// ERRORS:   Those of SegmentDownloads and RemoteLog, kCorrupt, and kConflict (the partition has changed).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/replication/remote_tier.h"
#include "broker/tiering/context.h"
#include "broker/tiering/shared_downloads.h"

namespace penstock::remote {

class RemoteReader {
 public:
  RemoteReader(TieringContext& context, const SharedDownloads& downloads)
      : context_(context), downloads_(downloads) {}

  // Returns whole batches of one segment.
  aio::Task<base::Result<storage::ReadResult>> read(PartitionKey key, replication::RemoteRead read);
  aio::Task<base::Result<replication::RemoteTier::TimeSearch>> find_by_time(PartitionKey key,
                                                                            std::int64_t timestamp_ms,
                                                                            base::MonoTime deadline);

 private:
  // This is a SegmentRange that stays valid across a suspension.
  struct Range {
    SegmentDownloads::Segment segment;
    Offset from{0};
    Offset end{0};
  };
  struct Target {
    PartitionKey key;
    replication::LogStamp stamp;
  };

  // This is where a read has ended. The index leads only to the batch before, which a consumer's next read
  // would download and verify again.
  struct ReadEnd {
    base::Uuid segment;
    std::int64_t position = 0;
    base::MonoTime time{};
    std::int64_t recent_bytes = 0;  // See SegmentDownloads::Consumer.
  };

  // Returns nothing if the offset is local.
  base::Result<std::optional<Range>> locate(const Target& target, Offset offset) const;
  // Returns the whole remote segments that start at `offset` and hold the next `bytes`.
  std::vector<SegmentDownloads::Segment> segments_from(const Target& target, Offset offset,
                                                       std::int64_t bytes) const;
  // The result has no records if the range has no batch before `request.end`.
  aio::Task<base::Result<storage::ReadResult>> read_range(Target target, Range range,
                                                          storage::ReadRequest request);
  aio::Task<base::Result<std::optional<storage::TimestampOffset>>> search_range(Range range,
                                                                                std::int64_t timestamp_ms,
                                                                                base::MonoTime deadline);
  aio::Task<base::Result<std::vector<storage::AbortedTransaction>>> find_aborted(Target target, Offset from,
                                                                                 Offset end);
  base::Error in_segment(const SegmentMetadata& segment, const base::Error& error);

  TieringContext& context_;
  const SharedDownloads& downloads_;
  std::map<std::pair<PartitionKey, Offset>, ReadEnd> read_ends_;
};

}  // namespace penstock::remote
