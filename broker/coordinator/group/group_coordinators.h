// The group coordinators of this broker: a shard for each partition of __consumer_offsets that it leads.
//
// Lifetime, threads and errors: as Runtime's. INVALID_GROUP_ID comes from the shard.
#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/coordinator/group/group_shard.h"
#include "broker/coordinator/group/streams/topic_creation_cache.h"
#include "broker/coordinator/runtime/runtime.h"

namespace penstock::coordinator {

class GroupCoordinators final : public Runtime<GroupShard> {
 public:
  // What the arguments refer to outlives this.
  GroupCoordinators(const GroupEnvironment& environment, base::Random& random);

  // Those that are about several groups, split by shard, or about all.
  aio::Task<kafka::OffsetFetchResponse> offset_fetch(aio::Reactor& here, Caller caller,
                                                     kafka::OffsetFetchRequest request);
  aio::Task<kafka::DescribeGroupsResponse> describe_groups(aio::Reactor& here, Caller caller,
                                                           kafka::DescribeGroupsRequest request);
  aio::Task<kafka::ListGroupsResponse> list_groups(aio::Reactor& here, Caller caller,
                                                   kafka::ListGroupsRequest request);
  aio::Task<kafka::DeleteGroupsResponse> delete_groups(aio::Reactor& here, Caller caller,
                                                       kafka::DeleteGroupsRequest request);

  // What the groups that are coordinated here have committed, up to about `offsets_max`. No reactor is held
  // for more than a few thousand of them at a time. Shards that are loading are not in it.
  struct Committed {
    std::vector<std::vector<TopicOffsets>> pieces;
    std::int64_t left_out = 0;
  };
  aio::Task<Committed> committed(aio::Reactor& here, std::int64_t offsets_max);

  // Topics were deleted: their committed offsets go too, once they are loaded.
  aio::Task<> on_topics_deleted(aio::Reactor& here, std::vector<DeletedTopic> topics);

  // Lowers the environment's limit on the memory of members. Existing members stay. One thread calls it.
  void limit_member_bytes(std::int64_t bytes_max);

  TopicCreationCache& topic_creations() { return topic_creations_; }

 private:
  const ShardKind kind_;
  const std::int64_t member_bytes_max_;
  std::int64_t withheld_bytes_ = 0;             // The limit is lowered by this much.
  std::atomic<std::int64_t> member_bytes_ = 0;  // This is what all members occupy, plus `withheld_bytes_`.
  TopicCreationCache topic_creations_;
};

}  // namespace penstock::coordinator
