// A GroupConsumer reads topics as a member of a consumer group with the protocol of KIP-848.
//
// One loop applies assignments and writes records. Fetches, lookups and periodic commits run as tasks next to
// it. A partition is released only after its position has been committed, or the commit has failed.
//
// Bounds: each broker has one fetch in flight or waiting to be written.
// Lifetime: the arguments outlive it.
// Threads: one reactor.
#pragma once

#include <deque>
#include <map>
#include <optional>

#include "cli/consumer/group_offsets.h"
#include "cli/consumer/group_session.h"
#include "cli/consumer/record_sink.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"

namespace penstock::consumer {

class GroupConsumer {
 public:
  GroupConsumer(const Environment& environment, const Settings& settings, RecordSink& sink)
      : settings_(settings), sink_(sink), session_(environment, settings) {}

  // Consumes until the sink is finished, then commits and leaves the group. Call it once.
  // ERRORS: those of the sink; kCorrupt for an unreadable batch; any error that a retry cannot fix.
  aio::Task<base::Result<>> run();

 private:
  struct Partition {
    std::int64_t assignment =
        0;  // This tells the responses about an earlier assignment of the partition apart.
    std::optional<Position> position{};
    bool needs_reset = false;
    bool has_lost_position = false;
    bool is_fetching = false;  // A fetch is in flight, or its response is not written yet.
    std::optional<std::int32_t> read_replica{};
    base::MonoTime not_before{};
  };
  // Maps each partition of a request to its Partition::assignment at that time.
  using Requested = std::map<PartitionKey, std::int64_t>;
  struct Fetched {
    std::int32_t node = 0;
    Requested requested;
    base::Result<kafka::FetchResponse> response;
  };
  using PartitionData = kafka::FetchResponse::PartitionData;

  aio::Task<> apply_assignment();
  // Returns null if the partition has been revoked since the request.
  Partition* find(const Requested& requested, const PartitionKey& key);
  void start_lookup();
  aio::Task<base::Result<>> look_up(Requested requested);
  aio::Task<> run_lookup(Requested requested);
  void start_fetches();
  aio::Task<> fetch(std::int32_t node, Requested requested);
  aio::Task<> process(Fetched fetched);
  void handle_fetch_error(const PartitionKey& key, Partition& partition, std::int16_t error_code);
  aio::Task<> write_records(const PartitionKey& key, Partition& partition, const PartitionData& data);
  Positions committable_positions() const;
  aio::Task<> commit_periodically();

  const Settings& settings_;
  RecordSink& sink_;
  GroupSession session_;
  std::map<PartitionKey, Partition> partitions_;
  std::int64_t assignments_ = 0;
  std::int64_t fencings_ = 0;  // This is Membership::fencings() when `partitions_` was last updated.
  std::set<std::int32_t> busy_nodes_;
  std::map<std::int32_t, std::size_t> fetches_;  // This counts the requests to each broker.
  std::deque<Fetched> fetched_;
  bool is_looking_up_ = false;
  base::MonoTime next_lookup_{};
  bool is_committing_ = false;
  base::MonoTime next_commit_{};
};

}  // namespace penstock::consumer
