#include "broker/peers/group_commits.h"

#include <algorithm>
#include <span>
#include <vector>

#include "kafka/messages/alter_share_group_offsets_request.h"
#include "kafka/messages/alter_share_group_offsets_response.h"
#include "kafka/messages/describe_share_group_offsets_request.h"
#include "kafka/messages/describe_share_group_offsets_response.h"
#include "kafka/messages/find_coordinator_request.h"
#include "kafka/messages/find_coordinator_response.h"
#include "kafka/messages/offset_commit_request.h"
#include "kafka/messages/offset_commit_response.h"
#include "kafka/messages/offset_delete_request.h"
#include "kafka/messages/offset_delete_response.h"
#include "kafka/messages/offset_fetch_request.h"
#include "kafka/messages/offset_fetch_response.h"

namespace penstock::peers {

namespace {

// The records of one commit must fit into one batch of __consumer_offsets, with 4 KiB of metadata each.
constexpr std::size_t kOffsetsPerCommit = 200;

using GroupOffset = decltype(GroupOffsets::offsets)::value_type;

template <typename Topics>
base::Result<> check_offset_rows(const Topics& topics, std::size_t expected) {
  std::size_t count = 0;
  for (const auto& topic : topics) {
    for (const auto& row : topic.partitions) TRY(check_response(row.error_code));
    count += topic.partitions.size();
  }
  if (count != expected) return incomplete_response();
  return {};
}

aio::Task<base::Result<>> commit_offsets(const ClusterClient& cluster, kafka::NodeId coordinator,
                                         std::string group, std::span<const GroupOffset> offsets) {
  const metadata::ImagePtr image = cluster.image();
  kafka::OffsetCommitRequest request;
  request.group_id = std::move(group);
  for (const auto& [partition, position] : offsets) {
    const TopicPtr topic = image->topic(partition.first);
    if (!topic) co_return base::fail(base::Errc::kUnavailable, "there is no topic " + partition.first);
    if (request.topics.empty() || request.topics.back().name != topic->name)
      request.topics.push_back({.name = topic->name, .topic_id = topic->id, .partitions = {}});
    request.topics.back().partitions.push_back({.partition_index = partition.second,
                                                .committed_offset = position.offset,
                                                .committed_metadata = position.metadata});
  }
  CO_TRY_ASSIGN(const auto response, co_await cluster.call(coordinator, std::move(request)));
  co_return check_offset_rows(response.topics, offsets.size());
}

aio::Task<base::Result<>> alter_share_offsets(const ClusterClient& cluster, kafka::NodeId coordinator,
                                              std::string group, std::span<const GroupOffset> offsets) {
  kafka::AlterShareGroupOffsetsRequest request;
  request.group_id = std::move(group);
  for (const auto& [partition, position] : offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != partition.first)
      request.topics.emplace_back().topic_name = partition.first;
    request.topics.back().partitions.push_back(
        {.partition_index = partition.second, .start_offset = position.offset});
  }
  CO_TRY_ASSIGN(const auto response, co_await cluster.call(coordinator, std::move(request)));
  CO_TRY(check_response(response.error_code, response.error_message));
  co_return check_offset_rows(response.responses, offsets.size());
}

}  // namespace

aio::Task<base::Result<GroupOffsets>> fetch_share_offsets(const ClusterClient& cluster,
                                                          kafka::NodeId coordinator, std::string group) {
  kafka::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({.group_id = group, .topics = std::nullopt});
  CO_TRY_ASSIGN(const auto response, co_await cluster.call(coordinator, std::move(request)));
  if (response.groups.empty()) co_return incomplete_response();
  CO_TRY(check_response(response.groups.front().error_code, response.groups.front().error_message));
  GroupOffsets found{.group = std::move(group), .is_share_group = true};
  for (const auto& topic : response.groups.front().topics) {
    for (const auto& row : topic.partitions) {
      CO_TRY(check_response(row.error_code, row.error_message));
      if (row.start_offset >= 0) found.offsets[{topic.topic_name, row.partition_index}] = {row.start_offset};
    }
  }
  co_return found;
}

aio::Task<base::Result<kafka::NodeId>> find_group_coordinator(const ClusterClient& cluster,
                                                              std::string group) {
  kafka::FindCoordinatorRequest request;
  request.coordinator_keys = {std::move(group)};
  CO_TRY_ASSIGN(const auto response, co_await cluster.call(cluster.self(), std::move(request)));
  if (response.coordinators.empty()) co_return incomplete_response();
  CO_TRY(check_response(response.coordinators.front().error_code));
  co_return kafka::NodeId(response.coordinators.front().node_id);
}

aio::Task<base::Result<GroupOffsets>> fetch_group_offsets(const ClusterClient& cluster, std::string group) {
  CO_TRY_ASSIGN(const kafka::NodeId coordinator, co_await find_group_coordinator(cluster, group));
  kafka::OffsetFetchRequest request;
  request.groups.push_back({.group_id = group, .member_id = std::nullopt, .topics = std::nullopt});
  CO_TRY_ASSIGN(const auto response, co_await cluster.call(coordinator, std::move(request)));
  if (response.groups.empty()) co_return incomplete_response();
  CO_TRY(check_response(response.groups.front().error_code));
  const metadata::ImagePtr image = cluster.image();
  GroupOffsets found{.group = std::move(group)};
  for (const auto& topic : response.groups.front().topics) {
    const TopicPtr known = topic.name.empty() ? image->topic(topic.topic_id) : image->topic(topic.name);
    for (const auto& row : topic.partitions) {
      CO_TRY(check_response(row.error_code));
      if (known && row.committed_offset >= 0)
        found.offsets[{known->name, row.partition_index}] = {row.committed_offset, row.metadata};
    }
  }
  co_return found;
}

aio::Task<base::Result<>> commit_group_offsets(const ClusterClient& cluster, const GroupOffsets& group) {
  if (group.offsets.empty()) co_return base::Result<>{};
  CO_TRY_ASSIGN(const kafka::NodeId coordinator, co_await find_group_coordinator(cluster, group.group));
  const std::vector<GroupOffset> offsets(group.offsets.begin(), group.offsets.end());
  const auto commit = group.is_share_group ? alter_share_offsets : commit_offsets;
  for (std::span<const GroupOffset> left = offsets; !left.empty();) {
    const auto part = left.first(std::min(left.size(), kOffsetsPerCommit));
    left = left.subspan(part.size());
    CO_TRY(co_await commit(cluster, coordinator, group.group, part));
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> delete_group_offsets(const ClusterClient& cluster, const GroupOffsets& group) {
  if (group.offsets.empty()) co_return base::Result<>{};
  CO_TRY_ASSIGN(const kafka::NodeId coordinator, co_await find_group_coordinator(cluster, group.group));
  kafka::OffsetDeleteRequest request;
  request.group_id = group.group;
  for (const auto& [partition, position] : group.offsets) {
    if (request.topics.empty() || request.topics.back().name != partition.first)
      request.topics.emplace_back().name = partition.first;
    request.topics.back().partitions.push_back({.partition_index = partition.second});
  }
  CO_TRY_ASSIGN(const auto response, co_await cluster.call(coordinator, std::move(request)));
  CO_TRY(check_response(response.error_code));
  co_return check_offset_rows(response.topics, group.offsets.size());
}

}  // namespace penstock::peers
