// What the partitions of one reactor need from tiered storage. broker/tiering implements it.
//
// Threads:  That reactor.
// Lifetime: It outlives its calls. After it has stopped, they fail at once.
// ERRORS:   kUnavailable means that the remote log metadata is loading. No error says anything about the
// local
//           disk, or that an offset is out of range.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/aio/task.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/uuid.h"
#include "broker/replication/types.h"
#include "broker/storage/tiered_start.h"

namespace penstock::replication {

class Partition;

class RemoteTier {
 public:
  virtual ~RemoteTier() = default;

  // Never waits. If the records are not in memory yet, it returns nothing and downloads them in the
  // background. ChangeWaiters::announce_remote_read() then says when to call again.
  virtual std::optional<base::Result<storage::ReadResult>> poll_read(Partition& partition,
                                                                     const RemoteRead& read) = 0;

  struct TimeSearch {
    std::optional<storage::TimestampOffset> found;
    // Without a match, no offset below this one has a match.
    kafka::Offset searched_until{0};
  };
  // Finds the first record at or after `timestamp_ms` that is only in remote storage.
  virtual aio::Task<base::Result<TimeSearch>> find_by_time(PartitionKey key, std::int64_t timestamp_ms,
                                                           base::MonoTime deadline) = 0;

  struct Summary {
    // This is the first offset that is not uploaded yet. It is unset if no offset of the log is uploaded.
    std::optional<kafka::Offset> tiered_end;
    // This covers the records that are only in remote storage.
    std::int64_t max_timestamp_ms = kafka::kNoTimestamp;
  };
  virtual base::Result<Summary> summarize(Partition& partition) = 0;

  struct SegmentEnd {
    base::Uuid id;
    kafka::Offset end{0};
    kafka::LeaderEpoch last_epoch{};
  };
  // Lists the uploaded segments that end at or after `offset`, in that order, from any history of the log.
  virtual base::Result<std::vector<SegmentEnd>> segments_reaching(Partition& partition,
                                                                  kafka::Offset offset) = 0;

  struct LeaderStarts {
    kafka::Offset log_start{0};
    kafka::Offset local_start{0};
  };
  // Downloads the state of the log at the end of `segment`. REQUIRES: the leader's log contains the segment.
  virtual aio::Task<base::Result<storage::TieredStart>> read_start(PartitionKey key, base::Uuid segment,
                                                                   LeaderStarts leader) = 0;
};

}  // namespace penstock::replication
