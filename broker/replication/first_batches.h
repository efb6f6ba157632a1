// Keeps a producer's first batch from being overtaken by the batches that are in flight behind it.
//
// A log accepts any sequence from a producer that it does not know, as Kafka's does: the producer may have
// expired, or its topic may have been recreated. But if sequence 0 was refused with a retriable error and the
// next batch were then accepted, sequence 0 would be out of order on every retry (KAFKA-14359). So the broker
// remembers that refusal for a while, and has the producer retry its later batches too.
//
// Bounds:  kEntriesMax refusals for kLifetime each. Beyond either bound the behavior is Kafka's.
// Threads: a value of one reactor.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/clock.h"
#include "broker/replication/types.h"

namespace penstock::replication {

class Partition;

// Identifies a producer's batch with sequence 0.
struct FirstBatch {
  kafka::ProducerId producer_id;
  kafka::ProducerEpoch producer_epoch;
  PartitionKey key;
  // Set, as in "orders-3", instead of the topic id when the request names a topic that is not known yet.
  std::string partition_name;

  // Returns nullopt unless `records` starts with an idempotent producer's batch with sequence 0.
  static std::optional<FirstBatch> of(base::ByteSpan records, const PartitionKey& key);

  friend auto operator<=>(const FirstBatch&, const FirstBatch&) = default;
};

// Returns whether the partition has state for the producer of the first batch, and so checks its sequences.
bool knows_producer(Partition& partition, base::ByteSpan records);

class RefusedFirstBatches {
 public:
  static constexpr std::size_t kEntriesMax = 1'024;
  // The default request.timeout.ms, after which no batch is in flight any more.
  static constexpr base::Duration kLifetime = base::seconds(30);

  bool is_empty() const { return expiries_.empty(); }
  void add(FirstBatch batch, base::MonoTime now);
  // Returns whether appending `records` would overtake a refused first batch of the same producer.
  bool would_overtake(base::ByteSpan records, Partition& partition, base::MonoTime now);

 private:
  void expire(base::MonoTime now);

  std::map<FirstBatch, base::MonoTime> expiries_;
  base::MonoTime next_sweep_{};
};

}  // namespace penstock::replication
