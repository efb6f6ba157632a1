#include "broker/tiering/pending_reads.h"

#include <algorithm>
#include <utility>

#include "broker/remote/untaken_reads.h"
#include "broker/tiering/counters.h"
#include "broker/tiering/logger.h"
#include "kafka/record_batch.h"

namespace penstock::remote {

namespace {

// Returns the size of the whole batches that fit the request. Its limit may be lower than when the read
// began.
std::size_t fitting_bytes(base::ByteSpan records, const storage::ReadRequest& request) {
  kafka::BatchCursor cursor(records);
  std::size_t size = 0;
  for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
    const bool is_required = size == 0 && request.is_one_batch_required;
    if (!is_required && std::cmp_greater(cursor.position(), request.bytes_max)) break;
    size = cursor.position();
  }
  return size;
}

}  // namespace

PendingReads::PendingReads(TieringContext& context, RemoteReader& reader, aio::Gate& gate,
                           std::size_t reads_max, std::int64_t read_bytes_max)
    : context_(context),
      reader_(reader),
      gate_(gate),
      reads_max_(reads_max),
      read_bytes_max_(read_bytes_max),
      queue_(context.reactor(), gate, context.limits.fetch_quota,
             {.has_free_slot =
                  [this] { return make_room_for_read(reads_, reads_max_, context_.reactor().now()); },
              .wake_fetches = [this](const ReadId& id) { announce(id.key); }}) {}

std::optional<PendingReads::Outcome> PendingReads::poll(const Partition& partition,
                                                        const replication::RemoteRead& read) {
  if (gate_.is_closed()) return base::fail(base::Errc::kUnavailable, "the broker is shutting down");
  const ReadId id{partition.key(), read.request.from, read.request.is_committed, read.stamp.leader_epoch,
                  read.stamp.generation};
  if (!reads_.contains(id)) {
    queue_.request(id, [this, id, read, name = partition.name()](bool has_waited) {
      reads_.emplace(id, Pending{.is_awaited = has_waited});
      aio::spawn(gate_, "remote read", run(id, read, name));
    });
    if (!reads_.contains(id)) return std::nullopt;
  }
  Pending& pending = reads_.at(id);
  pending.is_awaited = true;
  if (!pending.outcome) return std::nullopt;
  Outcome outcome = *pending.outcome;
  if (outcome && outcome->records.size() > 0) {
    outcome->records.bytes =
        outcome->records.bytes.first(fitting_bytes(outcome->records.bytes, read.request));
    // The response is full. The result stays for the consumer's next fetch.
    if (outcome->records.size() == 0) return storage::ReadResult{};
  }
  reads_.erase(id);
  queue_.start_due();
  return outcome;
}

aio::Task<> PendingReads::run(ReadId id, replication::RemoteRead read, std::string name) {
  read.request.bytes_max = std::min(read.request.bytes_max, read_bytes_max_);
  read.request.is_one_batch_required = true;
  // Without this deposit, all waiting reads would start whenever the quota has no debt.
  context_.limits.fetch_quota.spend(read.request.bytes_max, context_.reactor().now());
  Outcome outcome = co_await reader_.read(id.key, read);
  const base::MonoTime now = context_.reactor().now();
  const auto bytes = static_cast<std::int64_t>(outcome ? outcome->records.size() : 0);
  context_.limits.fetch_quota.settle(read.request.bytes_max, bytes, now);
  if (!outcome && outcome.error().code() != base::Errc::kConflict && !context_.stopping.is_cancelled()) {
    failed_reads.add();
    logger.warn("Failed to read {} at offset {} from remote storage: {}", name, id.from,
                outcome.error().what());
  }
  Pending& pending = reads_.at(id);
  pending.outcome = std::move(outcome);
  pending.finished_at = now;
  if (pending.is_awaited) announce(id.key);
}

void PendingReads::announce(const PartitionKey& key) {
  if (Partition* partition = context_.set.find(key)) partition->changes().announce_remote_read();
}

}  // namespace penstock::remote
