#include "broker/coordinator/group/consumer/consumer_replay.h"

#include <memory>
#include <utility>

#include "broker/coordinator/group/common/record_codec.h"

namespace penstock::coordinator {

base::Result<Change> ConsumerReplay::parse(std::int16_t type, base::ByteReader& key,
                                           std::optional<base::ByteSpan> value) {
  using namespace kafka;
  switch (type) {
    case ConsumerGroupMetadataKey::kRecordKey:
      return parse_change<ConsumerGroupMetadataKey, ConsumerGroupMetadataValue>(*this, key, value);
    case ConsumerGroupPartitionMetadataKey::kRecordKey:
      return parse_change<ConsumerGroupPartitionMetadataKey, ConsumerGroupPartitionMetadataValue>(*this, key,
                                                                                                  value);
    case ConsumerGroupMemberMetadataKey::kRecordKey:
      return parse_change<ConsumerGroupMemberMetadataKey, ConsumerMetadata>(*this, key, value);
    case ConsumerGroupTargetAssignmentMetadataKey::kRecordKey:
      return parse_change<ConsumerGroupTargetAssignmentMetadataKey,
                          ConsumerGroupTargetAssignmentMetadataValue>(*this, key, value);
    case ConsumerGroupTargetAssignmentMemberKey::kRecordKey:
      return parse_change<ConsumerGroupTargetAssignmentMemberKey, ConsumerGroupTargetAssignmentMemberValue>(
          *this, key, value);
    case ConsumerGroupCurrentMemberAssignmentKey::kRecordKey:
      return parse_change<ConsumerGroupCurrentMemberAssignmentKey, ConsumerGroupCurrentMemberAssignmentValue>(
          *this, key, value);
    case ConsumerGroupRegularExpressionKey::kRecordKey:
      return parse_change<ConsumerGroupRegularExpressionKey, ResolvedRegex>(*this, key, value);
    default:
      return Change();
  }
}

ConsumerGroup* ConsumerReplay::find(const std::string& group_id, bool creates_group) {
  auto* group = groups_.find_as<ConsumerGroup>(group_id);
  if (group != nullptr || !creates_group) return group;
  return &groups_.put(std::make_unique<ConsumerGroup>(group_id, groups_.member_bytes()));
}

void ConsumerReplay::replay(const kafka::ConsumerGroupMetadataKey& key,
                            std::optional<kafka::ConsumerGroupMetadataValue> value,
                            const ReplayPosition& position) {
  ConsumerGroup* group = find(key.group_id, value.has_value());
  if (group == nullptr) return;
  if (!value) return groups_.erase(key.group_id);
  ConsumerGroup::Epochs epochs = group->epochs();
  epochs.group = value->epoch;
  epochs.metadata_hash = value->metadata_hash;
  epochs.changed_at_ms = position.wall_ms;
  group->set_epochs(epochs);
}

void ConsumerReplay::replay(const kafka::ConsumerGroupPartitionMetadataKey& key,
                            std::optional<kafka::ConsumerGroupPartitionMetadataValue> value) {
  if (ConsumerGroup* group = find(key.group_id, value.has_value()))
    group->set_has_partition_metadata_record(value.has_value());
}

void ConsumerReplay::replay(const kafka::ConsumerGroupMemberMetadataKey& key,
                            std::optional<ConsumerMetadata> value) {
  ConsumerGroup* group = find(key.group_id, value.has_value());
  if (group == nullptr) return;
  if (value) return group->set_metadata(key.member_id, std::move(*value));
  group->remove_member(key.member_id);
  timers_.cancel_all(key.member_id, key.group_id);
}

void ConsumerReplay::replay(const kafka::ConsumerGroupTargetAssignmentMetadataKey& key,
                            std::optional<kafka::ConsumerGroupTargetAssignmentMetadataValue> value) {
  ConsumerGroup* group = find(key.group_id, value.has_value());
  if (group == nullptr) return;
  ConsumerGroup::Epochs epochs = group->epochs();
  epochs.assignment = value ? value->assignment_epoch : -1;
  epochs.assigned_at_ms = value ? value->assignment_timestamp : 0;
  group->set_epochs(epochs);
}

void ConsumerReplay::replay(const kafka::ConsumerGroupTargetAssignmentMemberKey& key,
                            std::optional<kafka::ConsumerGroupTargetAssignmentMemberValue> value) {
  ConsumerGroup* group = find(key.group_id, value.has_value());
  if (value) return group->set_target(key.member_id, read_target(*value));
  if (group != nullptr && group->find_member(key.member_id)) group->set_target(key.member_id, std::nullopt);
}

void ConsumerReplay::replay(const kafka::ConsumerGroupCurrentMemberAssignmentKey& key,
                            std::optional<kafka::ConsumerGroupCurrentMemberAssignmentValue> value) {
  ConsumerGroup* group = find(key.group_id, value.has_value());
  if (value) return group->set_current(key.member_id, read_current(*value));
  if (group != nullptr && group->find_member(key.member_id)) group->set_current(key.member_id, {});
}

void ConsumerReplay::replay(const kafka::ConsumerGroupRegularExpressionKey& key,
                            std::optional<ResolvedRegex> value) {
  if (ConsumerGroup* group = find(key.group_id, value.has_value()))
    group->set_resolved(key.regular_expression, std::move(value));
}

}  // namespace penstock::coordinator
