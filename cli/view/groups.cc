// read_groups(): each broker is asked for the groups that it coordinates, then the leaders for their logs.
#include "cli/view/groups.h"

#include <algorithm>
#include <deque>
#include <span>

#include "cli/view/lag_times.h"
#include "kafka/client/asking.h"
#include "kafka/client/by_name.h"
#include "kafka/client/cluster.h"
#include "kafka/groups/group_reader.h"
#include "kafka/messages/list_groups_request.h"
#include "kafka/messages/list_groups_response.h"

namespace penstock::view {

using aio::Task;
using base::Errc;
using base::Result;

namespace {

constexpr std::size_t kGroupsInRequestMax = 500;
constexpr const char* kOffsetsTopic = "__consumer_offsets";

using GroupsById = std::map<std::string, Group>;

// The groups of one broker.
class Coordinator {
 public:
  // The references outlive it.
  Coordinator(kafka::AdminClient& admin, const GroupQuery& query, std::int32_t id, Gaps& gaps)
      : admin_(admin), query_(query), id_(id), gaps_(gaps) {}

  Task<> read() {
    auto done = co_await list();
    std::map<GroupType, std::vector<std::string>> by_type;
    for (const auto& [id, group] : groups) {
      const auto type = parse_group_type(group.type);
      if (type && query_.with_details) by_type[*type].push_back(id);
    }
    for (const auto& [type, ids] : by_type) {
      for (std::span left(ids); done && !left.empty();) {
        const auto batch = left.first(std::min(left.size(), kGroupsInRequestMax));
        left = left.subspan(batch.size());
        done = co_await read_batch(type, {batch.begin(), batch.end()});
      }
    }
    if (!done) note(done.error());
  }

  GroupsById groups;

 private:
  Task<Result<>> list() {
    CO_TRY_ASSIGN(const auto told, co_await ask(admin_, id_, kafka::ListGroupsRequest{}, query_.patience));
    for (const auto& one : told.groups) {
      if (query_.ids && !std::ranges::binary_search(*query_.ids, one.group_id)) continue;
      Group& group = groups[one.group_id];
      group.id = one.group_id;
      group.state = to_title(one.group_state);
      group.type = to_title(one.group_type);
      group.protocol = one.protocol_type;
      group.coordinator = id_;
    }
    co_return Result<>{};
  }

  Task<Result<>> read_batch(GroupType type, std::vector<std::string> ids) {
    const auto send = [this]<typename Request>(Request request) {
      if constexpr (std::is_same_v<Request, kafka::OffsetFetchRequest>) {
        return ask(admin_, id_, kafka::ByName<Request>{std::move(request)}, query_.patience);
      } else {
        return ask(admin_, id_, std::move(request), query_.patience);
      }
    };
    CO_TRY_ASSIGN(auto described, co_await describe_groups(send, type, std::exchange(ids, {})));
    for (auto& reply : described) {
      Group* group = group_of(reply);
      if (group == nullptr) continue;
      reply.value.protocol = group->protocol;
      static_cast<DescribedGroup&>(*group) = std::move(reply.value);
      ids.push_back(reply.id);
    }
    if (ids.empty()) co_return Result<>{};
    CO_TRY_ASSIGN(const auto offsets, co_await read_group_offsets(send, type == GroupType::kShare, ids));
    for (const auto& reply : offsets) {
      if (Group* group = group_of(reply)) set_partitions(*group, reply.value);
    }
    co_return Result<>{};
  }

  // Notes the reply's errors, and returns null if it is unusable.
  template <typename Value>
  Group* group_of(const GroupReply<Value>& reply) {
    if (reply.error_code != 0) note(kafka::response_error(reply.error_code));
    if (reply.parse_error) note(*reply.parse_error);
    // A share partition without a result would otherwise be missing from the group's lag unnoticed.
    for (const std::int16_t code : reply.partition_errors) note(kafka::response_error(code));
    const auto found = groups.find(reply.id);
    return reply.error_code != 0 || reply.parse_error || found == groups.end() ? nullptr : &found->second;
  }

  static void set_partitions(Group& group, const std::map<TopicPartition, CommittedOffset>& committed) {
    std::map<TopicPartition, GroupPartition> partitions;
    for (const auto& [where, offset] : committed) {
      if (offset.offset < 0) continue;
      partitions[where].committed = offset.offset;
      partitions[where].share_lag = offset.share_lag;
    }
    for (std::size_t i = 0; i < group.members.size(); ++i) {
      for (const TopicPartition& where : group.members[i].assigned) {
        GroupPartition& partition = partitions[where];
        const bool is_shared = ++partition.member_count > 1 && group.kind == GroupKind::kShare;
        partition.member = is_shared ? std::nullopt : std::optional(i);
      }
    }
    group.partitions.clear();
    for (auto& [where, partition] : partitions) {
      partition.where = where;
      group.partitions.push_back(std::move(partition));
    }
    group.is_described = true;
  }

  // A group that has gone since it was listed is no trouble.
  void note(const base::Error& error) {
    if (error.code() != Errc::kNotFound) add_gap(gaps_, {"groups", id_, error});
  }

  kafka::AdminClient& admin_;
  const GroupQuery& query_;
  const std::int32_t id_;
  Gaps& gaps_;
};

// Returns the source topics of a streams group that may be waiting for them.
std::set<std::string> awaited_topics(const Group& group) {
  return group.topology && group.state == "NotReady" ? group.topology->source_topics
                                                     : std::set<std::string>();
}

bool is_hidden(const Cluster& cluster, const std::string& topic) {
  const auto refusal = cluster.refused.find(topic);
  return refusal != cluster.refused.end() && refusal->second == kafka::ErrorCode::kTopicAuthorizationFailed;
}

Task<Result<>> add_log_offsets(kafka::AdminClient& admin, Groups& found, base::Duration patience) {
  std::set<std::string> topics;
  for (const Group& group : found.groups) {
    for (const GroupPartition& partition : group.partitions) topics.insert(partition.where.topic);
    topics.merge(awaited_topics(group));
  }
  if (topics.empty()) co_return Result<>{};
  ClusterQuery query{
      .topics = std::vector(topics.begin(), topics.end()), .with_offsets = true, .patience = patience};
  CO_TRY_ASSIGN(const Cluster cluster, co_await read_cluster(admin, std::move(query)));
  found.gaps.insert(found.gaps.end(), cluster.gaps.begin(), cluster.gaps.end());
  for (Group& group : found.groups) {
    for (const std::string& topic : awaited_topics(group))
      if (cluster.topic(topic) == nullptr) group.missing_topics.push_back(topic);
    // The source topics of a subtopology can differ in size, so a task need not have a partition in each.
    std::erase_if(group.partitions, [&](const GroupPartition& one) {
      const Topic* topic = cluster.topic(one.where.topic);
      return group.topology && !one.committed && topic != nullptr &&
             topic->partition(one.where.partition) == nullptr;
    });
    for (GroupPartition& one : group.partitions) {
      const Topic* topic = cluster.topic(one.where.topic);
      const Partition* partition = topic == nullptr ? nullptr : topic->partition(one.where.partition);
      one.is_hidden = is_hidden(cluster, one.where.topic);
      group.may_have_hidden_lag |= one.is_hidden;
      if (partition == nullptr) continue;
      one.start_offset = partition->start_offset;
      one.end_offset = partition->end_offset;
      if (!partition->leader)
        add_gap(found.gaps, {"offsets", {}, {Errc::kUnavailable, "a partition has no leader"}});
    }
  }
  co_await add_lag_times(admin, cluster, found, patience);
  co_return Result<>{};
}

}  // namespace

std::optional<std::int64_t> GroupPartition::lag() const {
  if (!committed || !end_offset) return std::nullopt;
  return std::max<std::int64_t>(*end_offset - position(), 0);
}

std::int64_t GroupPartition::position() const {
  return share_lag && end_offset ? std::max(*committed, *end_offset - *share_lag) : *committed;
}

std::optional<std::int64_t> Group::lag() const {
  std::optional<std::int64_t> sum;
  for (const GroupPartition& partition : partitions) {
    if (!partition.committed) continue;
    if (!partition.end_offset) return std::nullopt;
    sum = sum.value_or(0) + *partition.lag();
  }
  return sum;
}

std::optional<LagTime> Group::lag_time() const {
  std::optional<std::int64_t> most;
  bool is_least = may_have_hidden_lag;
  for (const GroupPartition& partition : partitions) {
    if (!partition.committed) continue;
    is_least |= !partition.lag_time || partition.lag_time->is_least;
    if (partition.lag_time) most = std::max(most.value_or(0), partition.lag_time->ms);
  }
  if (!most || (*most == 0 && is_least)) return std::nullopt;
  return LagTime{*most, is_least};
}

std::vector<std::string> Group::topics() const {
  std::vector<std::string> names;
  for (const GroupPartition& partition : partitions) {
    if (names.empty() || names.back() != partition.where.topic) names.push_back(partition.where.topic);
  }
  return names;
}

const Group* Groups::group(std::string_view id) const {
  const auto found = std::ranges::lower_bound(groups, id, {}, &Group::id);
  return found != groups.end() && found->id == id ? &*found : nullptr;
}

Task<Result<Groups>> read_groups(kafka::AdminClient& admin, GroupQuery query) {
  if (query.ids) std::ranges::sort(*query.ids);
  ClusterQuery layout{.topics = std::vector<std::string>{kOffsetsTopic}, .patience = query.patience};
  CO_TRY_ASSIGN(const Cluster cluster, co_await read_cluster(admin, std::move(layout)));
  Groups found;
  if (const Topic* offsets = cluster.topic(kOffsetsTopic);
      offsets != nullptr && offsets->health() == Health::kOffline)
    found.gaps.push_back(
        {"groups",
         {},
         {Errc::kUnavailable,
          "some groups have no coordinator because a partition of __consumer_offsets has no leader"}});
  std::deque<Coordinator> coordinators;
  std::vector<Task<>> tasks;
  for (const Broker& broker : cluster.brokers) {
    if (!broker.is_fenced)
      tasks.push_back(coordinators.emplace_back(admin, query, broker.id, found.gaps).read());
  }
  co_await all_of(std::move(tasks));
  GroupsById groups;  // While a coordinator moves, two brokers may name one.
  for (Coordinator& coordinator : coordinators) groups.merge(coordinator.groups);
  for (auto& [id, group] : groups) {
    // A user who may not describe the offsets topic has no ACL for all topics. Only an assignment then shows
    // which topics a group consumes.
    group.may_have_hidden_lag = is_hidden(cluster, kOffsetsTopic) &&
                                std::ranges::none_of(group.partitions, &GroupPartition::member_count);
    found.groups.push_back(std::move(group));
  }
  const auto added = co_await add_log_offsets(admin, found, query.patience);
  if (!added) add_gap(found.gaps, {"offsets", {}, added.error()});
  co_return found;
}

}  // namespace penstock::view
