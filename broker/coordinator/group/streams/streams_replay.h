// Applies the records of streams groups to a shard's group table.
//
// A value creates its group if necessary. A tombstone for something that does not exist is ignored, because
// compaction may have removed the value.
//
// Lifetime: owned by StreamsGroupManager, and outlives the changes that it returns.
// Threads: see GroupManager.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/coordinator/group/common/group_log.h"
#include "broker/coordinator/group/common/group_table.h"
#include "broker/coordinator/group/streams/streams_group.h"
#include "broker/coordinator/group/streams/streams_timers.h"
#include "kafka/messages/streams_group_current_member_assignment_key.h"
#include "kafka/messages/streams_group_current_member_assignment_value.h"
#include "kafka/messages/streams_group_member_metadata_key.h"
#include "kafka/messages/streams_group_metadata_key.h"
#include "kafka/messages/streams_group_target_assignment_member_key.h"
#include "kafka/messages/streams_group_target_assignment_member_value.h"
#include "kafka/messages/streams_group_target_assignment_metadata_key.h"
#include "kafka/messages/streams_group_topology_key.h"

namespace penstock::coordinator {

class StreamsReplay {
 public:
  // The timers of a member or a group are canceled when it is deleted.
  StreamsReplay(GroupTable& groups, StreamsTimers& timers) : groups_(groups), timers_(timers) {}

  // See GroupManager::parse().
  base::Result<Change> parse(std::int16_t type, base::ByteReader& key, std::optional<base::ByteSpan> value);

  void replay(const kafka::StreamsGroupMetadataKey& key, std::optional<StreamsGroup::Metadata> value,
              const ReplayPosition& position);
  void replay(const kafka::StreamsGroupTopologyKey& key, std::optional<StreamsTopology::Record> value);
  void replay(const kafka::StreamsGroupMemberMetadataKey& key, std::optional<StreamsMemberMetadata> value);
  void replay(const kafka::StreamsGroupTargetAssignmentMetadataKey& key,
              std::optional<StreamsGroup::TargetMetadata> value);
  void replay(const kafka::StreamsGroupTargetAssignmentMemberKey& key,
              const std::optional<kafka::StreamsGroupTargetAssignmentMemberValue>& value);
  void replay(const kafka::StreamsGroupCurrentMemberAssignmentKey& key,
              const std::optional<kafka::StreamsGroupCurrentMemberAssignmentValue>& value);

 private:
  StreamsGroup* find(const std::string& group_id, bool create);

  GroupTable& groups_;
  StreamsTimers& timers_;
};

}  // namespace penstock::coordinator
