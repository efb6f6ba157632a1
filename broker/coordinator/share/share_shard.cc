#include "broker/coordinator/share/share_shard.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/log.h"
#include "base/metrics.h"
#include "broker/coordinator/share/state_decision.h"

namespace penstock::coordinator {

using kafka::ErrorCode;

namespace {

constexpr base::Logger share_log("share-coordinator");

base::Counter state_records_written("penstock_share_state_records_written_total",
                                    "Records that share coordinators have appended to __share_group_state.");
base::Counter state_prunes(
    "penstock_share_state_prunes_total",
    "Times that a share coordinator moved the log start of a __share_group_state partition.");

}  // namespace

ShareShard::ShareShard(const ShareCoordinatorConfig& config, RecordWriter& writer,
                       const LeaderEpochLookup& find_leader_epoch)
    : config_(config),
      writer_(writer),
      find_leader_epoch_(find_leader_epoch),
      commits_(writer, base::milliseconds(config.write_timeout_ms())),
      table_(config.updates_per_snapshot()) {}

void ShareShard::decide(const Turn& turn, const ShareStateOperation& operation) {
  ShareStateDecision decision = decide_share_state(
      operation, {.table = table_,
                  .entries_max = config_.entries_max,
                  .leader_epoch = find_leader_epoch_(operation.key.topic_id, operation.key.partition),
                  .updates_per_snapshot = config_.updates_per_snapshot(),
                  .wall_ms = turn.now.wall_ms});
  if (decision.record) {
    const RecordList encoded = decision.record->encode();
    std::vector<ShareStateRecord> records;
    records.push_back(std::move(*decision.record));
    if (const ErrorCode error = store(std::move(records), encoded, turn.now); error != ErrorCode::kNone) {
      answers_.push_back({turn.id, refuse(operation, error)});
      return;
    }
  }
  // Reads and rejections wait too, because they may depend on records that are not committed yet.
  commits_.wait(
      [this, id = turn.id, result = std::move(decision.result)](ErrorCode error, Now) mutable {
        if (error != ErrorCode::kNone) result = {.error = error};
        answers_.push_back({id, std::move(result)});
      },
      turn.now);
}

ErrorCode ShareShard::store(std::vector<ShareStateRecord> records, const RecordList& encoded, Now now) {
  if (encoded.error) return ErrorCode::kInvalidRequest;
  const auto first = commits_.append(encoded.records, now);
  if (!first) return write_error(first.error());
  next_offset_ = *first;
  for (ShareStateRecord& record : records) {
    table_.apply(std::move(record), next_offset_);
    next_offset_ = next_offset_ + 1;
  }
  state_records_written.add(records.size());
  return ErrorCode::kNone;
}

base::Result<> ShareShard::replay(kafka::Offset at, kafka::ProducerId, base::ByteSpan key,
                                  std::optional<base::ByteSpan> value, std::int64_t) {
  if (at < next_offset_) return {};  // The loader repeats records after a failed read.
  TRY_ASSIGN(auto record, ShareStateRecord::decode(key, value));
  next_offset_ = at + 1;
  if (record) {
    table_.apply(std::move(*record), at);
  } else if (unknown_record_count_++ == 0) {
    first_unknown_offset_ = at;
  }
  return {};
}

void ShareShard::finish_loading(const Term& term, Now now) {
  commits_.begin(term.end, term.high_watermark);
  next_offset_ = term.end;
  sweep_at_ = now.mono + base::milliseconds(config_.cold_snapshot_interval_ms());
  prune_at_ = now.mono + base::milliseconds(config_.prune_interval_ms());
  if (first_unknown_offset_) {
    share_log.warn(
        "A partition of __share_group_state has a record of an unknown type at offset {}, and will not be "
        "pruned beyond it. A newer broker version may have written it.",
        *first_unknown_offset_);
  }
}

void ShareShard::on_topics_deleted(Now now) {
  is_sweep_repeated_ = sweep_from_.has_value();
  sweep_at_ = now.mono;
}

void ShareShard::on_time(Now now) {
  commits_.on_time(now);
  if (sweep_at_ <= now.mono) sweep(now);
  if (prune_at_ <= now.mono) prune(now);
}

std::optional<base::MonoTime> ShareShard::next_deadline() const {
  return std::min({sweep_at_, prune_at_, commits_.next_deadline().value_or(base::MonoTime::max())});
}

std::optional<ShareStateRecord> ShareShard::sweep_record(const ShareStateKey& key,
                                                         const ShareStateTable::Entry& entry, Now now) const {
  // State is only written for topics in the coordinator's metadata, and this broker's metadata includes its
  // own election, which follows every write that an earlier coordinator confirmed. Topic IDs are never
  // reused, so this topic was deleted.
  if (!find_leader_epoch_(key.topic_id, 0)) return ShareStateRecord{key, ShareStateRecord::Tombstone{}};
  // If no change follows the snapshot, a new one would free nothing. An idle shard therefore stops writing.
  if (entry.base_offset >= table_.last_change_offset()) return std::nullopt;
  // A timestamp in the future, from a coordinator with a wrong clock, must not block pruning.
  const std::int64_t interval_ms = config_.cold_snapshot_interval_ms();
  const std::int64_t written_ms = entry.state.write_timestamp;
  if (written_ms > now.wall_ms - interval_ms && written_ms < now.wall_ms + interval_ms) return std::nullopt;
  return ShareStateRecord{key, rewrite_share_snapshot(entry.state, now.wall_ms)};
}

void ShareShard::sweep(Now now) {
  const ShareStateTable::Entries& entries = table_.entries();
  auto next = sweep_from_ ? entries.lower_bound(*sweep_from_) : entries.begin();
  std::vector<ShareStateRecord> records;
  RecordList encoded;
  std::size_t bytes = 0;
  for (std::size_t count = 0;
       next != entries.end() && count < kSweepEntriesMax && bytes < kSweepBatchBytesMax; ++next, ++count) {
    auto record = sweep_record(next->first, next->second, now);
    if (!record) continue;
    auto one = record->encode();
    if (one) bytes += one->key.size() + (one->value ? one->value->size() : 0);
    encoded.add(std::move(one));
    records.push_back(std::move(*record));
  }
  sweep_from_ = next == entries.end() ? std::nullopt : std::optional(next->first);
  if (!records.empty()) {
    // The next sweep finds these entries again. This one continues, so that one oversized batch does not
    // block the others.
    if (const ErrorCode error = store(std::move(records), encoded, now); error != ErrorCode::kNone)
      share_log.warn("Failed to write snapshots and tombstones to __share_group_state; will retry: {}",
                     kafka::error_name(error));
  }
  const bool continues = sweep_from_ || std::exchange(is_sweep_repeated_, false);
  sweep_at_ = now.mono + base::milliseconds(continues ? 0 : config_.cold_snapshot_interval_ms());
}

void ShareShard::prune(Now now) {
  const base::Duration interval = base::milliseconds(config_.prune_interval_ms());
  prune_at_ = now.mono + interval;
  if (!prune_plan_) {
    const kafka::Offset before = std::min(table_.first_needed_offset().value_or(next_offset_),
                                          first_unknown_offset_.value_or(next_offset_));
    if (before <= pruned_before_) return;
    prune_plan_ = PrunePlan{.before = before, .log_end = next_offset_};
    prune_at_ = now.mono + std::min(interval, kPruneDelay);
    return;
  }
  // The table includes uncommitted records. If a failover lost them, the records that they replace would be
  // needed again.
  if (commits_.high_watermark() < prune_plan_->log_end) return;
  const kafka::Offset before = std::exchange(prune_plan_, std::nullopt)->before;
  if (const auto deleted = writer_.delete_before(before); !deleted) {
    share_log.warn("Failed to prune __share_group_state; will retry: {}", deleted.error().what());
    return;
  }
  pruned_before_ = before;
  state_prunes.add();
}

}  // namespace penstock::coordinator
