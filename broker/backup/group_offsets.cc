#include "broker/backup/group_offsets.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/backup/cut.h"
#include "broker/coordinator/runtime/internal_topics.h"
#include "broker/peers/group_commits.h"
#include "kafka/messages/list_groups_request.h"
#include "kafka/messages/list_groups_response.h"

namespace penstock::backup {

namespace {

aio::Task<base::Result<GroupEntry>> read_share_group(ClusterClient& cluster, kafka::NodeId coordinator,
                                                     std::string id) {
  CO_TRY_ASSIGN(const peers::GroupOffsets found,
                co_await peers::fetch_share_offsets(cluster, coordinator, id));
  GroupEntry group{.id = std::move(id), .is_share_group = true};
  for (const auto& [partition, position] : found.offsets)
    group.offsets.push_back({partition.first, partition.second, position.offset});
  co_return group;
}

aio::Task<base::Result<>> read_share_groups_once(ClusterClient& cluster, std::vector<GroupEntry>& groups) {
  groups.clear();
  const metadata::ImagePtr image = cluster.image();
  if (!image->topic(coordinator::kShareTopic)) co_return base::Result<>{};
  std::set<kafka::NodeId> coordinators;
  for (const TopicPartition& partition : peers::partitions_of({image->topic(coordinator::kOffsetsTopic)})) {
    CO_TRY_ASSIGN(const Leader leader, find_leader(*image, partition));
    coordinators.insert(leader.broker);
  }
  kafka::ListGroupsRequest request;
  request.types_filter = {"share"};
  for (const kafka::NodeId coordinator : coordinators) {
    CO_TRY_ASSIGN(const auto listed, co_await cluster.call(coordinator, request));
    CO_TRY(check_response(listed.error_code));
    for (const auto& row : listed.groups) {
      CO_TRY_ASSIGN(GroupEntry group, co_await read_share_group(cluster, coordinator, row.group_id));
      groups.push_back(std::move(group));
    }
  }
  if (has_same_leaders(*image, *cluster.image(), coordinator::kOffsetsTopic)) co_return base::Result<>{};
  co_return base::fail(base::Errc::kUnavailable, "a group coordinator has moved");
}

}  // namespace

aio::Task<base::Result<std::vector<GroupEntry>>> read_share_groups(ClusterClient& cluster) {
  std::vector<GroupEntry> groups;
  CO_TRY(co_await cluster.retry("cannot read the offsets of share groups",
                                [&] { return read_share_groups_once(cluster, groups); }));
  co_return groups;
}

aio::Task<base::Result<GroupEntry>> read_group(ClusterClient& cluster, const GroupEntry& like) {
  GroupEntry group{.id = like.id, .is_share_group = like.is_share_group};
  if (like.is_share_group) {
    CO_TRY_ASSIGN(const std::vector<GroupEntry> all, co_await read_share_groups(cluster));
    const auto found = std::ranges::find(all, like.id, &GroupEntry::id);
    co_return found == all.end() ? group : *found;
  }
  CO_TRY(co_await cluster.retry(
      "cannot read the offsets of group " + like.id, [&]() -> aio::Task<base::Result<>> {
        CO_TRY_ASSIGN(const peers::GroupOffsets read, co_await peers::fetch_group_offsets(cluster, like.id));
        for (const auto& [partition, position] : read.offsets)
          group.offsets.push_back({partition.first, partition.second, position.offset});
        co_return base::Result<>{};
      }));
  co_return group;
}

aio::Task<base::Result<bool>> has_members(ClusterClient& cluster, std::string group) {
  bool is_active = false;
  CO_TRY(co_await cluster.retry("cannot describe the group " + group, [&]() -> aio::Task<base::Result<>> {
    CO_TRY_ASSIGN(const kafka::NodeId coordinator, co_await peers::find_group_coordinator(cluster, group));
    CO_TRY_ASSIGN(const auto listed, co_await cluster.call(coordinator, kafka::ListGroupsRequest()));
    CO_TRY(check_response(listed.error_code));
    is_active = std::ranges::any_of(listed.groups, [&](const auto& row) {
      return row.group_id == group && row.group_state != "Empty" && row.group_state != "Dead";
    });
    co_return base::Result<>{};
  }));
  co_return is_active;
}

aio::Task<base::Result<>> restore_group(ClusterClient& cluster, const GroupEntry& group) {
  peers::GroupOffsets offsets{.group = group.id, .is_share_group = group.is_share_group};
  for (const OffsetEntry& entry : group.offsets)
    offsets.offsets[{entry.topic, static_cast<std::int32_t>(entry.partition)}] = {entry.offset,
                                                                                  entry.metadata};
  co_return co_await cluster.retry("cannot restore the offsets of group " + group.id,
                                   [&] { return peers::commit_group_offsets(cluster, offsets); });
}

}  // namespace penstock::backup
