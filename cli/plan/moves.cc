#include "cli/plan/moves.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "cli/framework/words.h"
#include "cli/plan/steps.h"
#include "cli/reassign/snapshot.h"
#include "cli/rebalance/exclusions.h"
#include "cli/rebalance/preview.h"
#include "operator/rebalance/snapshot.h"
#include "operator/resources/values/quantity.h"

namespace penstock::plan {

namespace {

using resources::BalancingMode;

struct ClusterChange {
  std::set<std::int32_t> leaving;
  std::vector<std::optional<std::int64_t>> new_volumes;  // It has the volume size of each new broker.
  BalancingMode mode = BalancingMode::kOff;
  bool rebalances = false;

  bool is_scaling() const { return !leaving.empty() || !new_volumes.empty(); }
};

// The StatefulSets have been read only if the manifests contain the KafkaCluster.
ClusterChange cluster_change_of(const Target& target) {
  ClusterChange change;
  const resources::KafkaCluster& after = *target.parsed;
  const auto before = resources::KafkaCluster::parse(target.live.resource);
  if (!before || target.live.sets.empty() || after.is_suspended || after.is_hibernated) return change;
  const resources::ClusterIdentity identity = live_identity(target.live, *before);
  for (const resources::Pool& pool : after.pools) {
    if (!pool.has_brokers) continue;
    const resources::PoolPlan live = live_pool_plan(target.live, after, pool.name);
    for (const auto& node :
         nodes_between(after.meta, identity.node_id_base, live, pool.replicas, live.replicas))
      change.leaving.insert(node.id);
    std::optional<std::int64_t> volume;
    if (const auto size = resources::parse_quantity(pool.volume_size); size && *size < 1e18)
      volume = static_cast<std::int64_t>(*size);
    // A new PVC grows to the size of its peers. The status has that size only for spec.storage.
    const auto peers = resources::parse_quantity(kube::text_at(target.live.resource, "/status/volumeSize"));
    const double grown =
        std::min(peers.value_or(0), resources::parse_quantity(pool.max_volume_size).value_or(0));
    if (volume && pool.storage_field == "spec.storage" && grown < 1e18)
      volume = std::max(*volume, static_cast<std::int64_t>(grown));
    for (std::int32_t i = live.replicas; i < pool.replicas; ++i) change.new_volumes.push_back(volume);
  }
  change.mode = after.balancing.mode;
  const bool has_new_exclusions = change.mode == BalancingMode::kContinuous &&
                                  after.balancing.excluded_topics != before->balancing.excluded_topics;
  change.rebalances = change.mode != BalancingMode::kOff &&
                      (change.is_scaling() || has_new_exclusions || change.mode != before->balancing.mode);
  return change;
}

// Pods are spread over the racks, so a new broker probably lands in the rack that has the fewest.
std::string rack_with_fewest_brokers(const planner::Snapshot& snapshot) {
  std::map<std::string, int> counts;
  for (const planner::Broker& broker : snapshot.brokers)
    counts[broker.rack] += broker.state == planner::BrokerState::kLeaving ? 0 : 1;
  const auto fewest = std::ranges::min_element(counts, {}, [](const auto& entry) { return entry.second; });
  return fewest == counts.end() ? "" : fewest->first;
}

// Returns the replication factor that the operator gives a topic, if it sets one.
std::optional<std::int32_t> planned_factor(const Target& target, const view::Topic& topic, bool is_scaling) {
  const std::int32_t brokers = target.parsed->brokers();
  if (is_scaling && reconcile::is_internal_topic(topic.name)) {
    const std::size_t raised = std::max(topic.replication_factor(), reconcile::kRaisedReplicas);
    return std::min(static_cast<std::int32_t>(raised), brokers);
  }
  const auto asked = target.factors.find(topic.name);
  return asked == target.factors.end() ? std::nullopt : std::optional(asked->second);
}

// The operator waits until the cluster is healthy, so brokers that are down now count as available.
planner::Snapshot snapshot_after(const Target& target, const ClusterChange& change) {
  const view::Cluster& cluster = target.live.kafka->cluster;
  planner::Snapshot snapshot = reassign::snapshot_of(cluster);
  if (change.rebalances) reconcile::add_traffic(target.live.kafka->traffic, snapshot);
  std::erase_if(snapshot.brokers, [&](const planner::Broker& broker) {
    return broker.state == planner::BrokerState::kFenced && cluster.broker(broker.id)->replicas == 0;
  });
  for (planner::Broker& broker : snapshot.brokers) {
    broker.state =
        change.leaving.contains(broker.id) ? planner::BrokerState::kLeaving : planner::BrokerState::kActive;
  }
  std::int32_t next_id = cluster.brokers.empty() ? 0 : cluster.brokers.back().id + 1;
  for (const std::optional<std::int64_t>& volume : change.new_volumes)
    snapshot.brokers.push_back(
        {.id = next_id++, .rack = rack_with_fewest_brokers(snapshot), .capacity_bytes = volume});
  for (planner::Topic& topic : snapshot.topics) {
    topic.replication_factor = planned_factor(target, *cluster.topic(topic.name), change.is_scaling());
    topic.is_excluded = reconcile::is_excluded_topic(target.parsed->balancing.excluded_topics, topic.name);
    std::ranges::for_each(topic.partitions, reassign::assume_healthy);
  }
  return snapshot;
}

bool changes_a_factor(const Target& target) {
  return std::ranges::any_of(target.factors, [&](const auto& asked) {
    const view::Topic* topic = target.live.kafka->cluster.topic(asked.first);
    return topic != nullptr && std::ranges::any_of(topic->partitions, [&](const view::Partition& partition) {
             return std::ssize(partition.replicas) - std::ssize(partition.removing) != asked.second;
           });
  });
}

// Sums up copies. The busiest sender or receiver determines how long they take under the throttle.
class MoveTally {
 public:
  void add(const planner::Move& move, std::span<const std::int32_t> destinations,
           std::optional<std::int64_t> size_bytes) {
    ++totals_.moves;
    totals_.copies += std::ssize(destinations);
    if (!destinations.empty() && !size_bytes) totals_.bytes.reset();
    for (const std::int32_t id : destinations) {
      if (!totals_.bytes) return;
      *totals_.bytes += *size_bytes;
      received_[id] += *size_bytes;
      sent_[move.before.front()] += *size_bytes;
      busiest_bytes_ = std::max({busiest_bytes_, received_[id], sent_[move.before.front()]});
    }
  }

  MoveTotals totals(std::int64_t bytes_per_second) const {
    MoveTotals totals = totals_;
    totals.bytes_per_second = bytes_per_second;
    totals.seconds = busiest_bytes_ == 0 ? 0 : (busiest_bytes_ - 1) / bytes_per_second + 1;
    return totals;
  }

 private:
  MoveTotals totals_;
  std::map<std::int32_t, std::int64_t> sent_, received_;
  std::int64_t busiest_bytes_ = 0;
};

void attribute_moves(const Target& target, const planner::Plan& planned, PredictedMoves& predicted) {
  MoveTally of_cluster;
  std::map<std::string, MoveTally> of_topics;
  for (const planner::Move& move : planned.moves) {
    const auto size_bytes = target.live.kafka->cluster.topic(move.topic)->partition(move.partition)->bytes();
    const bool is_for_topic =
        target.factors.contains(move.topic) && move.replicas.size() != move.before.size();
    const std::size_t raised_by = is_for_topic && move.replicas.size() > move.before.size()
                                      ? move.replicas.size() - move.before.size()
                                      : 0;
    const std::span<const std::int32_t> adding(move.adding);
    if (is_for_topic) of_topics[move.topic].add(move, adding.first(raised_by), size_bytes);
    if (!is_for_topic || adding.size() > raised_by)
      of_cluster.add(move, adding.subspan(raised_by), size_bytes);
  }
  const std::int64_t rate = target.parsed->balancing.bytes_per_second;
  predicted.cluster = of_cluster.totals(rate);
  for (const auto& [name, tally] : of_topics) predicted.topics[name] = tally.totals(rate);
}

// Returns why the operator would refuse to remove brokers, if it would.
std::optional<std::string> scale_down_refusal(const Target& target) {
  for (const view::Topic& topic : target.live.kafka->cluster.topics) {
    const auto live = static_cast<std::int32_t>(topic.replication_factor());
    const std::int32_t factor = std::min(live, planned_factor(target, topic, true).value_or(live));
    if (factor <= target.parsed->brokers()) continue;
    return fmt::format(
        "topic {} has {} replicas, more than the number of brokers that would remain; lower its replication "
        "factor first, or keep more brokers",
        topic.name, factor);
  }
  return std::nullopt;
}

std::string cause_of_moves(const PredictedMoves& predicted) {
  if (!predicted.leaving.empty()) {
    return fmt::format("partitions are reassigned away from the removed {} {}",
                       predicted.leaving.size() == 1 ? "broker" : "brokers",
                       fmt::join(predicted.leaving, ", "));
  }
  if (!predicted.rebalances) return "the replication factor of internal topics increases";
  return predicted.joining > 0 ? "partitions are rebalanced onto the new brokers"
                               : "partitions are rebalanced";
}

// Checks the exclusions if the manifests change them or cause a rebalance.
void add_exclusion_notes(const Target& target, Steps& steps) {
  constexpr const char* kField = "/spec/balancing/excludedTopics";
  const bool is_changed =
      kube::value_at(target.live.resource, kField) != kube::value_at(target.after, kField);
  if (!target.live.kafka || !(is_changed || target.moves.rebalances)) return;
  for (const std::string& pattern :
       cli::unmatched_exclusions(target.parsed->balancing.excluded_topics, target.live.kafka->cluster.topics))
    steps.push_back(
        {Effect::kNote, "spec.balancing.excludedTopics: " + cli::unmatched_exclusion_text(pattern)});
}

}  // namespace

PredictedMoves predict_moves(const Target& target) {
  PredictedMoves predicted;
  if (!target.parsed) return predicted;
  const ClusterChange change = cluster_change_of(target);
  predicted.leaving = change.leaving;
  predicted.joining = static_cast<std::int32_t>(change.new_volumes.size());
  predicted.is_balancing_off = change.mode == BalancingMode::kOff;
  predicted.rebalances = change.rebalances;
  if (!target.live.kafka || !(change.is_scaling() || change.rebalances || changes_a_factor(target)))
    return predicted;
  const planner::Snapshot snapshot = snapshot_after(target, change);
  predicted.guesses_racks = predicted.joining > 0 && !snapshot.brokers.back().rack.empty();
  const planner::Plan planned =
      planner::plan(snapshot, !change.rebalances                          ? planner::Options::required_only()
                              : change.mode == BalancingMode::kContinuous ? planner::Options::continuous()
                                                                          : planner::Options::on_scale());
  attribute_moves(target, planned, predicted);
  for (const planner::BrokerLoad& load : planned.brokers) {
    predicted.peak_traffic_before = std::max(predicted.peak_traffic_before, load.traffic_before);
    predicted.peak_traffic_after = std::max(predicted.peak_traffic_after, load.traffic_after);
  }
  for (const planner::Note& note : planned.notes) {
    if (note.kind != planner::NoteKind::kUnknownSizes) predicted.notes.push_back(note.message);
  }
  return predicted;
}

Step move_step(const std::string& prefix, const MoveTotals& totals) {
  Step step{.effect = Effect::kMove, .bytes = totals.bytes, .moves = totals.moves};
  step.text = fmt::format("{}{}, {} to copy, {}", prefix, cli::counted(totals.moves, "move"),
                          cli::counted(totals.copies, "replica"),
                          totals.bytes ? cli::size_text(totals.bytes) : "size unknown");
  if (totals.bytes) step.seconds = totals.seconds;
  if (totals.bytes > 0)
    step.text += ", " + cli::throttled_time_text(totals.seconds, totals.bytes_per_second) +
                 ", assuming no writes and no manually set throttle";
  return step;
}

void add_move_steps(const Target& target, Steps& steps) {
  const PredictedMoves& predicted = target.moves;
  add_exclusion_notes(target, steps);
  if (predicted.joining > 0 && predicted.is_balancing_off && predicted.leaving.empty()) {
    steps.push_back(
        {Effect::kNote,
         "new brokers start empty, because balancing is off; set spec.balancing.mode to OnScale to "
         "move partitions onto them"});
  }
  if (predicted.leaving.empty() && predicted.joining == 0 && !predicted.rebalances) return;
  const std::string cause = cause_of_moves(predicted);
  if (!target.live.kafka) {
    if (!predicted.leaving.empty() || predicted.rebalances)
      steps.push_back({Effect::kMove, cause + "; the amount of data is unknown"});
    return;
  }
  if (const auto refusal = predicted.leaving.empty() ? std::nullopt : scale_down_refusal(target))
    return steps.push_back({Effect::kRefusal, *refusal});
  if (predicted.cluster.copies > 0) {
    steps.push_back(move_step(cause + ": ", predicted.cluster));
    if (predicted.guesses_racks)
      steps.push_back(
          {Effect::kNote, "this assumes that new brokers join the racks with the fewest brokers"});
  } else if (predicted.cluster.moves > 0) {
    steps.push_back({.effect = Effect::kChange,
                     .text = fmt::format("the replica lists of {} change, and no data is copied",
                                         cli::counted(predicted.cluster.moves, "partition")),
                     .moves = predicted.cluster.moves});
  }
  if (predicted.peak_traffic_before != predicted.peak_traffic_after) {
    steps.push_back({Effect::kNote, fmt::format("the traffic of the busiest broker goes from {}/s to {}/s",
                                                cli::size_text(predicted.peak_traffic_before),
                                                cli::size_text(predicted.peak_traffic_after))});
  }
  for (const std::string& note : predicted.notes) steps.push_back({Effect::kNote, note});
}

}  // namespace penstock::plan
