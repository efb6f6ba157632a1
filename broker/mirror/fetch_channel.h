// Fetches some partitions from one broker of the source, over one connection, and appends their records.
//
// Threads: the reactor of the mirrors. Lifetime: all references outlive it.
// Bounds: It has one request in flight, and holds about three times its size.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/aio/backoff.h"
#include "broker/mirror/local_logs.h"
#include "broker/mirror/source_client.h"

namespace penstock::kafka {
struct FetchResponse;
}

namespace penstock::mirror {

// A partition of a mirror that this broker leads.
struct LedPartition {
  TopicPartition partition;
  std::int32_t leader_epoch = 0;
  PartitionCopy copy{};
  base::Uuid source_topic{};
  SourceLeader source{};  // It has no broker until the source's metadata is read again.
  aio::Backoff backoff{base::milliseconds(100), base::seconds(5)};
  base::MonoTime not_before{};
  base::MonoTime served_at{};       // The partitions that have waited longest come first in a request.
  kafka::ErrorCode logged_error{};  // Each error is logged once in a row.
  bool is_busy = false;             // A channel works on it.
  bool has_disk_space = true;

  replication::PartitionKey key() const { return {partition.topic->id, kafka::PartitionId(partition.index)}; }
};
using LedPartitions = std::vector<std::shared_ptr<LedPartition>>;

class FetchChannel {
 public:
  FetchChannel(const BrokerContext& context, SourceClient& source, std::string mirror, kafka::NodeId broker,
               int channel);

  // Takes each partition one step further, and returns how many new bytes it has fetched.
  aio::Task<std::int64_t> run_round(LedPartitions partitions, std::int32_t bytes_max);

 private:
  aio::Task<> read_local_logs(const LedPartitions& partitions);
  aio::Task<base::Result<std::int64_t>> fetch(LedPartitions partitions, std::int32_t bytes_max);
  std::vector<LocalWrite> take_response(const LedPartitions& partitions, const kafka::FetchResponse& response,
                                        std::int64_t requested_ms);
  aio::Task<> read_source_starts(const LedPartitions& partitions);
  void back_off(LedPartition& led) const;
  void log_error(LedPartition& led, std::string_view action, kafka::ErrorCode error) const;
  void fail(LedPartition& led) const;

  const BrokerContext& context_;
  SourceClient& source_;
  const std::string mirror_;
  const std::string owner_;
  const kafka::NodeId broker_;
  const int channel_;
  std::shared_ptr<kafka::Connection> connection_;
  base::MonoTime responded_at_{};
  bool is_source_slow_ = false;  // The last response had no records, although a partition was behind.
  std::string last_error_;       // Each error is logged once in a row.
};

}  // namespace penstock::mirror
