// The rules about partition balancing: a rebalance that does not advance, and brokers that need one.
#include <algorithm>

#include "operator/doctor/rules/rules.h"

namespace penstock::diagnosis {
namespace {

// A rolling restart of a large cluster holds a rebalance back for many minutes.
constexpr std::int64_t kRebalanceWaitMaxMs = std::int64_t{30} * 60 * 1000;
// A smaller difference between brokers comes about by chance when topics are created.
constexpr std::int64_t kReplicaGapMin = 10;

bool has_operator(const Facts& facts) { return facts.resource || facts.is_managed; }

// The console does not know the name of its KafkaCluster, so its commands have placeholders.
std::string kafka_cluster_command(const Case& found, const std::string& verb) {
  return found.now.resource ? found.kubectl(verb + " kafkacluster " + found.now.resource->name)
                            : "kubectl -n NAMESPACE " + verb + " kafkacluster NAME";
}

// A rebalance involves every broker, so any broker that is down or full may be the cause.
void blame_all_brokers(const Case& found, Finding& effect) {
  for (const auto& [id, broker] : found.now.brokers) {
    blame_broker(found, effect, id);
    found.blame(effect, broker_name(id), {"ReplicationThrottled"});
  }
  found.blame(effect, kCluster, {"PartitionsOffline", "PartitionsUnderMinISR", "PartitionsUnderReplicated"});
}

bool has_spare_disk_space(const BrokerFacts& broker) {
  return !broker.is_fenced && std::ranges::any_of(broker.disks, [](const DiskFacts& disk) {
    return disk.total_bytes > 0 && disk.free_bytes > disk.total_bytes / 3;
  });
}

}  // namespace

Remedy continuous_mode_remedy(const Case& found, const std::string& purpose) {
  return {purpose + ", set spec.balancing.mode to Continuous",
          kafka_cluster_command(found, "patch") +
              R"( --type=merge -p '{"spec":{"balancing":{"mode":"Continuous"}}}')"};
}

Remedy leader_elections_remedy(const Case& found) {
  return {
      "The operator evens out traffic only in the mode Continuous, and only with "
      "auto.leader.rebalance.enable. To set both, which causes a rolling restart",
      kafka_cluster_command(found, "patch") +
          R"( --type=merge -p '{"spec":{"balancing":{"mode":"Continuous"},)"
          R"("config":{"auto.leader.rebalance.enable":null}}}')"};
}

void check_rebalance(Case& found) {
  if (!found.now.resource || found.now.resource->is_asleep) return;
  const BalancingStatus& status = found.now.resource->balancing;
  const std::int64_t age_ms = found.now.wall_ms - status.since_ms.value_or(found.now.wall_ms);
  const bool is_stalled = status.state == "Stalled";
  if (!is_stalled && (status.state != "Waiting" || age_ms < kRebalanceWaitMaxMs)) return;
  Finding& finding =
      found.add(is_stalled ? "RebalanceStalled" : "RebalanceWaiting", Severity::kWarning, kCluster,
                is_stalled ? "The partition rebalance has stalled"
                           : "The partition rebalance has been waiting for over 30 minutes");
  finding.evidence = {balancing_state_text(status), remaining_text(status)};
  if (status.since_ms) finding.evidence.push_back("The state has not changed for " + span_text(age_ms));
  finding.remedies = {{"Fix the cause that status.balancing names. The rebalance then continues by itself",
                       found.kubectl(fmt::format("get kafkacluster {} -o jsonpath='{{.status.balancing}}'",
                                                 found.now.resource->name))}};
  blame_all_brokers(found, finding);
}

void check_fault_tolerance(Case& found) {
  const Facts& now = found.now;
  if (!now.resource || !now.resource->fault_tolerance) return;
  const resources::FaultTolerance& status = *now.resource->fault_tolerance;
  const auto is_avoidable = [&now](const resources::DomainLoss& loss) {
    return loss.is_avoidable() || (now.resource->can_spread_quorum && !loss.quorum_domain.empty());
  };
  const bool is_zone = is_avoidable(status.zones);
  const resources::DomainLoss& loss = is_zone ? status.zones : status.nodes;
  if (!is_avoidable(loss)) return;
  const std::string kind = is_zone ? "zone" : "node";
  Finding& finding = found.add("NotFaultTolerant", Severity::kWarning, kCluster,
                               "The cluster would not survive the loss of one " + kind);
  finding.evidence = {loss.describe(kind)};
  const std::string show_status = found.kubectl(
      fmt::format("get kafkacluster {} -o jsonpath='{{.status.balancing}}'", now.resource->name));
  if (status.misplaced_partitions > 0) {
    finding.evidence.push_back(fmt::format("{} could span more zones, and the balancing mode is {}",
                                           counted(status.misplaced_partitions, "partition"),
                                           now.resource->balancing.mode));
    finding.remedies.push_back(
        {"Balancing repairs those partitions, unless its mode is Off or their topics are excluded",
         show_status});
  } else if (loss.partitions > 0) {
    finding.remedies.push_back(
        {"Give these topics more replicas than min.insync.replicas, and run each broker on its own node",
         found.ask("kafka-topics.sh --describe")});
  }
  if (!loss.quorum_domain.empty())
    finding.remedies.push_back(
        {"Move one of the voters to another " + kind,
         found.kubectl("get pods -o wide -l penstock.dev/cluster=" + now.resource->name)});
}

void check_replica_spread(Case& found) {
  const Facts& now = found.now;
  if (now.resource && now.resource->balancing.is_unfinished()) return;
  std::map<std::int32_t, std::int64_t> counts;
  std::int64_t total = 0;
  for (const auto& [name, topic] : now.topics) {
    for (const PartitionFacts& partition : topic.partitions) {
      if (!partition.adding.empty()) return;
      for (const std::int32_t id : partition.replicas) ++counts[id];
      total += std::ssize(partition.replicas);
    }
  }
  const std::int64_t average = total / std::max<std::int64_t>(std::ssize(now.brokers), 1);
  for (const auto& [id, broker] : now.brokers) {
    if (broker.is_fenced || counts[id] * 2 >= average || average - counts[id] < kReplicaGapMin) continue;
    Finding& finding = found.add("ReplicasUneven", Severity::kNote, broker_name(id),
                                 fmt::format("Broker {} has far fewer replicas than the other brokers", id));
    finding.evidence = {
        fmt::format("It has {}, and the average is {}", counted(counts[id], "replica"), average)};
    if (now.resource) {
      const BalancingStatus& status = now.resource->balancing;
      finding.evidence.insert(finding.evidence.end(), status.notes.begin(), status.notes.end());
      if (status.mode != "Continuous")
        finding.remedies.push_back(continuous_mode_remedy(found, "To let the operator even out the brokers"));
    }
    finding.remedies.push_back({"Preview a rebalance", found.ask("penstock rebalance --dry-run")});
  }
}

std::optional<Remedy> disk_relief_remedy(const Case& found, std::int32_t id) {
  const Facts& now = found.now;
  std::vector<std::int32_t> destinations;
  for (const auto& [other, broker] : now.brokers) {
    if (other != id && has_spare_disk_space(broker)) destinations.push_back(other);
  }
  const auto can_move = [&](const PartitionFacts& partition) {
    const auto is_replica = [&](std::int32_t one) { return std::ranges::count(partition.replicas, one) > 0; };
    return is_replica(id) && !std::ranges::all_of(destinations, is_replica);
  };
  const bool has_destination = std::ranges::any_of(
      now.topics, [&](const auto& entry) { return std::ranges::any_of(entry.second.partitions, can_move); });
  if (!has_destination || (now.resource && now.resource->balancing.mode == "Continuous")) return std::nullopt;
  if (has_operator(now))
    return continuous_mode_remedy(found, "To move replicas to brokers with free disk space");
  return Remedy{"Move replicas to brokers with free disk space",
                found.ask("penstock rebalance --balance-disks")};
}

std::optional<Remedy> own_throttle_remedy(const Case& found, std::int64_t rate) {
  // Penstock's rates end in these digits (operator/rebalance/throttle.h), and it restores them if deleted.
  if (rate % 1000 != 937) return std::nullopt;
  if (has_operator(found.now))
    return Remedy{"Raise spec.balancing.bytesPerSecond", kafka_cluster_command(found, "edit")};
  return Remedy{"Stop the rebalance command, and repeat it with its other options and a higher throttle",
                found.ask("penstock rebalance --throttle 50Mi")};
}

}  // namespace penstock::diagnosis
