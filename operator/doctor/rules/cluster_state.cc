#include "operator/doctor/rules/cluster_state.h"

#include <algorithm>
#include <map>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "kafka/client/cluster.h"
#include "operator/doctor/rules/facts.h"
#include "operator/doctor/rules/words.h"
#include "operator/kube/object/object.h"

namespace penstock::diagnosis {
namespace {

constexpr const char* kStaleMetadata = "the brokers' metadata is not updated without an active controller";
constexpr const char* kMayNotDescribeCluster = "this user is not authorized to describe the cluster";

void count_partition(view::Health health, PartitionCounts& counts) {
  counts.offline += health == view::Health::kOffline;
  counts.under_min_isr += health == view::Health::kUnderMinIsr;
  counts.under_replicated += health == view::Health::kUnderReplicated;
  counts.reassigning += health == view::Health::kMoving;
}

// Problems that were seen stay, but without any, a part that was not seen makes the counts unknown.
void doubt_partitions(ClusterState& state, const std::string& why) {
  const auto& counts = state.partitions;
  if (counts && counts->offline + counts->under_min_isr + counts->under_replicated == 0)
    state.partitions = std::unexpected(why);
}

// Returns why the partitions may not be as the metadata describes them.
std::optional<std::string> why_stale(const view::Cluster& cluster) {
  if (cluster.lacks_controller) return kStaleMetadata;
  for (const view::Topic& topic : cluster.topics) {
    if (std::ranges::any_of(topic.partitions, &view::Partition::is_stale))
      return "the metadata lists replicas as in sync whose brokers do not respond";
  }
  return std::nullopt;
}

std::string hidden_topics_text(std::int64_t count) {
  return "this user is not authorized to describe " + counted(count, "topic");
}

}  // namespace

ClusterState ClusterState::unknown(const std::string& why) {
  return {std::unexpected(why), std::unexpected(why), std::unexpected(why)};
}

ClusterState state_of(const view::Cluster& cluster) {
  ClusterState state{.has_controller = std::unexpected(kMayNotDescribeCluster)};
  std::set<std::string_view> hidden;
  for (const view::Broker& broker : cluster.brokers) {
    if (broker.is_down()) state.down_brokers->push_back(broker.id);
    for (const view::LogDir& dir : broker.log_dirs) {
      for (const view::ReplicaSize& one : dir.replicas)
        if (cluster.topic(one.where.topic) == nullptr) hidden.insert(one.where.topic);
    }
  }
  if (cluster.quorum) state.has_controller = cluster.quorum->leader >= 0;
  if (const auto gap = std::ranges::find(cluster.gaps, "quorum", &view::Gap::what); gap != cluster.gaps.end())
    state.has_controller =
        cluster.lacks_controller ? Observed<bool>(false) : std::unexpected(gap->why.what());
  for (const view::Topic& topic : cluster.topics) {
    for (const view::Partition& partition : topic.partitions)
      count_partition(topic.health_of(partition), *state.partitions);
  }
  if (const auto why = why_stale(cluster)) doubt_partitions(state, *why);
  if (!hidden.empty()) doubt_partitions(state, hidden_topics_text(std::ssize(hidden)));
  return state;
}

ClusterState state_of(const Facts& before, const Facts& now) {
  if (!now.is_reached) return ClusterState::unknown("no broker was reachable");
  const auto reason = [&now](std::string_view what) {
    const auto found = std::ranges::find(now.unseen, what, &Unseen::what);
    return std::unexpected(found == now.unseen.end() ? "no broker has reported it" : found->why);
  };
  ClusterState state{.has_controller = now.quorum.state == QuorumFacts::kLed};
  if (now.quorum.state == QuorumFacts::kNotAsked) state.has_controller = reason(kQuorumCheck);
  for (const auto& [id, broker] : now.brokers) {
    if (broker.is_fenced || broker.contact.outcome > Contact::kAnswers) state.down_brokers->push_back(id);
  }
  for (const auto& [name, topic] : now.topics) {
    for (const PartitionFacts& one : topic.partitions) {
      const view::Partition partition{.leader = one.leader < 0 ? std::nullopt : std::optional(one.leader),
                                      .replicas = one.replicas,
                                      .in_sync = one.isr,
                                      .adding = one.adding};
      count_partition(view::Topic{.min_isr = std::max(topic.min_isr, 1)}.health_of(partition),
                      *state.partitions);
    }
  }
  if (!now.has_topics) state.partitions = reason(kTopicsCheck);
  if (state.has_controller == false) doubt_partitions(state, kStaleMetadata);
  const auto hidden = std::ranges::count_if(
      now.unlisted_topics, [&](const std::string& name) { return before.unlisted_topics.contains(name); });
  if (hidden > 0) doubt_partitions(state, hidden_topics_text(hidden));
  return state;
}

ClusterState state_in_status(const nlohmann::json& status, bool is_operator_stopped) {
  if (is_operator_stopped) return ClusterState::unknown(kOperatorStopped);
  ClusterState state = ClusterState::unknown("the operator has not reported it");
  for (const nlohmann::json& broker : kube::list_at(status, "/brokers")) {
    if (!state.down_brokers) state.down_brokers.emplace();
    if (!kube::flag_at(broker, "/ready"))
      state.down_brokers->push_back(kube::int_at(broker, "/id").value_or(-1));
  }
  const auto controller = kube::int_at(status, "/controllerId");
  if (!controller) return state;
  state.has_controller = *controller >= 0;
  // In the status, each count includes the worse states.
  const std::int64_t offline = kube::number_at(status, "/offlinePartitions", 0);
  const std::int64_t under_min_isr = kube::number_at(status, "/underMinISRPartitions", 0);
  const std::int64_t under_replicated = kube::number_at(status, "/underReplicatedPartitions", 0);
  state.partitions = {offline, under_min_isr, std::max<std::int64_t>(under_replicated - under_min_isr, 0)};
  if (*controller < 0) doubt_partitions(state, kStaleMetadata);
  return state;
}

std::string_view level_name(Level level) {
  constexpr std::string_view kNames[] = {"healthy", "unknown", "warning", "critical"};
  return kNames[static_cast<int>(level)];
}

Verdict judge(const ClusterState& state) {
  std::multimap<Level, std::string, std::greater<>> statements;
  if (state.has_controller == false)
    statements.emplace(Level::kCritical, "The metadata quorum has no leader, so no partition can fail over");
  if (state.down_brokers && !state.down_brokers->empty()) {
    const bool is_one = state.down_brokers->size() == 1;
    statements.emplace(Level::kWarning,
                       fmt::format("{} {} {} down", is_one ? "Broker" : "Brokers",
                                   fmt::join(*state.down_brokers, ", "), is_one ? "is" : "are"));
  }
  const auto add_count = [&](Level level, std::int64_t count, std::string_view text) {
    if (count > 0)
      statements.emplace(
          level, fmt::format("{} {} {}", counted(count, "partition"), count == 1 ? "is" : "are", text));
  };
  const PartitionCounts counts = state.partitions.value_or(PartitionCounts());
  add_count(Level::kCritical, counts.offline, "offline");
  add_count(Level::kCritical, counts.under_min_isr, "below min ISR and rejecting acks=all writes");
  add_count(Level::kWarning, counts.under_replicated, "under-replicated");
  add_count(Level::kHealthy, counts.reassigning, "being reassigned");
  std::map<std::string, std::vector<std::string_view>> unknown_by_reason;
  if (!state.down_brokers) unknown_by_reason[state.down_brokers.error()].push_back("the brokers");
  if (!state.has_controller) unknown_by_reason[state.has_controller.error()].push_back("the metadata quorum");
  if (!state.partitions) unknown_by_reason[state.partitions.error()].push_back("the partitions");
  for (const auto& [why, parts] : unknown_by_reason)
    statements.emplace(
        Level::kUnknown,
        fmt::format("The state of {} is unknown: {}",
                    parts.size() == 3 ? "the cluster" : fmt::to_string(fmt::join(parts, " and ")), why));
  Verdict verdict{statements.empty() ? Level::kHealthy : statements.begin()->first};
  for (auto& [level, text] : statements) verdict.statements.push_back(std::move(text));
  return verdict;
}

std::vector<std::string> metadata_caveats(const view::Cluster& cluster) {
  // Only the active controller can list the reassignments.
  ClusterState state{.has_controller = !cluster.lacks_controller};
  const auto gap = std::ranges::find(cluster.gaps, "moves", &view::Gap::what);
  if (gap != cluster.gaps.end() && !cluster.lacks_controller) {
    state.has_controller = std::unexpected(
        gap->why.code() == base::Errc::kPermissionDenied ? kMayNotDescribeCluster : gap->why.what());
  }
  if (const auto why = why_stale(cluster)) doubt_partitions(state, *why);
  return judge(state).statements;
}

}  // namespace penstock::diagnosis
