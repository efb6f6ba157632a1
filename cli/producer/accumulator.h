// Collects the records of one topic into batches and decides when to send them, as Java's producer does.
//
// A broker is due when one of its partitions has a batch that is full or has lingered. A request then takes
// the next batch of every partition that the broker leads. After a failure, a partition waits for its other
// requests and then resends in order, with the same sequence numbers. A batch that is too large for the
// topic is split in half until it fits. A broker may accept any sequence number from a producer that it does
// not know, so an idempotent partition sends one batch at a time until one is acknowledged.
//
// Threads: one. It is deterministic: the time and the random source are passed in.
// Bounds:  each batch counts against buffer_bytes. None stays beyond delivery_timeout unless its partition
//          has a request in flight.
// Source:  the documented behavior of Kafka's producer configs; KIP-98, KIP-126, KIP-360 and KIP-794.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/clock.h"
#include "base/random.h"
#include "kafka/error_codes.h"
#include "kafka/record_batch_builder.h"
#include "kafka/records_ref.h"

namespace penstock::producer {

// The defaults are those of Java's producer.
struct BatchingOptions {
  std::int64_t batch_bytes = 16384;
  // Java uses batch_bytes for these two, which is their upper bound.
  std::int64_t reserved_bytes_min = INT64_MAX;  // A batch takes at least this much of the buffer.
  std::int64_t stride_bytes = INT64_MAX;  // Records without a key move to another partition after this much.
  std::int64_t buffer_bytes = 32 << 20;
  std::int64_t request_bytes_max = 1 << 20;
  std::int64_t in_flight_max = 5;
  std::int64_t retries_max = INT32_MAX;
  base::Duration linger = base::milliseconds(5);
  base::Duration retry_backoff = base::milliseconds(100);
  base::Duration delivery_timeout = base::seconds(120);
  kafka::Compression compression = kafka::Compression::kNone;
  std::optional<int> compression_level{};
  bool is_idempotent = true;
  bool keeps_order = false;  // Without idempotence, a partition has one batch in flight.
  bool ignores_keys = false;
  bool is_adaptive = true;  // Records without a key prefer partitions with short queues.
};

// This identifies a record when its outcome is reported. The size of a null key or value is -1.
struct RecordStamp {
  std::int64_t tag = 0;
  std::int32_t key_bytes = -1;
  std::int32_t value_bytes = -1;
};

// It borrows its bytes.
struct OutgoingRecord {
  std::int64_t tag = 0;  // Its meaning is up to the caller.
  std::optional<base::ByteSpan> key{};
  std::optional<base::ByteSpan> value{};
  std::span<const kafka::RecordHeader> headers{};
  std::optional<std::int64_t> timestamp{};
  std::optional<std::int32_t> partition{};

  RecordStamp stamp() const {
    return {.tag = tag,
            .key_bytes = key ? static_cast<std::int32_t>(key->size()) : -1,
            .value_bytes = value ? static_cast<std::int32_t>(value->size()) : -1};
  }
};

struct ProducerBatch {
  std::int32_t partition = 0;
  std::vector<RecordStamp> stamps{};
  std::optional<kafka::RecordBatchBuilder> builder{};  // It is reset when the batch is sealed.
  std::shared_ptr<base::Bytes> bytes{};                // It stays null if the compression fails.
  base::MonoTime created_at{};
  std::int64_t reserved_bytes = 0;
  std::int64_t attempts = 0;
  std::int64_t send_number = 0;  // This counts the batches of its partition, and is 0 until it is sent.
  bool has_sequence = false;

  kafka::RecordsRef records() const { return {.bytes = *bytes, .owner = bytes}; }
};

class Accumulator {
 public:
  // Hears once of each batch, with kNone if it was acknowledged. It must not call into the accumulator.
  using OnDone = std::function<void(const ProducerBatch& batch, kafka::ErrorCode error)>;
  Accumulator(BatchingOptions options, base::Random& random, OnDone on_done);

  // Sets the leader of each partition, or -1 for none. A recreated topic may have fewer.
  void set_leaders(const std::vector<std::int32_t>& leaders);
  std::int32_t partition_count() const { return partition_count_; }
  // Returns whether a partition with batches has no leader.
  bool needs_leader() const;
  bool needs_producer_id() const { return needs_producer_id_; }
  void set_producer_id(kafka::ProducerId id, kafka::ProducerEpoch epoch);

  enum class Appended : std::uint8_t { kYes, kBufferFull, kTooLarge, kNoSuchPartition };
  // `wall_ms` is for a record without a timestamp. REQUIRES: set_leaders() has named a partition.
  Appended append(const OutgoingRecord& record, std::int64_t wall_ms, base::MonoTime now);
  // No batch lingers from now on.
  void flush() { is_flushing_ = true; }
  bool is_empty() const { return reserved_bytes_ == 0; }

  // Returns when drain() has something for the broker, or MonoTime::max() if only an event can change that.
  base::MonoTime due(std::int32_t broker) const;
  // Returns the batches of one request. Each stays valid until it is passed to complete().
  std::vector<ProducerBatch*> drain(std::int32_t broker, base::MonoTime now);
  // Pass NETWORK_EXCEPTION if there was no response.
  void complete(ProducerBatch& batch, kafka::ErrorCode error, base::MonoTime now);
  // Fails the batches that are not in flight, and older than delivery_timeout or of a removed partition.
  void expire(base::MonoTime now);
  // Returns the records whose outcome has not been reported.
  std::vector<RecordStamp> pending() const;

 private:
  struct Queue {
    std::deque<std::unique_ptr<ProducerBatch>> batches;
    std::int32_t leader = -1;
    std::int64_t in_flight = 0;  // Unless the queue is recovering, these are its first batches.
    bool is_recovering = false;  // Nothing is sent until nothing is in flight.
    bool has_sequence_gap = false;
    bool is_known_to_broker = false;  // A batch of this epoch has been acknowledged.
    base::MonoTime retry_at{};
    kafka::ProducerId producer_id = kafka::kNoProducerId;
    kafka::ProducerEpoch epoch = kafka::kNoProducerEpoch;
    std::int32_t next_sequence = 0;
    std::int64_t sent_count = 0;
  };
  struct Led {
    std::vector<std::int32_t> partitions;
    std::size_t first = 0;  // The next request begins here, so that request_bytes_max starves no partition.
  };

  std::int32_t sticky_partition();
  std::int32_t choose_partition();
  bool has_room(const Queue& queue, std::int64_t record_bytes) const;
  // Returns the batch that takes a record of this size, or null if the buffer is full.
  ProducerBatch* reserve(std::int32_t partition, std::int64_t record_bytes, base::MonoTime now);
  ProducerBatch* next_to_send(const Queue& queue) const;
  void seal(ProducerBatch& batch);
  void assign_sequence(Queue& queue, ProducerBatch& batch) const;
  bool split(Queue& queue, const ProducerBatch& batch);
  void finish(Queue& queue, const ProducerBatch& batch, kafka::ErrorCode error);
  void recover(Queue& queue);

  const BatchingOptions options_;
  const std::int64_t stride_bytes_ = std::min(options_.stride_bytes, options_.batch_bytes);
  base::Random& random_;
  const OnDone on_done_;
  std::deque<Queue> queues_;
  std::int32_t partition_count_ = 0;
  std::map<std::int32_t, Led> by_leader_;
  std::int64_t reserved_bytes_ = 0;
  std::int32_t sticky_ = -1;
  std::int64_t sticky_bytes_ = 0;
  double compression_ratio_ = 1;
  bool needs_producer_id_ = false;
  bool is_buffer_full_ = false;
  bool is_flushing_ = false;
};

}  // namespace penstock::producer
