#include "cli/producer/accumulator.h"

#include <algorithm>
#include <utility>

#include "kafka/hashing.h"
#include "kafka/record.h"

namespace penstock::producer {

using kafka::ErrorCode;

namespace {

// This is the most that a record without headers takes besides its key and value.
constexpr std::int64_t kRecordOverheadBytesMax = 32;
constexpr std::int64_t kHeaderOverheadBytesMax = 10;
// The estimate of the compression ratio improves by this much for each batch, and worsens at once.
constexpr double kCompressionRatioStep = 0.005;
// A broker recognizes a retry of only so many of a producer's last batches.
constexpr std::int64_t kRememberedBatches = 5;
constexpr auto kEmptyBatchBytes = static_cast<std::int64_t>(kafka::kBatchHeaderBytes);

std::int64_t encoded_bytes_max(const OutgoingRecord& record) {
  const auto size = [](const std::optional<base::ByteSpan>& bytes) { return bytes ? std::ssize(*bytes) : 0; };
  std::int64_t bytes = size(record.key) + size(record.value) + kRecordOverheadBytesMax;
  for (const kafka::RecordHeader& header : record.headers)
    bytes += std::ssize(header.key) + size(header.value) + kHeaderOverheadBytesMax;
  return bytes;
}

}  // namespace

Accumulator::Accumulator(BatchingOptions options, base::Random& random, OnDone on_done)
    : options_(options), random_(random), on_done_(std::move(on_done)) {}

void Accumulator::set_leaders(const std::vector<std::int32_t>& leaders) {
  if (leaders.size() > queues_.size()) {
    queues_.resize(leaders.size());
    needs_producer_id_ = options_.is_idempotent;
  }
  partition_count_ = static_cast<std::int32_t>(leaders.size());
  if (sticky_ >= partition_count_) sticky_ = -1;
  by_leader_.clear();
  for (std::size_t i = 0; i < queues_.size(); ++i) {
    queues_[i].leader = i < leaders.size() ? leaders[i] : -1;
    by_leader_[queues_[i].leader].partitions.push_back(static_cast<std::int32_t>(i));
  }
}

bool Accumulator::needs_leader() const {
  const auto leaderless = by_leader_.find(-1);
  return leaderless != by_leader_.end() &&
         std::ranges::any_of(leaderless->second.partitions,
                             [this](std::int32_t partition) { return !queues_[partition].batches.empty(); });
}

void Accumulator::set_producer_id(kafka::ProducerId id, kafka::ProducerEpoch epoch) {
  needs_producer_id_ = false;
  for (Queue& queue : queues_) {
    if (queue.producer_id != kafka::kNoProducerId) continue;
    queue.producer_id = id;
    queue.epoch = epoch;
  }
}

// KIP-794: the chance of a partition falls with the length of its queue.
std::int32_t Accumulator::choose_partition() {
  const auto length = [this](const Queue& queue) {
    return options_.is_adaptive ? queue.batches.size() - static_cast<std::size_t>(queue.in_flight) : 0;
  };
  std::size_t longest = 0;
  for (const Queue& queue : queues_) longest = std::max(longest, length(queue));
  const auto weight = [&](const Queue& queue) { return queue.leader < 0 ? 0 : longest + 1 - length(queue); };
  std::uint64_t total = 0;
  for (const Queue& queue : queues_) total += weight(queue);
  if (total == 0)
    return static_cast<std::int32_t>(random_.below(static_cast<std::uint64_t>(partition_count_)));
  std::uint64_t left = random_.below(total);
  std::int32_t partition = 0;
  while (left >= weight(queues_[partition])) left -= weight(queues_[partition++]);
  return partition;
}

// A partition gets one stride, and then up to as much again if that completes its open batch.
std::int32_t Accumulator::sticky_partition() {
  if (sticky_ >= 0 &&
      (sticky_bytes_ < stride_bytes_ || (sticky_bytes_ < 2 * stride_bytes_ && has_room(queues_[sticky_], 0))))
    return sticky_;
  sticky_bytes_ = 0;
  sticky_ = choose_partition();
  return sticky_;
}

// Returns whether the queue's last batch is open and can take so many more bytes.
bool Accumulator::has_room(const Queue& queue, std::int64_t record_bytes) const {
  if (queue.batches.empty() || !queue.batches.back()->builder) return false;
  const std::int64_t bytes =
      static_cast<std::int64_t>(queue.batches.back()->builder->size_bytes()) + record_bytes;
  // A batch must fit into a request even if it does not compress.
  return bytes < options_.request_bytes_max &&
         static_cast<double>(bytes) * compression_ratio_ < static_cast<double>(options_.batch_bytes);
}

ProducerBatch* Accumulator::reserve(std::int32_t partition, std::int64_t record_bytes, base::MonoTime now) {
  Queue& queue = queues_[partition];
  ProducerBatch* batch = has_room(queue, record_bytes) ? queue.batches.back().get() : nullptr;
  std::int64_t more = std::clamp(std::min(options_.reserved_bytes_min, options_.batch_bytes),
                                 kEmptyBatchBytes + record_bytes, options_.buffer_bytes);
  if (batch != nullptr) {
    const std::int64_t bytes = static_cast<std::int64_t>(batch->builder->size_bytes()) + record_bytes;
    more = std::max<std::int64_t>(std::min(bytes, options_.batch_bytes) - batch->reserved_bytes, 0);
  }
  is_buffer_full_ = more > 0 && more > options_.buffer_bytes - reserved_bytes_;
  if (is_buffer_full_) return nullptr;
  if (batch == nullptr) {
    if (!queue.batches.empty()) seal(*queue.batches.back());
    queue.batches.push_back(
        std::make_unique<ProducerBatch>(ProducerBatch{.partition = partition, .created_at = now}));
    batch = queue.batches.back().get();
    batch->builder.emplace(kafka::RecordBatchOptions{.compression = options_.compression,
                                                     .compression_level = options_.compression_level});
  }
  batch->reserved_bytes += more;
  reserved_bytes_ += more;
  return batch;
}

Accumulator::Appended Accumulator::append(const OutgoingRecord& record, std::int64_t wall_ms,
                                          base::MonoTime now) {
  const std::int64_t record_bytes = encoded_bytes_max(record);
  if (kEmptyBatchBytes + record_bytes > std::min(options_.request_bytes_max, options_.buffer_bytes))
    return Appended::kTooLarge;
  std::optional<std::int32_t> partition = record.partition;
  if (partition && (*partition < 0 || *partition >= partition_count_)) return Appended::kNoSuchPartition;
  if (!partition && record.key && !options_.ignores_keys)
    partition = kafka::partition_for_key(*record.key, partition_count_);
  ProducerBatch* reserved = reserve(partition ? *partition : sticky_partition(), record_bytes, now);
  if (reserved == nullptr) return Appended::kBufferFull;
  ProducerBatch& batch = *reserved;
  const std::size_t before = batch.builder->size_bytes();
  batch.builder->append(record.timestamp.value_or(wall_ms), record.key, record.value, record.headers);
  batch.stamps.push_back(record.stamp());
  if (!partition) {
    const double added = static_cast<double>(batch.builder->size_bytes() - before) * compression_ratio_;
    sticky_bytes_ += std::max<std::int64_t>(static_cast<std::int64_t>(added), 1);
  }
  return Appended::kYes;
}

ProducerBatch* Accumulator::next_to_send(const Queue& queue) const {
  const bool lacks_id = options_.is_idempotent && queue.producer_id == kafka::kNoProducerId;
  const bool is_serial = options_.is_idempotent ? !queue.is_known_to_broker : options_.keeps_order;
  if (lacks_id || queue.is_recovering ||
      queue.in_flight >= std::min(is_serial ? 1 : options_.in_flight_max, std::ssize(queue.batches)))
    return nullptr;
  ProducerBatch* next = queue.batches[queue.in_flight].get();
  // A new leader may acknowledge later batches while the oldest one waits for the former leader.
  const std::int64_t oldest = queue.batches.front()->send_number;
  const bool hides_oldest =
      next->send_number == 0 && oldest > 0 && queue.sent_count + 1 - oldest >= kRememberedBatches;
  return options_.is_idempotent && hides_oldest ? nullptr : next;
}

base::MonoTime Accumulator::due(std::int32_t broker) const {
  base::MonoTime due = base::MonoTime::max();
  const auto led = by_leader_.find(broker);
  if (led == by_leader_.end()) return due;
  for (const std::int32_t partition : led->second.partitions) {
    const Queue& queue = queues_[partition];
    const ProducerBatch* batch = next_to_send(queue);
    if (batch == nullptr) continue;
    const bool lingers =
        !is_flushing_ && !is_buffer_full_ && batch == queue.batches.back().get() && has_room(queue, 0);
    due = std::min(
        due, std::max(queue.retry_at, batch->created_at + (lingers ? options_.linger : base::Duration{})));
  }
  return due;
}

void Accumulator::seal(ProducerBatch& batch) {
  if (!batch.builder) return;
  const auto uncompressed = static_cast<double>(batch.builder->size_bytes());
  base::Result<base::Bytes> bytes = batch.builder->build();
  batch.builder.reset();
  if (!bytes) return;
  compression_ratio_ = std::clamp(static_cast<double>(bytes->size()) / uncompressed,
                                  compression_ratio_ - kCompressionRatioStep, 1.0);
  batch.bytes = std::make_shared<base::Bytes>(std::move(*bytes));
}

void Accumulator::assign_sequence(Queue& queue, ProducerBatch& batch) const {
  if (!options_.is_idempotent || std::exchange(batch.has_sequence, true)) return;
  kafka::set_producer_state(*batch.bytes, queue.producer_id, queue.epoch, queue.next_sequence, false);
  // Sequence numbers wrap around to 0.
  queue.next_sequence =
      static_cast<std::int32_t>((queue.next_sequence + std::ssize(batch.stamps)) & INT32_MAX);
}

std::vector<ProducerBatch*> Accumulator::drain(std::int32_t broker, base::MonoTime now) {
  std::vector<ProducerBatch*> drained;
  if (due(broker) > now) return drained;
  Led& led = by_leader_.at(broker);
  std::int64_t request_bytes = 0;
  for (std::size_t n = 0; n < led.partitions.size();
       ++n, led.first = (led.first + 1) % led.partitions.size()) {
    Queue& queue = queues_[led.partitions[led.first]];
    ProducerBatch* batch = next_to_send(queue);
    if (batch == nullptr || now < queue.retry_at) continue;
    seal(*batch);
    if (!batch->bytes) {
      finish(queue, *batch, ErrorCode::kUnsupportedCompressionType);
      continue;
    }
    request_bytes += std::ssize(*batch->bytes);
    if (!drained.empty() && request_bytes > options_.request_bytes_max) break;
    assign_sequence(queue, *batch);
    if (batch->attempts++ == 0) batch->send_number = ++queue.sent_count;
    ++queue.in_flight;
    drained.push_back(batch);
  }
  return drained;
}

void Accumulator::complete(ProducerBatch& batch, ErrorCode error, base::MonoTime now) {
  Queue& queue = queues_[batch.partition];
  --queue.in_flight;
  if (error == ErrorCode::kDuplicateSequenceNumber) error = ErrorCode::kNone;
  const bool is_out_of_sequence = batch.has_sequence && (error == ErrorCode::kOutOfOrderSequenceNumber ||
                                                         error == ErrorCode::kUnknownProducerId);
  const bool may_retry =
      batch.attempts <= options_.retries_max && now - batch.created_at < options_.delivery_timeout;
  if (may_retry && (is_out_of_sequence || (error != ErrorCode::kNone && kafka::is_retriable(error)))) {
    // Unless an earlier batch is still to be resent, the broker has lost this producer's state.
    queue.has_sequence_gap |= is_out_of_sequence && queue.batches.front().get() == &batch;
    queue.is_recovering = true;
    if (!is_out_of_sequence) queue.retry_at = now + options_.retry_backoff;
  } else if (error == ErrorCode::kMessageTooLarge && split(queue, batch)) {
    queue.is_recovering = true;
  } else {
    finish(queue, batch, error);
  }
  recover(queue);
}

// KIP-126: replaces the batch with its two halves, whose records keep their sequence numbers.
// Returns false, and leaves the batch, if it has only one record or cannot be rebuilt.
bool Accumulator::split(Queue& queue, const ProducerBatch& batch) {
  const auto view = kafka::RecordBatchView::parse(*batch.bytes);
  if (!view || view->count() < 2) return false;
  kafka::Decompressor decompressor;
  const auto records = view->records(decompressor, static_cast<std::size_t>(options_.request_bytes_max));
  if (!records) return false;
  kafka::RecordCursor cursor(*view, *records);
  const auto take = [&](std::int32_t begin, std::int32_t end) {
    auto half = std::make_unique<ProducerBatch>(
        ProducerBatch{.partition = batch.partition,
                      .stamps = {batch.stamps.begin() + begin, batch.stamps.begin() + end},
                      .created_at = batch.created_at,
                      .has_sequence = batch.has_sequence});
    half->builder.emplace(kafka::RecordBatchOptions{
        .compression = options_.compression,
        .compression_level = options_.compression_level,
        .producer_id = view->producer_id(),
        .producer_epoch = view->producer_epoch(),
        .base_sequence = batch.has_sequence ? kafka::increment_sequence(view->base_sequence(), begin)
                                            : kafka::kNoSequence});
    for (kafka::Record record; half->builder->count() < end - begin && cursor.next(record);)
      half->builder->append(record.timestamp, record.key, record.value, record.headers());
    if (!cursor.failed()) seal(*half);
    if (half->bytes) half->reserved_bytes = std::ssize(*half->bytes);
    return half;
  };
  auto first = take(0, view->count() / 2);
  auto second = take(view->count() / 2, view->count());
  if (!first->bytes || !second->bytes) return false;
  reserved_bytes_ += first->reserved_bytes + second->reserved_bytes - batch.reserved_bytes;
  const auto at = std::ranges::find(queue.batches, &batch, &std::unique_ptr<ProducerBatch>::get);
  *at = std::move(second);
  queue.batches.insert(at, std::move(first));
  return true;
}

void Accumulator::finish(Queue& queue, const ProducerBatch& batch, ErrorCode error) {
  if (error != ErrorCode::kNone && batch.has_sequence) queue.has_sequence_gap = queue.is_recovering = true;
  queue.is_known_to_broker |= error == ErrorCode::kNone;
  reserved_bytes_ -= batch.reserved_bytes;
  on_done_(batch, error);
  queue.batches.erase(std::ranges::find(queue.batches, &batch, &std::unique_ptr<ProducerBatch>::get));
}

// KIP-360: after a gap the partition starts again at sequence 0 in a new epoch. The broker then no longer
// recognizes a batch whose acknowledgement was lost, so that batch can be written twice.
void Accumulator::recover(Queue& queue) {
  if (queue.in_flight > 0) return;
  queue.is_recovering = false;
  if (!std::exchange(queue.has_sequence_gap, false)) return;
  for (const auto& batch : queue.batches) batch->has_sequence = false;
  queue.next_sequence = 0;
  queue.is_known_to_broker = false;
  if (queue.epoch.value() < INT16_MAX - 1) {
    queue.epoch = kafka::ProducerEpoch(static_cast<std::int16_t>(queue.epoch.value() + 1));
  } else {
    queue.producer_id = kafka::kNoProducerId;
    needs_producer_id_ = true;
  }
}

void Accumulator::expire(base::MonoTime now) {
  for (Queue& queue : queues_) {
    if (queue.in_flight > 0) continue;
    while (!queue.batches.empty() && queue.batches.front()->partition >= partition_count_)
      finish(queue, *queue.batches.front(), ErrorCode::kUnknownTopicOrPartition);
    while (!queue.batches.empty() && now - queue.batches.front()->created_at >= options_.delivery_timeout)
      finish(queue, *queue.batches.front(), ErrorCode::kRequestTimedOut);
    recover(queue);
  }
}

std::vector<RecordStamp> Accumulator::pending() const {
  std::vector<RecordStamp> stamps;
  for (const Queue& queue : queues_) {
    for (const auto& batch : queue.batches)
      stamps.insert(stamps.end(), batch->stamps.begin(), batch->stamps.end());
  }
  return stamps;
}

}  // namespace penstock::producer
