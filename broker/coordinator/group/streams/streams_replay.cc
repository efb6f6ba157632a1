#include "broker/coordinator/group/streams/streams_replay.h"

#include <memory>
#include <utility>

#include "broker/coordinator/group/common/record_codec.h"
#include "broker/coordinator/group/streams/records.h"

namespace penstock::coordinator {

base::Result<Change> StreamsReplay::parse(std::int16_t type, base::ByteReader& key,
                                          std::optional<base::ByteSpan> value) {
  switch (type) {
    case kafka::StreamsGroupMetadataKey::kRecordKey:
      return parse_change<kafka::StreamsGroupMetadataKey, StreamsGroup::Metadata>(*this, key, value);
    case kafka::StreamsGroupTopologyKey::kRecordKey:
      return parse_change<kafka::StreamsGroupTopologyKey, StreamsTopology::Record>(*this, key, value);
    case kafka::StreamsGroupMemberMetadataKey::kRecordKey:
      return parse_change<kafka::StreamsGroupMemberMetadataKey, StreamsMemberMetadata>(*this, key, value);
    case kafka::StreamsGroupTargetAssignmentMetadataKey::kRecordKey:
      return parse_change<kafka::StreamsGroupTargetAssignmentMetadataKey, StreamsGroup::TargetMetadata>(
          *this, key, value);
    case kafka::StreamsGroupTargetAssignmentMemberKey::kRecordKey:
      return parse_change<kafka::StreamsGroupTargetAssignmentMemberKey,
                          kafka::StreamsGroupTargetAssignmentMemberValue>(*this, key, value);
    case kafka::StreamsGroupCurrentMemberAssignmentKey::kRecordKey:
      return parse_change<kafka::StreamsGroupCurrentMemberAssignmentKey,
                          kafka::StreamsGroupCurrentMemberAssignmentValue>(*this, key, value);
    default:
      return Change();
  }
}

StreamsGroup* StreamsReplay::find(const std::string& group_id, bool create) {
  StreamsGroup* group = groups_.find_as<StreamsGroup>(group_id);
  if (group != nullptr || !create) return group;
  return &groups_.put(std::make_unique<StreamsGroup>(group_id, groups_.member_bytes()));
}

void StreamsReplay::replay(const kafka::StreamsGroupMetadataKey& key,
                           std::optional<StreamsGroup::Metadata> value, const ReplayPosition& position) {
  StreamsGroup* group = find(key.group_id, value.has_value());
  if (group == nullptr) return;
  if (value) return group->set_metadata(std::move(*value), position.wall_ms);
  timers_.cancel({StreamsTimer::Kind::kInitialDelay, key.group_id});
  timers_.cancel({StreamsTimer::Kind::kAssignmentBackoff, key.group_id});
  groups_.erase(key.group_id);
}

void StreamsReplay::replay(const kafka::StreamsGroupTopologyKey& key,
                           std::optional<StreamsTopology::Record> value) {
  StreamsGroup* group = find(key.group_id, value.has_value());
  if (group == nullptr) return;
  group->set_topology(value ? std::optional(StreamsTopology(std::move(*value))) : std::nullopt);
}

void StreamsReplay::replay(const kafka::StreamsGroupMemberMetadataKey& key,
                           std::optional<StreamsMemberMetadata> value) {
  StreamsGroup* group = find(key.group_id, value.has_value());
  if (group == nullptr) return;
  if (value) return group->set_member(key.member_id, std::move(*value));
  timers_.cancel({StreamsTimer::Kind::kSession, key.group_id, key.member_id});
  timers_.cancel({StreamsTimer::Kind::kRevocation, key.group_id, key.member_id});
  group->remove_member(key.member_id);
}

void StreamsReplay::replay(const kafka::StreamsGroupTargetAssignmentMetadataKey& key,
                           std::optional<StreamsGroup::TargetMetadata> value) {
  if (StreamsGroup* group = find(key.group_id, value.has_value())) group->set_target_metadata(value);
}

void StreamsReplay::replay(const kafka::StreamsGroupTargetAssignmentMemberKey& key,
                           const std::optional<kafka::StreamsGroupTargetAssignmentMemberValue>& value) {
  if (StreamsGroup* group = find(key.group_id, value.has_value()))
    group->set_target(key.member_id, value.transform(read_task_target));
}

void StreamsReplay::replay(const kafka::StreamsGroupCurrentMemberAssignmentKey& key,
                           const std::optional<kafka::StreamsGroupCurrentMemberAssignmentValue>& value) {
  StreamsGroup* group = find(key.group_id, value.has_value());
  if (group == nullptr || (!value && group->member(key.member_id) == nullptr)) return;
  group->set_assignment(key.member_id, value ? read_task_assignment(*value) : TaskAssignment());
}

}  // namespace penstock::coordinator
