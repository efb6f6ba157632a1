#include "broker/replication/first_batches.h"

#include <algorithm>
#include <utility>

#include "broker/replication/partition.h"
#include "kafka/record_batch.h"

namespace penstock::replication {

namespace {
constexpr base::Duration kRefusalSweepInterval = base::seconds(1);
}  // namespace

std::optional<FirstBatch> FirstBatch::of(base::ByteSpan records, const PartitionKey& key) {
  const auto batch = kafka::RecordBatchView::parse_header(records);
  if (!batch || !batch->has_producer_id() || batch->base_sequence() != 0) return std::nullopt;
  return FirstBatch{.producer_id = batch->producer_id(),
                    .producer_epoch = batch->producer_epoch(),
                    .key = key,
                    .partition_name = {}};
}

void RefusedFirstBatches::add(FirstBatch batch, base::MonoTime now) {
  expire(now);
  if (expiries_.size() < kEntriesMax) expiries_.insert_or_assign(std::move(batch), now + kLifetime);
}

bool knows_producer(Partition& partition, base::ByteSpan records) {
  const auto batch = kafka::RecordBatchView::parse_header(records);
  return batch && partition.log().has_producer(batch->producer_id());
}

bool RefusedFirstBatches::would_overtake(base::ByteSpan records, Partition& partition, base::MonoTime now) {
  expire(now);
  const auto batch = kafka::RecordBatchView::parse_header(records);
  if (!batch || !batch->has_producer_id()) return false;
  const FirstBatch by_id{batch->producer_id(), batch->producer_epoch(), partition.key(), {}};
  const auto of_producer = expiries_.lower_bound({by_id.producer_id, by_id.producer_epoch, {}, {}});
  if (of_producer == expiries_.end() || of_producer->first.producer_id != by_id.producer_id) return false;
  const FirstBatch by_name{by_id.producer_id, by_id.producer_epoch, {}, partition.name()};
  if (!expiries_.contains(by_id) && !expiries_.contains(by_name)) return false;
  if (batch->base_sequence() == 0) return false;
  // The first batch may have arrived since, here or at another leader.
  if (!knows_producer(partition, records)) return true;
  expiries_.erase(by_id);
  expiries_.erase(by_name);
  return false;
}

void RefusedFirstBatches::expire(base::MonoTime now) {
  if (now < next_sweep_) return;
  next_sweep_ = now + kRefusalSweepInterval;
  std::erase_if(expiries_, [now](const auto& entry) { return entry.second <= now; });
}

}  // namespace penstock::replication
