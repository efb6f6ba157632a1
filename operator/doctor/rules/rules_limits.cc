// The rule for the limits of base/limit_delay.h that are delaying clients or replicas.
#include <algorithm>

#include "base/limit_delay.h"
#include "operator/doctor/rules/rules.h"

namespace penstock::diagnosis {
namespace {

// A limit is reported if its waits add up to this share of the time between the samples.
constexpr double kDelayedShareMin = 0.25;

constexpr std::size_t kTopicRemediesMax = 3;

std::vector<std::string> topics_with_throttled_recovery(const Facts& facts, std::int32_t id, bool is_leader) {
  std::vector<std::string> names;
  for (const auto& [name, topic] : facts.topics) {
    for (std::size_t index = 0; index < topic.partitions.size(); ++index) {
      if (!throttles_recovery(facts, topic, index, id, is_leader)) continue;
      names.push_back(name);
      break;
    }
  }
  return names;
}

// The other brokers usually have rates too, which would delay the next restart.
void add_topic_remedies(const Case& found, const std::vector<std::string>& names, Finding& finding) {
  for (const std::string& name : names) {
    const TopicFacts& topic = found.now.topics.at(name);
    const auto is_moving = [](const PartitionFacts& partition) { return !partition.adding.empty(); };
    if (finding.remedies.size() > kTopicRemediesMax || std::ranges::any_of(topic.partitions, is_moving))
      continue;
    std::string configs =
        topic.leader_throttled_replicas.empty() ? "" : "leader.replication.throttled.replicas,";
    if (!topic.follower_throttled_replicas.empty()) configs += "follower.replication.throttled.replicas,";
    configs.pop_back();
    finding.remedies.push_back(
        {fmt::format("Topic {} is not being reassigned. Stop throttling it on all brokers", name),
         found.ask(fmt::format("kafka-configs.sh --alter --topic {} --delete-config {}", name, configs))});
  }
}

std::string limit_summary(std::int32_t id, const base::LimitDescription& limit) {
  return fmt::format("The limit {} of broker {} is delaying {}",
                     limit.config.empty() ? limit.name : limit.config, id, limit.delayed);
}

// A throttle that delays only a reassignment does what it was set for, so that is a note.
void report_throttle(Case& found, std::int32_t id, const base::LimitDescription& limit,
                     std::string evidence) {
  const bool is_leader = limit.limit == base::Limit::kLeaderReplicationThrottle;
  const std::vector<std::string> topics = topics_with_throttled_recovery(found.now, id, is_leader);
  const bool is_harmful = !topics.empty();
  Finding& finding =
      found.add(is_harmful ? "ReplicaRecoveryThrottled" : "LimitReached",
                is_harmful ? Severity::kWarning : Severity::kNote, broker_name(id), limit_summary(id, limit));
  finding.limit = limit.limit;
  finding.evidence = {std::move(evidence)};
  const BrokerFacts& broker = found.now.brokers.at(id);
  if (const std::int64_t rate = is_leader ? broker.leader_rate : broker.follower_rate; rate >= 0)
    finding.evidence.push_back(fmt::format("The throttle is {}/s", bytes_text(rate)));
  finding.remedies = {throttle_remedy(found, id, is_leader)};
  add_topic_remedies(found, topics, finding);
}

void report_limit(Case& found, std::int32_t id, const base::LimitDescription& limit, std::string evidence) {
  if (limit.limit == base::Limit::kLeaderReplicationThrottle ||
      limit.limit == base::Limit::kFollowerReplicationThrottle)
    return report_throttle(found, id, limit, std::move(evidence));
  if (limit.limit == base::Limit::kRequestMemory && found.has(broker_name(id), {"RequestsWait"})) return;
  Finding& finding = found.add("LimitReached", limit.is_routine ? Severity::kNote : Severity::kWarning,
                               broker_name(id), limit_summary(id, limit));
  finding.limit = limit.limit;
  finding.evidence = {std::move(evidence)};
  if (limit.config.empty()) {
    finding.remedies = {{fmt::format("{}. Then check again", limit.remedy), found.ask("penstock doctor")}};
  } else {
    finding.remedies = {{fmt::format("{}. To see the current value", limit.remedy),
                         found.ask(fmt::format("kafka-configs.sh --describe --all --broker {}", id)) +
                             fmt::format(" | grep {}", limit.config)}};
  }
  found.blame(finding, broker_name(id), {"DiskSlow"});
}

}  // namespace

bool throttles_recovery(const Facts& facts, const TopicFacts& topic, std::size_t index, std::int32_t id,
                        bool is_leader) {
  const PartitionFacts& partition = topic.partitions[index];
  const auto is_recovering = [&](std::int32_t replica) {
    if ((is_leader ? partition.leader : replica) != id) return false;
    const BrokerFacts* broker = facts.broker(replica);
    return broker != nullptr && !broker->is_fenced &&
           std::ranges::count(partition.isr, replica) + std::ranges::count(partition.adding, replica) == 0;
  };
  if (std::ranges::none_of(partition.replicas, is_recovering)) return false;
  const std::string wanted = fmt::format("{}:{}", index, id);
  return std::ranges::any_of(is_leader ? topic.leader_throttled_replicas : topic.follower_throttled_replicas,
                             [&](const std::string& entry) { return entry == "*" || entry == wanted; });
}

Remedy throttle_remedy(const Case& found, std::int32_t id, bool is_leader) {
  const BrokerFacts& broker = found.now.brokers.at(id);
  if (auto own = own_throttle_remedy(found, is_leader ? broker.leader_rate : broker.follower_rate))
    return std::move(*own);
  const base::LimitDescription& limit = base::kLimits[std::to_underlying(
      is_leader ? base::Limit::kLeaderReplicationThrottle : base::Limit::kFollowerReplicationThrottle)];
  const std::string config(limit.config);
  const auto source = broker.config_sources.find(config);
  const bool is_known = source != broker.config_sources.end();
  const bool is_default = is_known && source->second == BrokerFacts::kClusterDefault;
  const bool is_static = is_known && source->second == BrokerFacts::kStatic;
  // A value from server.properties cannot be deleted at run time, but it can be overridden.
  return {
      std::string(limit.remedy),
      found.ask(fmt::format(
          "kafka-configs.sh --alter {} {}",
          is_default ? "--entity-type brokers --entity-default" : fmt::format("--broker {}", id),
          is_static ? fmt::format("--add-config {}={}", config, INT64_MAX) : "--delete-config " + config))};
}

void check_limit_delays(Case& found) {
  for (const auto& [id, broker] : found.now.brokers) {
    const Gauges* earlier = found.earlier_gauges(id);
    if (!broker.gauges || earlier == nullptr || found.between_ms() <= 0) continue;
    for (const base::LimitDescription& limit : base::kLimits) {
      const auto before = earlier->limit_delay_seconds.find(std::string(limit.name));
      const auto now = broker.gauges->limit_delay_seconds.find(std::string(limit.name));
      if (before == earlier->limit_delay_seconds.end() || now == broker.gauges->limit_delay_seconds.end())
        continue;
      const double waiting = (now->second - before->second) * 1000 / static_cast<double>(found.between_ms());
      if (waiting < kDelayedShareMin) continue;
      report_limit(found, id, limit, fmt::format("On average, {:.1f} requests were waiting for it", waiting));
    }
  }
}

}  // namespace penstock::diagnosis
