// The remote reads of consumers' fetches. A read runs in the background and keeps its result until a fetch
// takes it, so a consumer advances even if a download takes longer than its fetches wait.
//
// Threads:  The context's reactor.
// Lifetime: The gate is closed before destruction.
// Bounds:   `reads_max` reads are running or waiting to be taken. Each returns `read_bytes_max`, or one
// batch if that is larger. Further reads wait in a ReadQueue.
#pragma once

#include <cstddef>
#include <map>
#include <optional>

#include "broker/tiering/context.h"
#include "broker/tiering/read_queue.h"
#include "broker/tiering/remote_reader.h"

namespace penstock::remote {

class PendingReads {
 public:
  using Outcome = base::Result<storage::ReadResult>;

  PendingReads(TieringContext& context, RemoteReader& reader, aio::Gate& gate, std::size_t reads_max,
               std::int64_t read_bytes_max);

  // See RemoteTier::poll_read().
  std::optional<Outcome> poll(const Partition& partition, const replication::RemoteRead& read);

 private:
  struct ReadId {
    PartitionKey key;
    Offset from;
    bool is_committed = false;
    kafka::LeaderEpoch leader_epoch;
    std::uint64_t generation = 0;
    friend auto operator<=>(const ReadId&, const ReadId&) = default;
  };
  struct Pending {
    std::optional<Outcome> outcome{};
    base::MonoTime finished_at = base::MonoTime::max();
    // This is false while poll() is starting the read, which may finish at once.
    bool is_awaited = false;
  };

  aio::Task<> run(ReadId id, replication::RemoteRead read, std::string name);
  void announce(const PartitionKey& key);

  TieringContext& context_;
  RemoteReader& reader_;
  aio::Gate& gate_;
  const std::size_t reads_max_;
  const std::int64_t read_bytes_max_;
  std::map<ReadId, Pending> reads_;
  ReadQueue<ReadId> queue_;
};

}  // namespace penstock::remote
