// Groups of all types, many in one request to the broker that has listed them.
#include <algorithm>
#include <set>
#include <span>

#include "kafka/groups/group_reader.h"
#include "kafka/messages/list_groups_request.h"
#include "kafka/messages/list_groups_response.h"
#include "operator/doctor/collect/look.h"
#include "operator/doctor/rules/sources.h"

namespace penstock::examination {
namespace {

using diagnosis::Facts;
using diagnosis::GroupFacts;

constexpr std::size_t kGroupsAtOnce = 100;
constexpr std::size_t kMissingTopicsMax = 20;
constexpr const char* kGroups = "some consumer groups";
// These are the first version of OffsetFetch with many groups, and the last with topic names.
constexpr std::int16_t kOffsetFetchLowest = 8;
constexpr std::int16_t kOffsetFetchHighest = 9;

void add_missing(const Facts& facts, const auto& topics, std::set<std::string>& missing) {
  for (const std::string& topic : topics) {
    if (!facts.topics.contains(topic) && missing.size() < kMissingTopicsMax) missing.insert(topic);
  }
}

void take_members(GroupFacts& group, const view::DescribedGroup& described, const Facts& facts) {
  group.is_rebalancing = described.state.ends_with("Rebalance") || described.state == "Assigning" ||
                         described.state == "Reconciling";
  group.is_not_ready = described.state == "NotReady";
  if (described.topology) {
    add_missing(facts, described.topology->source_topics, group.missing_topics);
    add_missing(facts, described.topology->internal_topics, group.missing_internal_topics);
  }
  for (const view::GroupMember& member : described.members) {
    add_missing(facts, member.subscribed_topics, group.missing_topics);
    // Nothing can be said about a partition for which the group has never committed an offset.
    for (const auto& [topic, partition] : member.assigned) {
      add_missing(facts, std::span(&topic, 1), group.hidden_topics);
      const auto position = group.positions.find({topic, partition});
      if (position != group.positions.end())
        position->second.member = static_cast<std::int32_t>(group.members.size());
    }
    group.members.push_back({member.id, member.client_id, member.host, member.instance_id,
                             group.type != GroupFacts::kShare && member.epoch != described.target_epoch});
  }
}

// Returns nothing for a group that does not consume, such as the workers of Kafka Connect.
std::optional<GroupFacts::Type> type_of_listed(const kafka::ListGroupsResponse::ListedGroup& listed) {
  const view::GroupType type = view::parse_group_type(listed.group_type).value_or(view::GroupType::kClassic);
  if (type == view::GroupType::kClassic && !listed.protocol_type.empty() &&
      listed.protocol_type != "consumer")
    return std::nullopt;
  return type;
}

}  // namespace

aio::Task<> Look::read_groups(std::int32_t id) {
  const Link link = nodes_[id].link;
  const auto listed = co_await ask(link, kafka::ListGroupsRequest{}, kGroups);
  if (!listed) co_return;
  std::map<GroupFacts::Type, std::vector<std::string>> ids;
  for (const auto& one : listed->groups) {
    const auto type = type_of_listed(one);
    if (!type) continue;
    // Groups are left behind all the time. Those with members have room of their own, so as not to be hidden.
    if (facts_.groups.size() >= options_.groups_max * (one.group_state == "Empty" ? 1 : 2)) {
      miss(kGroups, fmt::format("the cluster has more than the limit of {} groups", options_.groups_max));
      continue;
    }
    // While a coordinator moves, two brokers may name one.
    if (!facts_.groups.try_emplace(one.group_id, GroupFacts{.coordinator = id, .type = *type}).second)
      continue;
    ids[*type].push_back(one.group_id);
  }
  for (const auto& [type, some] : ids) {
    for (auto from = some.begin(); from != some.end();) {
      const auto to = from + std::min<std::ptrdiff_t>(kGroupsAtOnce, some.end() - from);
      co_await read_group_batch(link, type, std::vector<std::string>(from, to));
      from = to;
    }
  }
}

aio::Task<> Look::read_group_batch(Link link, GroupFacts::Type type, std::vector<std::string> ids) {
  const auto send = [&]<typename Request>(Request request) {
    constexpr bool kIsOffsetFetch = std::is_same_v<Request, kafka::OffsetFetchRequest>;
    return link->call(std::move(request), deadline(),
                      kIsOffsetFetch ? kOffsetFetchHighest : Request::kHighestVersion);
  };
  const bool is_share = type == GroupFacts::kShare;
  if (!is_share &&
      !link->common_version(kafka::ApiKey::kOffsetFetch, kOffsetFetchLowest, kOffsetFetchHighest)) {
    miss("consumer lag", "the brokers are older than Kafka 3.0");
  } else if (const auto offsets = co_await view::read_group_offsets(send, is_share, ids)) {
    for (const auto& reply : *offsets) take_offsets(reply);
  } else {
    miss(kGroups, *link, offsets.error());
  }
  const auto described = co_await view::describe_groups(send, type, ids);
  if (!described) miss(kGroups, *link, described.error());
  std::set<std::string> undescribed(ids.begin(), ids.end());
  for (std::size_t i = 0; described && i < described->size(); ++i) {
    const auto& reply = (*described)[i];
    if (is_refused(kGroups, reply.error_code) || undescribed.erase(reply.id) == 0) continue;
    GroupFacts& group = facts_.groups[reply.id];
    take_members(group, reply.value, facts_);
    if (group.hidden_topics.empty()) continue;
    miss("the lag of some consumer groups",
         fmt::format("group {} consumes topic {}, which does not exist or which this user is not authorized "
                     "to describe",
                     reply.id, *group.hidden_topics.begin()));
  }
  // They would seem to have no members.
  for (const std::string& id : undescribed) facts_.groups.erase(id);
}

void Look::take_offsets(const view::GroupReply<view::CommittedOffsets>& reply) {
  const auto group = facts_.groups.find(reply.id);
  if (is_refused(kGroups, reply.error_code) || group == facts_.groups.end()) return;
  const bool is_share = group->second.type == GroupFacts::kShare;
  if (is_share && !reply.partition_errors.empty()) is_refused(kGroups, *reply.partition_errors.begin());
  for (const auto& [where, offset] : reply.value) {
    // The start offset alone does not show whether a share group has anything left to consume.
    if ((is_share && !offset.share_lag) || partition(where.topic, where.partition) == nullptr) continue;
    auto& position = group->second.positions[{where.topic, where.partition}];
    position.committed = offset.offset;
    if (is_share) position.share_lag = *offset.share_lag;
  }
}

// This part of the metrics may be large, so only where a group stands still.
aio::Task<> Look::read_lag_ages() {
  std::set<std::int32_t> coordinators;
  for (const auto& [id, group] : facts_.groups) {
    for (const auto& [name, position] : group.positions) {
      if (position.member >= 0 && facts_.wall_ms - position.moved_ms >= facts_.patience_ms)
        coordinators.insert(group.coordinator);
    }
  }
  for (const std::int32_t id : coordinators) {
    if (nodes_[id].monitors.empty()) continue;
    if (const auto text = co_await scrape(nodes_[id].monitors.front(), "groups"))
      diagnosis::read_lag_ages(*text, facts_);
  }
}

}  // namespace penstock::examination
