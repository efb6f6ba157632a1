#include "operator/rebalance/reassignment.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>

#include <nlohmann/json.hpp>

#include "operator/controller/logger.h"
#include "operator/resources/changes.h"

namespace penstock::reconcile {
namespace {

using base::Result;
using resources::is_of_move;
using resources::kFollowerMarks;
using resources::kLeaderMarks;
using resources::kLoweredFor;
using resources::lowered_min_isr;
using Ids = std::vector<std::int32_t>;

constexpr const char* kLeaderRate = "leader.replication.throttled.rate";
constexpr const char* kFollowerRate = "follower.replication.throttled.rate";

Ids without(const Ids& ids, const Ids& removed) {
  Ids rest;
  std::copy_if(ids.begin(), ids.end(), std::back_inserter(rest), [&](std::int32_t id) {
    return std::find(removed.begin(), removed.end(), id) == removed.end();
  });
  return rest;
}

using resources::kMinIsr;

// As Kafka's own tool marks them: on the leaders' side whoever may send, on the followers' side who comes.
struct ThrottleMarks {
  std::string leaders;
  std::string followers;

  void add(std::size_t partition, const Ids& present, const Ids& coming) {
    if (coming.empty()) return;
    append(leaders, partition, present);
    append(followers, partition, coming);
  }
  static void append(std::string& text, std::size_t partition, const Ids& ids) {
    for (const std::int32_t id : ids) {
      text += (text.empty() ? "" : ",") + std::to_string(partition) + ":" + std::to_string(id);
    }
  }
};

ThrottleMarks throttle_marks_of(const std::string& topic, const std::vector<PartitionState>& layout,
                                const std::vector<PartitionMove>& moves) {
  ThrottleMarks marks;
  for (std::size_t i = 0; i < layout.size(); ++i) {
    const auto begun = std::find_if(moves.begin(), moves.end(), [&](const PartitionMove& move) {
      return move.topic == topic && static_cast<std::size_t>(move.partition) == i;
    });
    const Ids present = without(layout[i].replicas, layout[i].adding);
    marks.add(i, present, begun == moves.end() ? layout[i].adding : without(begun->replicas, present));
  }
  return marks;
}

// While a partition moves, the replicas that come count for min.insync.replicas beside those that go: with
// the cluster's default nobody could write until all is copied. What is to hold instead, of a topic that has
// no value of its own: as many replicas as it has, when that is less, and it gets no more. Else empty.
std::string min_isr_for_move(const std::string& topic, const std::vector<PartitionState>& layout,
                             const std::vector<PartitionMove>& moves, const std::string& fallback) {
  std::size_t most = 0;
  for (const PartitionState& one : layout) most = std::max(most, without(one.replicas, one.adding).size());
  const bool gets_more =
      std::ranges::any_of(layout, [most](const PartitionState& one) { return one.target().size() > most; }) ||
      std::ranges::any_of(moves, [&](const PartitionMove& move) {
        return move.topic == topic && move.replicas.size() > most;
      });
  const bool is_less = static_cast<int>(most) < std::atoi(fallback.c_str());
  return is_less && !gets_more ? std::to_string(most) : "";
}

Ids ids_of(const ClusterLayout& layout) {
  Ids ids;
  for (const BrokerState& broker : layout.brokers) ids.push_back(broker.id);
  return ids;
}

aio::Task<Result<>> set_rates(TopicAdmin& admin, const ClusterLayout& layout) {
  const Ids brokers = ids_of(layout);
  CO_TRY_ASSIGN(const auto live,
                co_await admin.describe_broker_configs(brokers, {kLeaderRate, kFollowerRate}));
  for (const std::int32_t broker : brokers) {
    const auto found = live.find(broker);
    ConfigChanges changes;
    for (const char* rate : {kLeaderRate, kFollowerRate}) {
      // One that a person has set stands.
      if (found != live.end() && found->second.contains(rate)) continue;
      changes[rate] = std::to_string(kMoveBytesPerSecond);
    }
    if (!changes.empty()) CO_TRY(co_await admin.alter_broker_configs(broker, std::move(changes)));
  }
  co_return Result<>();
}

// The changes that take our rates away from those of `brokers` that have them.
aio::Task<Result<std::map<std::int32_t, ConfigChanges>>> our_rates(TopicAdmin& admin, Ids brokers) {
  CO_TRY_ASSIGN(const auto rates,
                co_await admin.describe_broker_configs(std::move(brokers), {kLeaderRate, kFollowerRate}));
  std::map<std::int32_t, ConfigChanges> ours;
  for (const auto& [broker, configs] : rates) {
    for (const auto& [name, value] : configs) {
      if (value == std::to_string(kMoveBytesPerSecond)) ours[broker][name] = std::nullopt;
    }
  }
  co_return ours;
}

}  // namespace

std::vector<std::int32_t> PartitionState::target() const { return without(replicas, removing); }

bool is_throttle_mark(std::string_view config) { return config == kLeaderMarks || config == kFollowerMarks; }

bool is_internal_topic(std::string_view topic) {
  return topic == "__consumer_offsets" || topic == "__transaction_state" || topic == "__share_group_state";
}

std::size_t count_moves(const ClusterLayout& layout) {
  std::size_t count = 0;
  for (const auto& [name, partitions] : layout.topics) {
    count += static_cast<std::size_t>(std::count_if(
        partitions.begin(), partitions.end(), [](const PartitionState& one) { return one.is_moving(); }));
  }
  return count;
}

std::vector<resources::ReplicaHost> staying_hosts(const Deps& deps, const std::string& ns,
                                                  const std::string& cluster_name,
                                                  const ClusterLayout& layout) {
  const auto cluster = resources::KafkaCluster::parse(deps.store.clusters.find(ns, cluster_name));
  std::set<std::int32_t> going;
  if (cluster) {
    const auto identity =
        resources::read_identity(deps.store.config_maps.find(ns, resources::identity_name(*cluster)));
    going = going_brokers(deps, *cluster, identity ? identity->node_id_base : 0);
  }
  std::vector<resources::ReplicaHost> hosts;
  for (const BrokerState& broker : layout.brokers) {
    if (!going.contains(broker.id)) hosts.push_back({broker.id, broker.rack});
  }
  return hosts;
}

bool has_factor(const PartitionState& partition, std::int32_t factor) {
  return static_cast<std::int32_t>(partition.target().size()) == factor;
}

std::vector<PartitionMove> plan_factor(const ClusterLayout& layout, std::vector<resources::ReplicaHost> hosts,
                                       const std::string& topic, std::int32_t factor) {
  resources::ReplicaPlan plan(std::move(hosts));
  for (const auto& [name, partitions] : layout.topics) {
    for (const PartitionState& partition : partitions) plan.count(partition.target());
  }
  const std::size_t running = count_moves(layout);
  std::vector<PartitionMove> moves;
  const auto found = layout.topics.find(topic);
  if (found == layout.topics.end()) return moves;
  for (std::size_t i = 0; i < found->second.size(); ++i) {
    const PartitionState& partition = found->second[i];
    // Without a leader there is nobody to copy from.
    if (has_factor(partition, factor) || partition.leader < 0) continue;
    if (!partition.is_moving() && running + moves.size() >= kMovesMax) continue;
    const auto index = static_cast<std::int32_t>(i);
    moves.push_back({topic, index,
                     plan.place({index, partition.leader, partition.target(), partition.isr},
                                static_cast<std::size_t>(factor))});
  }
  return moves;
}

aio::Task<Result<>> move_throttled(TopicAdmin& admin, const ClusterLayout& layout,
                                   std::set<std::string> topics, std::vector<PartitionMove> moves) {
  for (const PartitionMove& move : moves) topics.insert(move.topic);
  std::map<std::string, ThrottleMarks> wanted;
  std::vector<std::string> names;
  for (const std::string& topic : topics) {
    const auto found = layout.topics.find(topic);
    if (found == layout.topics.end()) continue;
    ThrottleMarks marks = throttle_marks_of(topic, found->second, moves);
    if (marks.followers.empty()) continue;  // Replicas only go: nothing is copied.
    names.push_back(topic);
    wanted[topic] = std::move(marks);
  }
  if (!wanted.empty()) {
    CO_TRY(co_await set_rates(admin, layout));
    CO_TRY_ASSIGN(const Configs defaults, co_await admin.describe_defaults());
    const std::string fallback = defaults.contains(kMinIsr) ? defaults.at(kMinIsr) : "";
    CO_TRY_ASSIGN(auto live,
                  co_await admin.describe_topic_configs(names, {kLeaderMarks, kFollowerMarks, kMinIsr}));
    for (const auto& [topic, marks] : wanted) {
      const Configs& before = live[topic];
      ConfigChanges changes = {{kLeaderMarks, marks.leaders}, {kFollowerMarks, marks.followers}};
      std::string min_isr = lowered_min_isr(before);
      if (!before.contains(kMinIsr)) {
        min_isr = min_isr_for_move(topic, layout.topics.at(topic), moves, fallback);
        if (!min_isr.empty()) changes[kMinIsr] = min_isr;
      }
      if (!min_isr.empty()) *changes[kLeaderMarks] += "," + min_isr + std::string(kLoweredFor);
      std::erase_if(changes, [&before](const auto& change) {
        const auto found = before.find(change.first);
        return found != before.end() && found->second == change.second;
      });
      if (!changes.empty()) CO_TRY(co_await admin.alter_configs(topic, std::move(changes)));
    }
  }
  if (moves.empty()) co_return Result<>();
  log.info("Starting reassignment of {} partitions in {} topics", moves.size(), topics.size());
  co_return co_await admin.move(std::move(moves));
}

aio::Task<Result<>> remove_rates(TopicAdmin& admin, std::vector<std::int32_t> brokers) {
  CO_TRY_ASSIGN(auto ours, co_await our_rates(admin, std::move(brokers)));
  for (auto& [broker, changes] : ours)
    CO_TRY(co_await admin.alter_broker_configs(broker, std::move(changes)));
  co_return Result<>();
}

aio::Task<Result<>> remove_throttles(TopicAdmin& admin, std::vector<std::int32_t> brokers,
                                     std::function<std::set<std::string>()> find_kept) {
  CO_TRY_ASSIGN(auto ours, co_await our_rates(admin, std::move(brokers)));
  if (ours.empty()) co_return Result<>();
  CO_TRY_ASSIGN(const auto layout, co_await admin.describe_layout());
  if (count_moves(layout) > 0) co_return Result<>();
  const std::set<std::string> kept = find_kept();
  std::vector<std::string> topics;
  for (const auto& [name, partitions] : layout.topics) {
    if (!kept.contains(name)) topics.push_back(name);
  }
  CO_TRY_ASSIGN(const auto marked, co_await admin.describe_topic_configs(
                                       std::move(topics), {kLeaderMarks, kFollowerMarks, kMinIsr}));
  for (const auto& [topic, configs] : marked) {
    ConfigChanges changes;
    for (const auto& [name, value] : configs)
      if (is_of_move(name, configs)) changes[name] = std::nullopt;
    if (changes.empty()) continue;
    CO_TRY(co_await admin.alter_configs(topic, std::move(changes)));
  }
  for (auto& [broker, changes] : ours)
    CO_TRY(co_await admin.alter_broker_configs(broker, std::move(changes)));
  log.info("Removed the replication throttle because no partition reassignment is in progress");
  co_return Result<>();
}

}  // namespace penstock::reconcile
