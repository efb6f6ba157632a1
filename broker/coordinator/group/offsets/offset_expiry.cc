#include "broker/coordinator/group/offsets/offset_expiry.h"

#include <algorithm>
#include <utility>

#include "base/saturating.h"
#include "kafka/mirror_configs.h"
#include "kafka/restore_configs.h"

namespace penstock::coordinator {

namespace {

constexpr std::int64_t kMinuteMs = 60'000;

bool is_expired(const Group& group, const kafka::OffsetCommitValue& value, std::int64_t wall_ms,
                std::int64_t retention_ms) {
  if (value.expire_timestamp >= 0) return wall_ms >= value.expire_timestamp;
  const std::int64_t idle_since = group.retention_start_ms(value.commit_timestamp);
  return wall_ms - idle_since >= retention_ms;
}

bool is_mirrored(const metadata::MetadataImage& image, std::string_view topic) {
  const metadata::Configs& configs = image.configs({metadata::ResourceType::kTopic, std::string(topic)});
  const auto owner = configs.find(kafka::kReadOnlyConfig);
  return owner != configs.end() && kafka::is_mirror_owner(owner->second);
}

}  // namespace

// The delay is at least 1 ms, so that other work runs between two steps.
void OffsetExpiry::schedule(Task task, std::int64_t delay_ms, Now now) {
  deadlines_.set(task, now.mono + base::saturating_ms(std::max<std::int64_t>(delay_ms, 1)));
}

void OffsetExpiry::on_loaded(Now now) {
  schedule(Task::kExpire, context_.config.offsets_retention_check_interval_ms(), now);
}

void OffsetExpiry::on_time(Now now) {
  while (const auto due = deadlines_.pop_due(now.mono)) {
    if (*due == Task::kDropDeletedTopics) {
      drop_deleted_topics(now);
    } else {
      const bool is_done = expire_offsets(now);
      schedule(Task::kExpire, is_done ? context_.config.offsets_retention_check_interval_ms() : 0, now);
    }
  }
}

// Returns how many offsets the group keeps.
std::size_t OffsetExpiry::collect_expired(const Group& group, Now now, RecordList& records) const {
  const auto offsets = offsets_.of_group(group.group_id(), OffsetStore::View::kLatest);
  if (offsets.empty() || !group.can_expire_offsets()) return offsets.size();
  std::size_t kept = 0;
  const std::int64_t retention_ms = context_.config.offsets_retention_minutes() * kMinuteMs;
  for (const auto& [key, value] : offsets) {
    if (group.is_subscribed_to(key.topic) || open_offsets_.contains(key) ||
        !is_expired(group, *value, now.wall_ms, retention_ms / 2)) {
      ++kept;
    } else if (group.protocol_type_name().empty() && is_mirrored(context_.topics.view().image(), key.topic)) {
      // A mirror cannot renew its offsets while its source is lost. Renewing them early leaves the consumers
      // half of the retention after a promotion. A group that has had members here is not a copy.
      ++kept;
      if (now.wall_ms - value->commit_timestamp < retention_ms / 2) continue;
      kafka::OffsetCommitValue renewed = *value;
      renewed.commit_timestamp = now.wall_ms;
      records.add(offset_record(key, renewed));
    } else if (is_expired(group, *value, now.wall_ms, retention_ms)) {
      records.add(offset_tombstone(key));
    } else {
      ++kept;
    }
  }
  return kept;
}

bool OffsetExpiry::expire_offsets(Now now) {
  RecordList records;
  std::size_t steps = 0;
  auto at = context_.groups.all().lower_bound(next_to_expire_);
  for (; at != context_.groups.all().end() && steps < kStepsMax; ++at) {
    const auto& [group_id, group] = *at;
    const std::size_t expired_before = records.records.size();
    const std::size_t kept = collect_expired(*group, now, records);
    steps += 1 + kept + records.records.size() - expired_before;
    if (kept == 0 && group->can_expire() && !open_offsets_.has_group(group_id))
      group->add_tombstones(records);
  }
  const bool is_done = at == context_.groups.all().end();
  next_to_expire_ = is_done ? std::string() : at->first;
  context_.log.append_tombstones(std::move(records), now);
  return is_done;
}

void OffsetExpiry::on_topics_deleted(const std::vector<DeletedTopic>& topics, Now now) {
  deleted_since_.insert(topics.begin(), topics.end());
  if (deleted_topics_.empty()) drop_deleted_topics(now);
}

void OffsetExpiry::drop_deleted_topics(Now now) {
  RecordList records;
  if (deleted_topics_.empty()) {
    deleted_topics_ = std::exchange(deleted_since_, {});
    // Or they would count for a new topic of the name once their transaction is committed.
    for (const OffsetKey& key : open_offsets_.on_topics(deleted_topics_)) records.add(offset_tombstone(key));
  }
  if (deleted_topics_.empty()) return;
  for (const OffsetKey& key : offsets_.on_topics(deleted_topics_, next_on_deleted_, kStepsMax))
    records.add(offset_tombstone(key));
  context_.log.append_tombstones(std::move(records), now);
  if (next_on_deleted_ == OffsetStore::Place{}) deleted_topics_.clear();
  if (!deleted_topics_.empty() || !deleted_since_.empty()) schedule(Task::kDropDeletedTopics, 0, now);
}

}  // namespace penstock::coordinator
