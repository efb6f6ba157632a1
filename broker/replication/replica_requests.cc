// Requests that reach partitions of several reactors.

#include <tuple>
#include <utility>

#include "base/aio/sleep.h"
#include "broker/replication/common_owner.h"
#include "broker/replication/replica_manager.h"
#include "broker/replication/scatter.h"
#include "broker/replication/shard.h"

namespace penstock::replication {

namespace {

// What of a request belongs to one reactor.
template <typename Item, typename Outcome>
struct OwnedPart {
  aio::Reactor* reactor = nullptr;
  PartitionSet* set = nullptr;
  std::vector<Item> items;
  std::vector<std::size_t> positions;  // Of the items, in the request.
  std::vector<Outcome> outcomes;
};

template <typename Part, typename Run>
aio::Task<bool> fill_part(Part& part, Run& run) {
  part.outcomes = co_await run(*part.set, std::move(part.items));
  co_return true;
}

// Awaits run(set, items) on each reactor that owns some of the items, by their `key`. It returns an outcome
// per item; they come back in the order of the request.
template <typename Outcome, typename Item, typename Run>
aio::Task<std::vector<Outcome>> run_on_owners(ReplicaManager& replicas, aio::Reactor& home,
                                              std::vector<Item> items, Run run) {
  std::vector<OwnedPart<Item, Outcome>> parts;
  std::vector<std::size_t> part_of(replicas.reactor_count(), SIZE_MAX);
  for (std::size_t i = 0; i < items.size(); ++i) {
    const std::size_t index = replicas.owner(items[i].key);
    if (part_of[index] == SIZE_MAX) {
      part_of[index] = parts.size();
      PartitionSet& set = replicas.set(index);
      parts.push_back({.reactor = &set.reactor(), .set = &set, .items = {}, .positions = {}, .outcomes = {}});
    }
    parts[part_of[index]].items.push_back(std::move(items[i]));
    parts[part_of[index]].positions.push_back(i);
  }
  const auto run_part = [&run](OwnedPart<Item, Outcome>& part) { return fill_part(part, run); };
  co_await scatter(home, parts, run_part);
  std::vector<Outcome> outcomes(items.size());
  for (OwnedPart<Item, Outcome>& part : parts) {
    for (std::size_t i = 0; i < part.positions.size(); ++i)
      outcomes[part.positions[i]] = std::move(part.outcomes[i]);
  }
  co_return outcomes;
}

// References are the caller's, which awaits.
aio::Task<AppendOutcome> append_here(PartitionSet& set, const PartitionKey& key, base::Bytes& batch,
                                     base::Duration timeout) {
  AppendOutcome outcome = set.append_internal(key, batch);
  if (outcome.is_ok()) outcome.error = co_await set.wait_committed(key, outcome.end_offset, timeout);
  co_return outcome;
}

aio::Task<std::vector<AppendOutcome>> produce_in_parts(ReplicaManager& replicas, aio::Reactor& home,
                                                       ProduceBatch batch) {
  // Each item holds the request's buffer until its part has been appended, not until all are replicated.
  struct Item : ProduceItem {
    std::shared_ptr<const void> buffer;
  };
  std::vector<Item> items;
  items.reserve(batch.items.size());
  for (const ProduceItem& item : std::exchange(batch.items, {})) items.push_back({item, batch.owner});
  batch.owner.reset();
  const auto run = [&batch](PartitionSet& set, std::vector<Item>&& own) {
    ProduceBatch part = batch;
    part.owner = own.front().buffer;
    part.items.assign(own.begin(), own.end());
    own.clear();
    return set.produce(std::move(part));
  };
  co_return co_await run_on_owners<AppendOutcome>(replicas, home, std::move(items), run);
}

}  // namespace

aio::Task<std::vector<AppendOutcome>> ReplicaManager::produce(aio::Reactor& home, ProduceBatch batch) {
  const std::optional<std::size_t> index = common_owner(*this, batch.items);
  if (!index) return produce_in_parts(*this, home, std::move(batch));
  PartitionSet& target = set(*index);
  if (&target.reactor() == &home) return target.produce(std::move(batch));
  return aio::call_on(home, target.reactor(), [&target, batch = std::move(batch)]() mutable {
    return target.produce(std::move(batch));
  });
}

aio::Task<> ReplicaManager::keep_marks(aio::Reactor& home) {
  for (const std::unique_ptr<Shard>& shard : shards_) {
    co_await aio::run_on(home, *shard->reactor, [&shard] {
      shard->set.keep_marks();
      return true;
    });
  }
}

aio::Task<> ReplicaManager::drain_writes(aio::Reactor& home, base::Duration timeout) {
  constexpr base::Duration kCheckInterval = base::milliseconds(10);
  const base::MonoTime deadline = home.now() + timeout;
  for (const std::unique_ptr<Shard>& shard : shards_) {
    const auto has_waiting = [&shard] { return shard->set.has_waiting_writes(); };
    while (home.now() < deadline && co_await aio::run_on(home, *shard->reactor, has_waiting))
      std::ignore = co_await aio::sleep_for(home, kCheckInterval);
  }
}

aio::Task<std::vector<DeleteOutcome>> ReplicaManager::delete_records(
    aio::Reactor& home, std::vector<PartitionSet::Deletion> deletions, base::Duration timeout) {
  const auto run = [timeout](PartitionSet& set, std::vector<PartitionSet::Deletion> part) {
    return set.delete_records(std::move(part), timeout);
  };
  co_return co_await run_on_owners<DeleteOutcome>(*this, home, std::move(deletions), run);
}

aio::Task<std::vector<kafka::ErrorCode>> ReplicaManager::write_markers(aio::Reactor& home,
                                                                       std::vector<TransactionMarker> markers,
                                                                       base::Duration timeout) {
  const auto run = [timeout](PartitionSet& set, std::vector<TransactionMarker> part) {
    return set.write_markers(std::move(part), timeout);
  };
  co_return co_await run_on_owners<kafka::ErrorCode>(*this, home, std::move(markers), run);
}

aio::Task<std::expected<storage::TransactionAppend, kafka::ErrorCode>> ReplicaManager::verify_transaction(
    aio::Reactor& home, PartitionKey key, Verification what) {
  PartitionSet& target = set_of(key);
  co_return co_await aio::call_on(home, target.reactor(),
                                  [&] { return target.verify_internal(key, std::move(what)); });
}

aio::Task<AppendOutcome> ReplicaManager::append_and_commit(aio::Reactor& home, PartitionKey key,
                                                           base::Bytes batch, base::Duration timeout) {
  PartitionSet& target = set_of(key);
  co_return co_await aio::call_on(home, target.reactor(),
                                  [&] { return append_here(target, key, batch, timeout); });
}

}  // namespace penstock::replication
