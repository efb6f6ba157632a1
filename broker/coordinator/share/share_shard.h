// The deterministic core of the share coordinator for one __share_group_state partition. It writes the
// records that state_decision.h decides, responds when they are committed, and keeps the log short:
//
// - A sweep deletes the state of deleted topics and rewrites old snapshots that keep the log from being
// pruned.
// - Pruning moves the log start to the first record that is still needed, once the records that replace the
// earlier ones are committed.
//
// Lifetime and threads: as Shard.
// Bounds: see state_decision.h. A sweep handles at most kSweepEntriesMax entries in one turn.
// Errors: in the results. A write that fails or times out returns a retriable coordinator error.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "broker/coordinator/runtime/commit_queue.h"
#include "broker/coordinator/runtime/shard.h"
#include "broker/coordinator/share/config.h"
#include "broker/coordinator/share/state_operation.h"
#include "broker/coordinator/share/state_table.h"

namespace penstock::coordinator {

// Returns the leader epoch of a partition in the broker's current metadata, or nullopt if the partition does
// not exist.
using LeaderEpochLookup =
    std::function<std::optional<std::int32_t>(const base::Uuid& topic_id, std::int32_t partition)>;

class ShareShard final : public Shard {
 public:
  using Response = std::variant<ShareStateResult>;

  static constexpr std::size_t kSweepEntriesMax = 1'000;
  static constexpr std::size_t kSweepBatchBytesMax = 128 << 10;
  // A standby reloads the whole log if the log start passes it, so it gets this long to replay the newer
  // snapshots.
  static constexpr base::Duration kPruneDelay = base::seconds(10);

  // All arguments outlive the shard.
  ShareShard(const ShareCoordinatorConfig& config, RecordWriter& writer,
             const LeaderEpochLookup& find_leader_epoch);

  void decide(const Turn& turn, const ShareStateOperation& operation);
  std::vector<Answer<Response>> take_answers() { return std::exchange(answers_, {}); }
  static std::string key_of(const ShareStateOperation& operation) { return operation.key.to_string(); }
  static ShareStateResult refuse(const ShareStateOperation&, kafka::ErrorCode error) {
    return {.error = error};
  }
  void on_topics_deleted(Now now);
  const ShareStateTable& table() const { return table_; }

  base::Result<> replay(kafka::Offset at, kafka::ProducerId transaction, base::ByteSpan key,
                        std::optional<base::ByteSpan> value, std::int64_t wall_ms) override;
  bool needs_every_record() const override { return true; }
  void end_transaction(kafka::ProducerId, bool, kafka::Offset, std::int64_t) override {}
  void finish_loading(const Term& term, Now now) override;
  void on_committed(kafka::Offset high_watermark, Now now) override {
    commits_.on_committed(high_watermark, now);
  }
  void on_time(Now now) override;
  void resign(Now now) override { commits_.resign(now); }
  std::optional<base::MonoTime> next_deadline() const override;
  std::optional<kafka::Offset> awaited_offset() const override { return commits_.awaited_offset(); }
  std::size_t entry_count() const override { return table_.entries().size(); }
  std::uint64_t foreign_record_count() const override { return unknown_record_count_; }

 private:
  // The records below `before` are redundant once all records below `log_end` are committed.
  struct PrunePlan {
    kafka::Offset before;
    kafka::Offset log_end;
  };

  // Appends the records as one batch and applies them. `encoded` is their encoding.
  kafka::ErrorCode store(std::vector<ShareStateRecord> records, const RecordList& encoded, Now now);
  std::optional<ShareStateRecord> sweep_record(const ShareStateKey& key, const ShareStateTable::Entry& entry,
                                               Now now) const;
  void sweep(Now now);
  void prune(Now now);

  const ShareCoordinatorConfig& config_;
  RecordWriter& writer_;
  const LeaderEpochLookup& find_leader_epoch_;
  CommitQueue commits_;
  ShareStateTable table_;
  kafka::Offset next_offset_{0};  // All records below it have been applied.
  std::vector<Answer<Response>> answers_;

  base::MonoTime sweep_at_{};
  std::optional<ShareStateKey> sweep_from_;  // It is set while a sweep is in progress.
  bool is_sweep_repeated_ = false;           // A topic was deleted during the sweep.

  base::MonoTime prune_at_{};
  std::optional<PrunePlan> prune_plan_;
  kafka::Offset pruned_before_{0};
  // This broker cannot tell what replaces a record of an unknown type, so it never prunes one.
  std::optional<kafka::Offset> first_unknown_offset_;
  std::uint64_t unknown_record_count_ = 0;
};

}  // namespace penstock::coordinator
