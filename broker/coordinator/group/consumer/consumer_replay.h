// ConsumerReplay applies the records of consumer groups to the group table.
//
// Compaction can leave the records in any order, so a value creates its group and member if they are missing,
// and a tombstone for something that is missing is ignored.
//
// Lifetime: owned by ConsumerGroupManager. Threads: see GroupManager.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/coordinator/group/common/group_manager.h"
#include "broker/coordinator/group/consumer/consumer_group.h"
#include "broker/coordinator/group/consumer/consumer_records.h"
#include "broker/coordinator/group/consumer/member_timers.h"

namespace penstock::coordinator {

class ConsumerReplay {
 public:
  ConsumerReplay(GroupTable& groups, ConsumerTimers& timers) : groups_(groups), timers_(timers) {}

  base::Result<Change> parse(std::int16_t type, base::ByteReader& key, std::optional<base::ByteSpan> value);

  void replay(const kafka::ConsumerGroupMetadataKey& key,
              std::optional<kafka::ConsumerGroupMetadataValue> value, const ReplayPosition& position);
  void replay(const kafka::ConsumerGroupPartitionMetadataKey& key,
              std::optional<kafka::ConsumerGroupPartitionMetadataValue> value);
  void replay(const kafka::ConsumerGroupMemberMetadataKey& key, std::optional<ConsumerMetadata> value);
  void replay(const kafka::ConsumerGroupTargetAssignmentMetadataKey& key,
              std::optional<kafka::ConsumerGroupTargetAssignmentMetadataValue> value);
  void replay(const kafka::ConsumerGroupTargetAssignmentMemberKey& key,
              std::optional<kafka::ConsumerGroupTargetAssignmentMemberValue> value);
  void replay(const kafka::ConsumerGroupCurrentMemberAssignmentKey& key,
              std::optional<kafka::ConsumerGroupCurrentMemberAssignmentValue> value);
  void replay(const kafka::ConsumerGroupRegularExpressionKey& key, std::optional<ResolvedRegex> value);

 private:
  ConsumerGroup* find(const std::string& group_id, bool creates_group);

  GroupTable& groups_;
  ConsumerTimers& timers_;
};

}  // namespace penstock::coordinator
