#include "broker/mirror/local_logs.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/aio/cross_reactor.h"
#include "broker/replication/read_beside.h"
#include "broker/replication/visit.h"

namespace penstock::mirror {

namespace {

base::Result<LocalLog> describe_view(const storage::LogView& view) {
  storage::ReadResult last;
  if (view.local_start < view.log_end) {
    TRY_ASSIGN(last, view.read({.from = view.log_end - 1, .bytes_max = 1, .is_memory_required = true}));
  }
  return LocalLog::of(view.log_start.value(), view.log_end.value(), last.records.bytes);
}

aio::Task<base::Result<LocalLog>> read_own_log(replication::PartitionSet& set, replication::PartitionKey key,
                                               const std::string& owner) {
  replication::Partition* partition = set.find(key);
  if (partition == nullptr || partition->refuse_append({.records = {}, .owner = owner}))
    co_return base::fail(base::Errc::kUnavailable, "the partition accepts no records");
  std::vector<OpenTransaction> open;
  for (const storage::ActiveProducer& producer : partition->log().producers()) {
    if (producer.transaction_first_offset.value() < 0 || producer.id.value() < kCopiedProducerIdShift)
      continue;
    open.push_back({producer.id.value() - kCopiedProducerIdShift, producer.epoch.value(),
                    std::max(producer.coordinator_epoch, 0), producer.transaction_first_offset.value()});
  }
  // Only the caller appends to this log, so both describe the same end.
  CO_TRY_ASSIGN(LocalLog log, co_await replication::read_beside(set, key, &replication::DiskReads::consumers,
                                                                describe_view));
  log.open = std::move(open);
  co_return log;
}

aio::Task<> raise_log_starts(const BrokerContext& context, const std::string& owner,
                             std::vector<LocalWrite>& writes) {
  std::vector<LocalWrite*> raising;
  std::vector<replication::PartitionKey> keys;
  for (LocalWrite& write : writes) {
    if (write.error != kafka::ErrorCode::kNone || !write.step.log_start) continue;
    raising.push_back(&write);
    keys.push_back(write.key);
  }
  if (keys.empty()) co_return;
  co_await replication::visit_partitions(
      context.replicas, context.reactor, keys, [&](std::size_t i, replication::Partition* partition) {
        // A promoted partition no longer follows its source's deletions.
        raising[i]->error = partition == nullptr || partition->config().read_only_owner != owner
                                ? kafka::ErrorCode::kNotLeaderOrFollower
                                : partition->delete_records(kafka::Offset(*raising[i]->step.log_start)).error;
      });
  // One call writes the checkpoints of all reactors. Deleted records could otherwise return after a crash.
  // A failure is not an error of these writes: the ReplicaManager logs it and retries at the next checkpoint,
  // and after a crash, the source's next response raises the log start again.
  replication::PartitionSet& set = context.replicas.set_of(keys.front());
  std::ignore = co_await aio::call_on(context.reactor, set.reactor(), [&set] { return set.save_offsets(); });
}

}  // namespace

aio::Task<base::Result<LocalLog>> read_local_log(const BrokerContext& context, replication::PartitionKey key,
                                                 const std::string& owner) {
  replication::PartitionSet& set = context.replicas.set_of(key);
  co_return co_await aio::call_on(context.reactor, set.reactor(),
                                  [&] { return read_own_log(set, key, owner); });
}

aio::Task<> write_local_logs(const BrokerContext& context, const std::string& owner,
                             std::vector<LocalWrite>& writes) {
  replication::ProduceBatch batch{.items = {}, .timeout = kLocalTimeout, .owner = {}, .may_gather = false};
  std::vector<LocalWrite*> of_item;
  for (LocalWrite& write : writes) {
    for (base::Bytes& records : write.step.appends) {
      batch.items.push_back({.key = write.key, .records = records, .owner = owner});
      of_item.push_back(&write);
    }
  }
  if (!of_item.empty()) {
    const auto outcomes = co_await context.replicas.produce(context.reactor, std::move(batch));
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
      if (outcomes[i].is_ok() || of_item[i]->error != kafka::ErrorCode::kNone) continue;
      of_item[i]->error = outcomes[i].error != kafka::ErrorCode::kNone ? outcomes[i].error
                                                                       : kafka::ErrorCode::kRequestTimedOut;
    }
  }
  co_await raise_log_starts(context, owner, writes);
}

}  // namespace penstock::mirror
