#include "broker/mirror/source_groups.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/aio/concurrently.h"
#include "broker/coordinator/runtime/internal_topics.h"
#include "kafka/client/partition_reader.h"
#include "kafka/messages/describe_share_group_offsets_request.h"
#include "kafka/messages/describe_share_group_offsets_response.h"
#include "kafka/messages/find_coordinator_request.h"
#include "kafka/messages/find_coordinator_response.h"
#include "kafka/messages/list_groups_request.h"
#include "kafka/messages/list_groups_response.h"
#include "kafka/messages/offset_fetch_request.h"
#include "kafka/messages/offset_fetch_response.h"

namespace penstock::mirror {

namespace {

// This is the last version with one group, and the first that can wait for transactions.
constexpr std::int16_t kOffsetFetchVersion = 7;
// This is the last version with one key.
constexpr std::int16_t kFindCoordinatorVersion = 3;

aio::Task<base::Result<>> read_committed_offsets(SourceClient& client, kafka::NodeId broker,
                                                 bool requires_stable, peers::GroupOffsets& group,
                                                 SourceGroups& found) {
  CO_TRY_ASSIGN(const auto connection, co_await client.connection(broker));
  kafka::OffsetFetchRequest request;
  request.group_id = group.group;
  request.topics.reset();
  request.require_stable = requires_stable && connection->common_version(request.kApiKey, kOffsetFetchVersion,
                                                                         kOffsetFetchVersion);
  CO_TRY_ASSIGN(const auto response,
                co_await client.call(connection, std::move(request), kOffsetFetchVersion));
  CO_TRY(kafka::check_error_code(response.error_code));
  for (const auto& topic : response.topics) {
    for (const auto& row : topic.partitions) {
      if (row.error_code == kafka::to_wire(kafka::ErrorCode::kUnstableOffsetCommit)) {
        found.obstacles[topic.name] = "an open transaction of the source's group " + group.group + " to end";
        found.unstable.insert(group.group);
        continue;
      }
      CO_TRY(kafka::check_error_code(row.error_code));
      if (row.committed_offset >= 0)
        group.offsets[{topic.name, row.partition_index}] = {row.committed_offset, row.metadata};
    }
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> read_start_offsets(SourceClient& client, kafka::NodeId broker,
                                             peers::GroupOffsets& group) {
  kafka::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({.group_id = group.group, .topics = std::nullopt});
  CO_TRY_ASSIGN(const auto response, co_await client.call(broker, std::move(request)));
  if (response.groups.empty()) co_return peers::incomplete_response();
  CO_TRY(kafka::check_error_code(response.groups.front().error_code));
  for (const auto& topic : response.groups.front().topics) {
    for (const auto& row : topic.partitions) {
      CO_TRY(kafka::check_error_code(row.error_code));
      if (row.start_offset >= 0) group.offsets[{topic.topic_name, row.partition_index}] = {row.start_offset};
    }
  }
  co_return base::Result<>{};
}

// A listing also leaves out a group whose coordinator moves, or that the user may no longer describe. Only
// the coordinator's response proves that its offsets are gone.
aio::Task<base::Result<>> read_unlisted_group(SourceClient& client, bool requires_stable,
                                              peers::GroupOffsets& group, SourceGroups& found) {
  CO_TRY_ASSIGN(const auto connection, co_await client.connection(client.some_broker()));
  kafka::FindCoordinatorRequest request;
  request.key = group.group;
  CO_TRY_ASSIGN(const auto response,
                co_await client.call(connection, std::move(request), kFindCoordinatorVersion));
  CO_TRY(kafka::check_error_code(response.error_code));
  co_return co_await read_committed_offsets(client, kafka::NodeId(response.node_id), requires_stable, group,
                                            found);
}

// No broker lists the groups of a partition that has no leader. The user may be unable to see the topic.
base::Result<> check_coordinators(const SourceCluster& source) {
  const auto offsets = source.topics.find(std::string(coordinator::kOffsetsTopic));
  if (offsets == source.topics.end() ||
      std::ranges::find(offsets->second.leaders, kafka::kNoNode, &SourceLeader::broker) ==
          offsets->second.leaders.end())
    return {};
  return base::fail(base::Errc::kUnavailable, "a partition of __consumer_offsets has no leader");
}

base::Result<> check_named_groups(const Selection& selection, const std::vector<std::string>& listed) {
  for (const std::string& name : selection.include) {
    if (name.contains('*') || !selection.contains(name) || std::ranges::binary_search(listed, name)) continue;
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("the source has no group {}, or its user may not describe it", name));
  }
  return {};
}

}  // namespace

aio::Task<SourceGroups> read_source_groups(aio::Reactor& reactor, SourceClient& client,
                                           const SourceCluster& source, const Selection& selection,
                                           std::vector<std::string> copied, bool requires_stable) {
  SourceGroups found;
  const auto note = [&found](const base::Result<>& done, const std::string& what) {
    if (!done && found.outcome) found.outcome = base::fail(done.error().context(what));
    return done.has_value();
  };
  std::vector<std::pair<kafka::NodeId, peers::GroupOffsets>> listed;
  std::set<std::string> active;
  co_await aio::run_concurrently(
      reactor, source.brokers.size(), kRequestsAtOnce, [&](std::size_t i) -> aio::Task<> {
        const auto response = co_await client.call(source.brokers[i], kafka::ListGroupsRequest());
        const base::Result<> checked =
            response ? kafka::check_error_code(response->error_code) : base::fail(response.error());
        if (!note(checked,
                  fmt::format("failed to list the groups of the source's broker {}", source.brokers[i])))
          co_return;
        for (const auto& row : response->groups) {
          found.listed.push_back(row.group_id);
          // Before Kafka 2.6, a listing has no states.
          if (!row.group_state.empty() && row.group_state != "Empty" && row.group_state != "Dead")
            active.insert(row.group_id);
          if (selection.contains(row.group_id))
            listed.push_back(
                {source.brokers[i], {.group = row.group_id, .is_share_group = row.protocol_type == "share"}});
        }
      });
  std::ranges::sort(found.listed);
  for (std::string& name : copied) {
    if (found.outcome && selection.contains(name) && !std::ranges::binary_search(found.listed, name))
      listed.push_back({kafka::kNoNode, {.group = std::move(name)}});
  }
  co_await aio::run_concurrently(reactor, listed.size(), kRequestsAtOnce, [&](std::size_t i) -> aio::Task<> {
    auto& [broker, group] = listed[i];
    const base::Result<> read = co_await (
        broker == kafka::kNoNode ? read_unlisted_group(client, requires_stable, group, found)
        : group.is_share_group   ? read_start_offsets(client, broker, group)
                                 : read_committed_offsets(client, broker, requires_stable, group, found));
    if (note(read, "failed to read the source's group " + group.group))
      found.groups.push_back(std::move(group));
  });
  std::ranges::sort(found.groups, {}, &peers::GroupOffsets::group);
  note(check_coordinators(source), "failed to list the source's groups");
  note(check_named_groups(selection, found.listed), "failed to read the source's groups");
  for (const peers::GroupOffsets& group : found.groups) {
    if (!active.contains(group.group)) continue;
    for (const auto& [partition, position] : group.offsets)
      found.obstacles.try_emplace(partition.first,
                                  "the members of the source's group " + group.group + " to stop");
  }
  co_return found;
}

}  // namespace penstock::mirror
