// A partition of a mirror that this broker leads.
//
// Threads: the reactor of the mirrors.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/aio/backoff.h"
#include "broker/mirror/partition_copy.h"
#include "broker/mirror/source_client.h"
#include "broker/replication/types.h"

namespace penstock::mirror {

struct LedPartition {
  struct SourceEnds {
    std::int64_t log_start = 0;
    std::int64_t high_watermark = 0;
  };

  TopicPartition partition;
  std::int32_t leader_epoch = 0;
  PartitionCopy copy{};
  CopyRules rules{};
  base::Uuid source_topic{};
  SourceLeader source{};  // It has no broker until the source's metadata is read again.
  int channel = 0;        // See ChannelUser.
  aio::Backoff backoff{base::milliseconds(100), base::seconds(5)};
  base::MonoTime not_before{};
  base::MonoTime served_at{};  // The partitions that have waited longest come first in a request.
  // These describe the last response. The copy compares its last records again on any other connection.
  std::weak_ptr<kafka::Connection> connection{};
  base::MonoTime responded_at{};
  std::optional<SourceEnds> caught_up{};  // It is set if that response left nothing to fetch.
  base::MonoTime behind_until{};    // It counts as behind for a while after a response that left something.
  kafka::ErrorCode logged_error{};  // Each error is logged once in a row.
  bool has_response = false;        // The source has responded since the last restart.
  bool is_busy = false;             // A channel works on it.
  bool has_disk_space = true;

  replication::PartitionKey key() const { return {partition.topic->id, kafka::PartitionId(partition.index)}; }
  void restart() {
    copy.restart();
    caught_up.reset();
    has_response = false;
  }
};
using LedPartitions = std::vector<std::shared_ptr<LedPartition>>;

}  // namespace penstock::mirror
