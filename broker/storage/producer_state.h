// What the log knows of its producers: epochs, the last five batches of each, open transactions.
//
// validate() looks and changes nothing; apply() is called for every batch that is in the log, also when state
// is rebuilt from it, and is the only thing that changes state.
//
// A producer expires by the broker's clock, because record timestamps are the user's data.
//
// Bound:    the owner moves the excess() to disk: see producer_eviction.h and producer_rebuild.h.
// Source:   KIP-98, KIP-360, KIP-890; ProducerStateManager and ProducerAppendInfo of Kafka 4.4.
// On disk:  docs/internals/formats/producer-snapshot.md.
// Threads:  a value of the log's reactor.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "broker/storage/log_types.h"
#include "broker/storage/producer_budget.h"
#include "broker/storage/transaction_guards.h"
#include "broker/storage/transaction_index.h"
#include "kafka/record_batch.h"

namespace penstock::storage {

struct ProducerBatch {
  std::int32_t last_sequence = kafka::kNoSequence;
  std::int32_t offset_delta = 0;
  Offset last_offset{-1};
  std::int64_t timestamp = kafka::kNoTimestamp;

  std::int32_t first_sequence() const { return kafka::decrement_sequence(last_sequence, offset_delta); }
  Offset first_offset() const { return last_offset - offset_delta; }
};

struct ProducerEntry {
  static constexpr std::size_t kBatchesMax = 5;

  kafka::ProducerEpoch epoch = kafka::kNoProducerEpoch;
  std::int32_t coordinator_epoch = -1;
  std::int64_t last_timestamp = kafka::kNoTimestamp;
  // The producer's last write reached the partition at this time of the broker's clock, or earlier.
  std::int64_t active_ms = kafka::kNoTimestamp;
  Offset last_offset{-1};               // This is the last batch's or marker's.
  Offset transaction_first_offset{-1};  // -1: none is open.
  bool is_restored = false;             // The entry includes whatever was evicted of this producer.
  std::uint8_t batch_count = 0;
  std::array<ProducerBatch, kBatchesMax> batches;           // Oldest first.
  kafka::LeaderEpoch leader_epoch = kafka::kNoLeaderEpoch;  // This is the last batch's.
  // These were the last batches before the leader changed. A Java producer can send any number of newer ones
  // to the new leader before it retries those that were in flight.
  std::vector<ProducerBatch> inherited{};

  bool has_batches() const { return batch_count > 0; }
  const ProducerBatch& last_batch() const { return batches[batch_count - 1U]; }
  std::int32_t last_sequence() const {
    return has_batches() ? last_batch().last_sequence : kafka::kNoSequence;
  }
  LastOfProducer last() const {
    return {.last_data_offset = has_batches() ? std::optional(last_batch().last_offset) : std::nullopt,
            .epoch = epoch};
  }
  std::span<const ProducerBatch> recent() const { return {batches.data(), batch_count}; }
  void add(const ProducerBatch& batch);
  void set_epoch(kafka::ProducerEpoch value);
  // Combines two entries of one producer, either of which can be the newer one. The open transaction stays.
  void merge(const ProducerEntry& other);
};

struct StoredProducer {
  kafka::ProducerId id = kafka::kNoProducerId;
  ProducerEntry entry;
};

struct ProducerVerdict {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message;
  std::optional<ProducerBatch> duplicate;  // Set when exactly this batch is in the log already.
};

class ProducerState {
 public:
  // Without a budget, there is never an excess.
  explicit ProducerState(std::int64_t expiration_ms, std::shared_ptr<ProducerBudget> budget = nullptr,
                         std::int64_t now_ms = 0);
  // Returns a state that knows a producer only while its transaction is open. That is enough to find aborted
  // transactions in any amount of history.
  static ProducerState of_open_transactions();
  // Returns a state with the same limits and time, but no producers.
  ProducerState empty_copy() const;
  // Returns an empty copy to rebuild in place of this state, and releases this state's part of the budget.
  ProducerState begin_rebuild();

  // Whether a leader may append this batch. REQUIRES: the batch has a producer id.
  ProducerVerdict validate(const kafka::RecordBatchView& batch, const LeaderAppend& how) const;
  // Call one of these for every batch in the log, in order. They return the aborted transaction that the
  // batch has ended, if any. apply() takes a batch that has just arrived, and replay() one that was written
  // at `written_ms` or earlier.
  std::optional<AbortedEntry> apply(const kafka::RecordBatchView& batch,
                                    std::optional<std::int64_t> now_ms = std::nullopt);
  std::optional<AbortedEntry> replay(const kafka::RecordBatchView& batch, std::int64_t written_ms);
  // A batch from below the snapshot that was loaded, oldest first. A snapshot has only the last batch of each
  // producer, but one that was stopped before it answered is sent any of the last five again.
  void recall(const kafka::RecordBatchView& batch);

  // State covers everything below it.
  Offset end_offset() const { return end_offset_; }
  void set_end_offset(Offset offset) { end_offset_ = offset; }

  // The first offset that read_committed may not see yet.
  std::optional<Offset> first_unstable_offset() const;
  // Transactions whose marker lies below are stable.
  void on_high_watermark(Offset high_watermark);
  void on_log_start(Offset log_start);
  bool has_open_transaction(kafka::ProducerId producer_id) const;
  // See Log.
  std::optional<OpenTransaction> oldest_transaction() const;
  VerificationStart begin_verification(kafka::ProducerId producer_id, kafka::ProducerEpoch epoch,
                                       std::int32_t sequence, std::int64_t now_ms);
  void forget_verification(kafka::ProducerId producer_id) { guards_.remove(producer_id); }
  // Who asks its coordinator now goes on when the state is built anew.
  void take_guards(ProducerState& of) { guards_ = std::move(of.guards_); }

  void expire(std::int64_t now_ms);
  // Returns the time of the latest call that had one. No batch of the log has arrived later.
  std::int64_t now_ms() const { return now_ms_; }

  // Returns how many producers should be evicted next.
  std::size_t excess() const;
  // Returns whether the state must not grow until producers have been evicted.
  bool is_full() const { return excess() > 0 && charge_.budget()->is_exhausted(); }
  // Returns up to `count` of the producers that have written least recently, sorted by ID. It omits those
  // with an open transaction, and those for which `is_pinned` returns true.
  std::vector<StoredProducer> oldest(std::size_t count,
                                     const std::function<bool(kafka::ProducerId)>& is_pinned = {}) const;
  // Returns all producers, sorted by ID.
  std::vector<StoredProducer> sorted() const;
  // Removes those of `stored` that have not written since oldest() returned them.
  void evict(std::span<const StoredProducer> stored);
  // Takes back an evicted producer, unless it has expired.
  void restore(const StoredProducer& stored, std::int64_t now_ms);
  void mark_restored(kafka::ProducerId producer_id);

  // Returns whether a producer in the loaded snapshot had ended a transaction.
  bool has_loaded_markers() const { return has_loaded_markers_; }
  std::size_t size() const { return producers_.size(); }
  const ProducerEntry* find(kafka::ProducerId producer_id) const;
  LastOfProducers last_of_each() const;
  std::vector<ActiveProducer> all() const;
  void clear();

  base::Bytes encode_snapshot() const;
  // Replaces all state by the snapshot's. `on_added` is called after each producer, and may remove any.
  // ERRORS: kCorrupt, kUnsupported; state is then empty.
  base::Result<> load_snapshot(base::ByteSpan file, Offset end_offset,
                               const std::function<void()>& on_added = {});

 private:
  struct Transaction {
    kafka::ProducerId producer_id;
    Offset last_offset{-1};  // Of the marker; -1 while it is open.
    std::int64_t begun_ms = kafka::kNoTimestamp;
  };

  ProducerEntry& find_or_add(kafka::ProducerId producer_id);
  // Returns the time from which the producer's expiration counts.
  std::int64_t idle_since_ms(const ProducerEntry& entry) const;
  std::vector<StoredProducer> copy_sorted(std::vector<kafka::ProducerId> ids) const;
  std::optional<AbortedEntry> apply_batch(const kafka::RecordBatchView& batch, std::int64_t arrived_ms,
                                          std::int64_t active_ms);
  void note_removals();
  std::optional<AbortedEntry> apply_marker(const kafka::RecordBatchView& batch, std::int64_t active_ms);
  void apply_data(const kafka::RecordBatchView& batch, std::int64_t arrived_ms, std::int64_t active_ms);
  ProducerVerdict validate_marker(const kafka::RecordBatchView& batch, const ProducerEntry* entry,
                                  const LeaderAppend& how) const;
  ProducerVerdict validate_beginning(const kafka::RecordBatchView& batch, const LeaderAppend& how) const;

  std::int64_t expiration_ms_;
  std::int64_t now_ms_;
  ProducerBudget::Charge charge_;
  bool has_only_open_transactions_ = false;
  bool has_loaded_markers_ = false;
  Offset end_offset_{0};
  Offset last_gap_{-1};  // The last batch that followed a gap in the offsets begins here.
  std::unordered_map<kafka::ProducerId, ProducerEntry> producers_;
  std::map<Offset, Transaction> open_;          // By first offset.
  std::map<Offset, Transaction> unreplicated_;  // Ended, marker not yet below the high watermark.
  TransactionGuards guards_;
};

}  // namespace penstock::storage
