// Fetches some partitions from one broker of the source, over one connection, and appends their records.
//
// Threads: the reactor of the mirrors. Lifetime: all references outlive it.
// Bounds: It has one request in flight, and holds about three times its size.
// The batches of a large response are checked on the blocking pool, so several channels use several cores.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/mirror/led_partition.h"
#include "broker/mirror/local_logs.h"
#include "broker/mirror/source_client.h"
#include "broker/mirror/source_session.h"

namespace penstock::mirror {

class FetchChannel {
 public:
  FetchChannel(const BrokerContext& context, SourceClient& source, std::string mirror, kafka::NodeId broker,
               int channel);

  struct Round {
    std::int64_t bytes = 0;           // It has fetched this many new bytes.
    std::int64_t response_bytes = 0;  // These include records that the copy already had.
    bool has_new_backlog = false;     // A partition has fallen behind.
    bool is_refused = false;          // It could not connect.
    bool is_overloaded = false;       // The source has throttled the request, or has not responded in time.
  };
  // Takes each partition one step further.
  aio::Task<Round> run_round(LedPartitions partitions, std::int32_t bytes_max);

 private:
  // It has an entry for each partition of a request, which is empty if the response says nothing about it.
  using FetchedRows = std::vector<std::optional<FetchedPartition>>;

  aio::Task<> read_local_logs(const LedPartitions& partitions);
  aio::Task<base::Result<>> fetch(LedPartitions partitions, std::int32_t bytes_max);
  aio::Task<base::Result<std::vector<LocalWrite>>> request_records(const LedPartitions& partitions,
                                                                   std::int32_t bytes_max);
  aio::Task<std::vector<LocalWrite>> prepare_writes(const LedPartitions& partitions, const FetchedRows& rows);
  void note_response(const LedPartitions& partitions, const FetchedRows& rows,
                     const std::vector<LocalWrite>& writes, bool is_by_name);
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
  SourceSession session_;
  Round round_;
  bool is_source_slow_ = false;  // The last response had no records, although a partition was behind.
  std::string last_error_;       // Each error is logged once in a row.
};

}  // namespace penstock::mirror
