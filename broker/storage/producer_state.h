// What the log knows of its producers: epochs, the last five batches of each, open transactions.
//
// validate() looks and changes nothing; apply() is called for every batch that is in the log, also when state
// is rebuilt from it, and is the only thing that changes state.
//
// Bound:    see producer_budget.h. It applies alike to appends, replays and snapshots that are loaded.
// Source:   KIP-98, KIP-360, KIP-890; ProducerStateManager and ProducerAppendInfo of Kafka 4.4.
// On disk:  docs/internals/formats/producer-snapshot.md.
// Threads:  a value of the log's reactor.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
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
  // This is the broker's time of the last write. For a batch that was replayed, it is the batch's timestamp.
  std::int64_t active_ms = kafka::kNoTimestamp;
  Offset transaction_first_offset{-1};  // -1: none is open.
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
  void add(const ProducerBatch& batch);
  void set_epoch(kafka::ProducerEpoch value);
};

struct ProducerVerdict {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message;
  std::optional<ProducerBatch> duplicate;  // Set when exactly this batch is in the log already.
  bool is_new_producer = false;
};

class ProducerState {
 public:
  // Without a budget, only expire() removes producers.
  explicit ProducerState(std::int64_t expiration_ms, std::shared_ptr<ProducerBudget> budget = nullptr,
                         std::int64_t now_ms = 0);
  // Returns a state that knows a producer only while its transaction is open. That is enough to find aborted
  // transactions in any amount of history.
  static ProducerState of_open_transactions();
  // Returns a state with the same limits and time, but no producers.
  ProducerState empty_copy() const;
  // Returns an empty copy to rebuild in place of this state, and releases this state's part of the budget.
  // The copy knows when each producer last wrote, so old record timestamps do not make a live one look idle.
  ProducerState begin_rebuild();
  // Call this on the copy once it is rebuilt.
  void finish_rebuild();

  // Whether a leader may append this batch. REQUIRES: the batch has a producer id.
  ProducerVerdict validate(const kafka::RecordBatchView& batch, const LeaderAppend& how) const;
  // The batch is in the log. Returns the aborted transaction that it ended, if it is such a marker. `now_ms`:
  // it has come just now. With `is_new`, its producer has also just sent it.
  std::optional<AbortedEntry> apply(const kafka::RecordBatchView& batch,
                                    std::optional<std::int64_t> now_ms = std::nullopt, bool is_new = false);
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
  // Sets the time against which producers count as idle.
  void set_time(std::int64_t now_ms) { now_ms_ = now_ms; }
  // Evicts idle producers if the budget is exceeded. A state that grows does so by itself.
  void fit_budget();
  std::int64_t pace_new_producer_ms(std::int64_t now_ms) { return charge_.pace_new_producer_ms(now_ms); }
  // Returns whether a producer in the loaded snapshot had ended a transaction.
  bool has_loaded_markers() const { return has_loaded_markers_; }
  std::size_t size() const { return producers_.size(); }
  const ProducerEntry* find(kafka::ProducerId producer_id) const;
  LastOfProducers last_of_each() const;
  std::vector<ActiveProducer> all() const;
  void clear();

  base::Bytes encode_snapshot() const;
  // Replaces all state by the snapshot's. ERRORS: kCorrupt, kUnsupported; state is then empty.
  base::Result<> load_snapshot(base::ByteSpan file, Offset end_offset);

 private:
  struct Transaction {
    kafka::ProducerId producer_id;
    Offset last_offset{-1};  // Of the marker; -1 while it is open.
    std::int64_t begun_ms = kafka::kNoTimestamp;
  };

  // Adding a producer may evict others.
  ProducerEntry& find_or_add(kafka::ProducerId producer_id);
  std::int64_t last_active_ms(kafka::ProducerId producer_id, const ProducerEntry& entry) const;
  void evict();
  void note_removals();
  std::optional<AbortedEntry> apply_marker(const kafka::RecordBatchView& batch, std::int64_t active_ms);
  void apply_data(const kafka::RecordBatchView& batch, std::int64_t arrived_ms, std::int64_t active_ms);
  ProducerVerdict validate_marker(const kafka::RecordBatchView& batch, const ProducerEntry* entry,
                                  const LeaderAppend& how) const;
  ProducerVerdict validate_beginning(const kafka::RecordBatchView& batch, const LeaderAppend& how) const;

  std::int64_t expiration_ms_;
  std::int64_t now_ms_;
  ProducerBudget::Charge charge_;
  std::size_t size_after_removals_ = 0;
  bool has_only_open_transactions_ = false;
  bool has_loaded_markers_ = false;
  Offset end_offset_{0};
  std::unordered_map<kafka::ProducerId, ProducerEntry> producers_;
  std::map<Offset, Transaction> open_;          // By first offset.
  std::map<Offset, Transaction> unreplicated_;  // Ended, marker not yet below the high watermark.
  TransactionGuards guards_;
  // During a rebuild, this holds `active_ms` of the producers in the state that is being replaced.
  std::unordered_map<kafka::ProducerId, std::int64_t> previous_active_ms_;
};

}  // namespace penstock::storage
