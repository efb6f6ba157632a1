#include "cli/view/group_state.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "kafka/client/cluster.h"
#include "kafka/error_codes.h"
#include "kafka/groups/group_reader.h"
#include "kafka/messages/find_coordinator_request.h"
#include "kafka/messages/find_coordinator_response.h"
#include "kafka/messages/list_groups_request.h"
#include "kafka/messages/list_groups_response.h"

namespace penstock::view {

using aio::Task;
using base::Errc;
using base::Error;
using base::fail;
using base::Result;
using kafka::AdminClient;
using kafka::ErrorCode;

namespace {

constexpr std::string_view kConsumerProtocol = "consumer";

Error group_error(std::int16_t code, const std::optional<std::string>& message) {
  return kafka::response_error(code, message && !message->empty() ? *message : group_error_text(code));
}

auto to_coordinator(AdminClient& admin, const std::string& group) {
  return [&admin, group](auto request) { return admin.ask_coordinator(group, std::move(request)); };
}

template <typename Value>
Result<Value> only_group(GroupReplies<Value> replies, const std::string& group) {
  if (!replies) return fail(replies.error());
  if (replies->size() != 1)
    return fail(Errc::kCorrupt, "the coordinator returned no result for group " + group);
  GroupReply<Value>& reply = replies->front();
  if (reply.error_code == 0 && reply.parse_error) return fail(*reply.parse_error);
  if (reply.error_code == 0) return std::move(reply.value);
  return fail(group_error(reply.error_code, reply.error_message));
}

Task<Result<DescribedGroup>> describe_as(AdminClient& admin, std::string group, GroupType type) {
  co_return only_group(co_await describe_groups(to_coordinator(admin, group), type, {group}), group);
}

Task<Result<DescribedGroup>> describe_consumer_group(AdminClient& admin, std::string group) {
  auto consumer = co_await describe_as(admin, group, GroupType::kConsumer);
  const auto has_failed_with = [](const auto& result, Errc code) {
    return !result && result.error().code() == code;
  };
  const bool is_not_found = has_failed_with(consumer, Errc::kNotFound);
  if (!is_not_found && !has_failed_with(consumer, Errc::kUnsupported)) co_return consumer;
  // It is a classic group, or none.
  auto classic = co_await describe_as(admin, group, GroupType::kClassic);
  if (is_not_found && has_failed_with(classic, Errc::kNotFound)) co_return consumer;
  if (!classic || classic->protocol.empty() || classic->protocol == kConsumerProtocol) co_return classic;
  co_return fail(Errc::kConflict,
                 fmt::format("GroupId {} is not a consumer group ({}).", group, classic->protocol));
}

}  // namespace

std::string to_title(std::string text) {
  if (text.empty()) return "Unknown";
  text[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(text[0])));
  return text;
}

std::string group_error_text(std::int16_t code) {
  switch (static_cast<ErrorCode>(code)) {
    case ErrorCode::kOffsetOutOfRange:
      return "The requested offset is not within the range of offsets maintained by the server.";
    case ErrorCode::kUnknownTopicOrPartition:
      return "This server does not host this topic-partition.";
    case ErrorCode::kInvalidGroupId:
      return "The group id is invalid.";
    case ErrorCode::kUnknownMemberId:
      return "The coordinator is not aware of this member.";
    case ErrorCode::kTopicAuthorizationFailed:
      return "Topic authorization failed.";
    case ErrorCode::kGroupAuthorizationFailed:
      return "Group authorization failed.";
    case ErrorCode::kNonEmptyGroup:
      return "The group is not empty.";
    case ErrorCode::kGroupIdNotFound:
      return "The group id does not exist.";
    case ErrorCode::kGroupSubscribedToTopic:
      return "Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to "
             "it.";
    default:
      return std::string(kafka::error_message(static_cast<ErrorCode>(code)));
  }
}

Task<Result<std::vector<ListedGroup>>> list_groups(AdminClient& admin, std::vector<std::string> states,
                                                   std::vector<std::string> types) {
  kafka::ListGroupsRequest request;
  request.states_filter = std::move(states);
  request.types_filter = std::move(types);
  const auto response = co_await admin.list_groups(std::move(request));
  if (!response) co_return fail(response.error());
  if (response->error_code != 0) co_return fail(group_error(response->error_code, {}));
  std::map<std::string, ListedGroup> groups;  // While a coordinator moves, two brokers may name one.
  for (const auto& group : response->groups) {
    groups[group.group_id] = {group.group_id, to_title(group.group_type), to_title(group.group_state),
                              group.protocol_type};
  }
  std::vector<ListedGroup> sorted;
  for (auto& [id, group] : groups) sorted.push_back(std::move(group));
  co_return sorted;
}

Task<Result<std::vector<ListedGroup>>> list_consumer_groups(AdminClient& admin,
                                                            std::vector<std::string> states,
                                                            std::vector<std::string> types) {
  CO_TRY_ASSIGN(auto groups, co_await list_groups(admin, std::move(states), std::move(types)));
  std::erase_if(groups, [](const ListedGroup& group) {
    return !group.protocol.empty() && group.protocol != kConsumerProtocol;
  });
  co_return groups;
}

Task<Result<DescribedGroup>> describe_group(AdminClient& admin, std::string group, GroupKind kind) {
  if (kind == GroupKind::kShare) return describe_as(admin, std::move(group), GroupType::kShare);
  if (kind == GroupKind::kStreams) return describe_as(admin, std::move(group), GroupType::kStreams);
  return describe_consumer_group(admin, std::move(group));
}

Task<Result<DescribedGroup>> describe_any_group(AdminClient& admin, std::string group) {
  auto consumer = co_await describe_consumer_group(admin, group);
  if (consumer ? consumer->state != "Dead" : consumer.error().code() != Errc::kNotFound) co_return consumer;
  for (const GroupKind kind : {GroupKind::kShare, GroupKind::kStreams}) {
    auto other = co_await describe_group(admin, group, kind);
    if (other || (other.error().code() != Errc::kNotFound && other.error().code() != Errc::kUnsupported))
      co_return other;
  }
  co_return consumer;
}

Task<Result<GroupCoordinator>> find_group_coordinator(AdminClient& admin, std::string group) {
  kafka::FindCoordinatorRequest request;
  request.coordinator_keys = {group};
  CO_TRY_ASSIGN(const auto response, co_await admin.find_coordinator(std::move(request)));
  if (response.coordinators.size() != 1 || response.coordinators[0].error_code != 0)
    co_return fail(Errc::kUnavailable, fmt::format("the coordinator of group '{}' is not available", group));
  const auto& found = response.coordinators[0];
  co_return GroupCoordinator{fmt::format("{}:{}", found.host, found.port), found.node_id};
}

Task<Result<std::map<TopicPartition, CommittedOffset>>> committed_offsets(AdminClient& admin,
                                                                          std::string group, GroupKind kind) {
  co_return only_group(
      co_await read_group_offsets(to_coordinator(admin, group), kind == GroupKind::kShare, {group}), group);
}

Task<Result<KnownPartitions>> known_partitions(AdminClient& admin, std::set<std::string> topics) {
  CO_TRY_ASSIGN(const Cluster cluster,
                co_await describe_topics(admin, {std::vector(topics.begin(), topics.end())}));
  for (const auto& [name, code] : cluster.refused) {
    if (code != ErrorCode::kUnknownTopicOrPartition)
      co_return fail(group_error(kafka::to_wire(code), {}).context("topic " + name));
  }
  KnownPartitions known;
  for (const Topic& topic : cluster.topics) {
    for (const Partition& one : topic.partitions) known[{topic.name, one.index}] = one.leader.has_value();
  }
  co_return known;
}

Task<Result<Offsets>> log_offsets(AdminClient& admin, std::set<TopicPartition> partitions,
                                  std::int64_t timestamp) {
  CO_TRY_ASSIGN(const ListedOffsets listed, co_await admin.list_offsets(std::move(partitions), timestamp));
  Offsets offsets;
  for (const auto& [where, offset] : listed) {
    if (!offset)
      co_return fail(
          group_error(kafka::to_wire(offset.error()), {}).context("offsets of " + where.to_string()));
    offsets.emplace_hint(offsets.end(), where, *offset);
  }
  co_return offsets;
}

}  // namespace penstock::view
