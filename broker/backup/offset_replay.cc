#include "broker/backup/offset_replay.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/backup/commit_history.h"
#include "broker/backup/markers.h"
#include "kafka/decompression_memory.h"

namespace penstock::backup {

namespace {

constexpr std::size_t kOffsetBatchBytesMax = 128 << 20;

bool is_commit_for(const TopicEntry* topic, const kafka::OffsetCommitValue& value) {
  return topic != nullptr && (value.topic_id.is_zero() || value.topic_id.to_string() == topic->id);
}

}  // namespace

base::Result<> OffsetReplay::replay(const kafka::RecordBatchView& batch) {
  has_lost_commits_ |= batch.next_offset().value() - next_offset_ != batch.count();
  next_offset_ = batch.next_offset().value();
  if (batch.count() == 0) return {};
  if (batch.is_control()) {
    end_transaction(batch);
    return {};
  }
  const kafka::DecompressionScope scope(decompressor_);
  TRY_ASSIGN(const base::ByteSpan records, batch.records(decompressor_, kOffsetBatchBytesMax));
  kafka::RecordCursor cursor(batch, records);
  for (kafka::Record record; cursor.next(record);) TRY(replay_record(batch, record));
  if (cursor.failed()) return base::fail(base::Errc::kCorrupt, cursor.failure());
  return {};
}

base::Result<> OffsetReplay::replay_record(const kafka::RecordBatchView& batch, const kafka::Record& record) {
  TRY_ASSIGN(auto parsed, coordinator::parse_record(record.key.value_or(base::ByteSpan()), record.value));
  auto* offset = std::get_if<coordinator::OffsetRecord>(&parsed);
  if (offset == nullptr) return {};
  if (!offset->value) {
    committed_.erase(offset->key);
    has_lost_commits_ |= history_.erase(offset->key) > 0;
    for (auto& [producer, commits] : open_) commits.erase(offset->key);
    return {};
  }
  Commit commit{record.offset, batch.producer_epoch().value(), std::move(*offset->value)};
  if (batch.is_transactional()) {
    open_[batch.producer_id()].insert_or_assign(std::move(offset->key), std::move(commit));
  } else {
    apply(offset->key, commit, {.time_ms = commit.value.commit_timestamp});
  }
  return {};
}

void OffsetReplay::end_transaction(const kafka::RecordBatchView& batch) {
  const auto ended = open_.extract(batch.producer_id());
  auto end = read_marker(batch);
  if (!ended || !end || !end->is_commit) return;
  for (const auto& [key, commit] : ended.mapped()) {
    // As in Kafka, the later record wins, so that the result does not depend on compaction.
    const auto before = committed_.find(key);
    end->marker.has_own_epoch = end->marker.producer_epoch > commit.producer_epoch;
    if (before == committed_.end() || before->second.position < commit.position)
      apply(key, commit, end->marker);
  }
}

void OffsetReplay::apply(const coordinator::OffsetKey& key, const Commit& commit,
                         const CommitMarker& marker) {
  const auto before = committed_.find(key);
  // The earlier commits are for a deleted topic of the same name.
  const bool is_recreated = before != committed_.end() && !before->second.value.topic_id.is_zero() &&
                            !commit.value.topic_id.is_zero() &&
                            before->second.value.topic_id != commit.value.topic_id;
  committed_.insert_or_assign(key, commit);
  const auto [place, is_new] = history_.try_emplace(key);
  if (is_new || is_recreated)
    place->second = {key.group_id, key.topic, key.partition, has_lost_commits_ || is_recreated};
  std::vector<OffsetCommit>& commits = place->second.commits;
  // An idle consumer commits the same offset again and again.
  if (!commits.empty() && marker.producer_id < 0 && commits.back().marker.producer_id < 0 &&
      commits.back().offset == commit.value.offset && commits.back().metadata == commit.value.metadata)
    return;
  commits.push_back({commit.value.offset, commit.value.metadata, marker});
  history_bytes_ += memory_of(commits.back());
  if (history_bytes_ <= thinning_bytes_) return;
  std::vector<CommitSeries*> all;
  all.reserve(history_.size());
  for (auto& [partition, series] : history_) all.push_back(&series);
  history_bytes_ = thin_commits(all, kHistoryBytesMax * 3 / 4);
  thinning_bytes_ = std::max(kHistoryBytesMax, history_bytes_ * 4 / 3);
}

std::vector<CommitSeries> OffsetReplay::take_history(const std::vector<TopicEntry>& topics) {
  std::vector<CommitSeries> all;
  for (auto& [key, series] : history_) {
    if (is_commit_for(find_topic(topics, key.topic), committed_.at(key).value))
      all.push_back(std::move(series));
  }
  history_.clear();
  return all;
}

std::vector<GroupEntry> OffsetReplay::groups(const std::vector<TopicEntry>& topics) const {
  std::vector<GroupEntry> groups;
  for (const auto& [key, commit] : committed_) {
    if (!is_commit_for(find_topic(topics, key.topic), commit.value)) continue;
    if (groups.empty() || groups.back().id != key.group_id) groups.push_back({.id = key.group_id});
    groups.back().offsets.push_back({key.topic, key.partition, commit.value.offset, commit.value.metadata});
  }
  return groups;
}

const TopicEntry* find_topic(const std::vector<TopicEntry>& topics, std::string_view name) {
  const auto found = std::ranges::lower_bound(topics, name, {}, &TopicEntry::name);
  return found != topics.end() && found->name == name ? &*found : nullptr;
}

void fit_offsets(std::vector<GroupEntry>& groups, const std::vector<TopicEntry>& topics) {
  for (GroupEntry& group : groups) {
    std::vector<OffsetEntry> kept;
    for (OffsetEntry& entry : group.offsets) {
      const TopicEntry* topic = find_topic(topics, entry.topic);
      if (topic == nullptr || entry.partition < 0 || entry.partition >= std::ssize(topic->partitions))
        continue;
      const PartitionEntry& partition = topic->partitions[static_cast<std::size_t>(entry.partition)];
      entry.offset = std::min(entry.offset, partition.end_offset);
      kept.push_back(std::move(entry));
    }
    group.offsets = std::move(kept);
  }
  std::erase_if(groups, [](const GroupEntry& group) { return group.offsets.empty(); });
}

}  // namespace penstock::backup
