// The rules about who and what causes load: a client that dominates a saturated broker, and a hot broker.
#include <algorithm>
#include <bit>
#include <cmath>

#include "operator/doctor/rules/rules.h"
#include "operator/rebalance/planner/broker_traffic.h"

namespace penstock::diagnosis {
namespace {

constexpr double kDominantShareMin = 2.0 / 3;
constexpr double kDominantBytesPerSecondMin = 1 << 20;
// Brokers cut names at 255 bytes, and not within a character. A name this long may be incomplete.
constexpr std::size_t kPossiblyCutNameBytes = 252;
// This is well above the planner's own threshold, so that a rebalance ends the finding.
constexpr int kHotBrokerPercent = 25;

struct QuotaDirection {
  bool is_in;
  const char* traffic;
  const char* verb;
  const char* quota;
  const char* field;
};
constexpr QuotaDirection kQuotaDirections[] = {
    {true, "incoming", "sends", "producer_byte_rate", "producerByteRate"},
    {false, "outgoing", "fetches", "consumer_byte_rate", "consumerByteRate"}};

// Returns whether the finding shows a saturation that less traffic in this direction would relieve.
bool shows_saturation(const Finding& finding, bool is_in) {
  using enum base::Limit;
  if (finding.reason == "DiskSlow" || finding.reason == "RequestsWait") return is_in;
  if (finding.reason != "LimitReached") return false;
  if (is_in) return finding.limit == kRequestMemory;
  return finding.limit == kResponseMemory || finding.limit == kDiskReads || finding.limit == kRemoteReads;
}

std::string traffic_rate_text(double bytes_per_second) {
  return bytes_text(std::llround(bytes_per_second)) + "/s";
}

// Returns about half of the rate. A power of two keeps the operator's condition stable while the rate varies.
std::uint64_t suggested_quota(double bytes_per_second) {
  return std::bit_floor(static_cast<std::uint64_t>(std::min(bytes_per_second, 1e12) * 2 / 3));
}

bool can_be_typed(const std::string& name) {
  return !name.empty() && name.size() < kPossiblyCutNameBytes && printable(name) == name;
}

std::optional<Remedy> quota_remedy(const Case& found, const HeaviestClient& client,
                                   const QuotaDirection& direction) {
  const std::uint64_t quota = suggested_quota(client.bytes_per_second);
  const std::string limit = fmt::format("Limit it to {} on each broker", traffic_rate_text(double(quota)));
  const std::optional<ResourceFacts>& resource = found.now.resource;
  if (resource && resource->users.contains(client.principal)) {
    const auto& [ns, name] = resource->users.at(client.principal);
    return Remedy{limit + ". If Git manages the KafkaUser, make the change there",
                  fmt::format(R"(kubectl{} -n {} patch kafkauser {} --type=merge -p '{{"spec":{{"quotas":)"
                              R"({{"{}":{}}}}}}}')",
                              found.kubeconfig(), shell_word(ns), shell_word(name), direction.field, quota)};
  }
  constexpr std::string_view kUserPrefix = "User:";
  if (!client.principal.starts_with(kUserPrefix) || client.principal.size() >= kPossiblyCutNameBytes)
    return std::nullopt;
  const std::string user = client.principal.substr(kUserPrefix.size());
  if (!can_be_typed(user) || (client.is_anonymous() && !can_be_typed(client.client_id))) return std::nullopt;
  // A default quota for users would take precedence over one for a client ID alone. With "=", a name cannot
  // pass for an option.
  const std::string entity = "--user=" + shell_word(user) +
                             (client.is_anonymous() ? " --client=" + shell_word(client.client_id) : "");
  const bool may_have_resource = (resource || found.now.is_managed) && !client.is_anonymous();
  return Remedy{may_have_resource ? fmt::format("{}. If it has a KafkaUser, set spec.quotas.{} there instead",
                                                limit, direction.field)
                                  : limit,
                found.ask(fmt::format("kafka-configs.sh --alter {} --add-config {}={}", entity,
                                      direction.quota, quota))};
}

void check_dominant_client(Case& found, std::int32_t id, const HeaviestClient& client,
                           const QuotaDirection& direction) {
  if (client.bytes_per_second <
      std::max(kDominantBytesPerSecondMin, kDominantShareMin * client.total_bytes_per_second))
    return;
  std::vector<std::size_t> causes;
  Severity severity = Severity::kNote;
  for (std::size_t i = 0; i < found.findings().size(); ++i) {
    const Finding& cause = found.findings()[i];
    if (cause.subject != broker_name(id) || !shows_saturation(cause, direction.is_in)) continue;
    causes.push_back(i);
    severity = std::max(severity, cause.severity);
  }
  if (causes.empty()) return;
  const std::string who = client.is_anonymous() ? fmt::format("Client \"{}\"", client.client_id)
                                                : "Principal " + client.principal;
  Finding& finding = found.add("ClientDominates", severity, broker_name(id),
                               fmt::format("{} causes most of the {} client traffic of saturated broker {}",
                                           who, direction.traffic, id));
  finding.causes = std::move(causes);
  finding.evidence = {fmt::format("It {} {} of the {} of all clients", direction.verb,
                                  traffic_rate_text(client.bytes_per_second),
                                  traffic_rate_text(client.total_bytes_per_second)),
                      fmt::format("The quota {} would limit it", direction.quota)};
  if (!client.is_anonymous())
    finding.evidence.push_back(fmt::format("Its busiest client ID is \"{}\"", client.client_id));
  if (auto remedy = quota_remedy(found, client, direction)) finding.remedies.push_back(std::move(*remedy));
  finding.remedies.push_back(
      {"Watch the broker's clients", found.ask(fmt::format("penstock top clients --broker {} --sort {}", id,
                                                           direction.is_in ? "in" : "out"))});
}

// Returns nothing while partitions move or lack a leader, because the traffic is about to shift.
std::optional<planner::Snapshot> traffic_snapshot(const Facts& now) {
  const auto whole = [](double rate) { return std::llround(std::clamp(rate, 0.0, 1e11)); };
  planner::Snapshot snapshot{.traffic = planner::TrafficState::kKnown};
  for (const auto& [id, broker] : now.brokers) snapshot.brokers.push_back({.id = id});
  for (const auto& [name, topic] : now.topics) {
    std::vector<planner::Partition> busy;
    for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
      const PartitionFacts& partition = topic.partitions[index];
      if (!partition.adding.empty() || partition.leader < 0) return std::nullopt;
      const auto measured = now.sustained_traffic.find({name, index});
      if (measured == now.sustained_traffic.end()) continue;
      planner::PartitionTraffic traffic{
          whole(measured->second.bytes_in), whole(measured->second.leader_bytes_out), {}};
      for (const auto& [id, rate] : measured->second.zone_bytes_out)
        traffic.zone_bytes_out.emplace_back(id, whole(rate));
      busy.push_back({.index = index,
                      .leader = partition.leader,
                      .replicas = partition.replicas,
                      .isr = partition.isr,
                      .traffic = std::move(traffic)});
    }
    if (!busy.empty()) snapshot.topics.push_back({.name = name, .partitions = std::move(busy)});
  }
  return snapshot;
}

void report_hot_broker(Case& found, const planner::BrokerTraffic& broker) {
  const std::string partition = partition_name({broker.topic, broker.partition});
  const bool is_one = broker.is_caused_by_one_partition;
  Finding& finding = found.add("HotBroker", Severity::kNote, broker_name(broker.id),
                               fmt::format("Broker {} has much more traffic than the average broker{}",
                                           broker.id, is_one ? ", because of partition " + partition : ""));
  finding.evidence = {
      fmt::format("It sustains {}/s with replication, and the average is {}/s",
                  bytes_text(broker.bytes_per_second), bytes_text(broker.mean_bytes_per_second)),
      fmt::format("Its busiest partition, {}, accounts for {}/s", partition,
                  bytes_text(broker.partition_bytes_per_second))};
  if (is_one) {
    finding.remedies.push_back(
        {fmt::format(
             "A rebalance cannot split a partition. Add partitions to topic {}, or use keys that spread "
             "more evenly. To compare the partitions",
             broker.topic),
         found.ask("penstock top partitions")});
    found.blame(finding, "partition " + partition, {"HotPartition"});
  } else if (found.now.resource || found.now.is_managed) {
    finding.remedies.push_back(continuous_mode_remedy(found, "To let the operator even out the traffic"));
  } else {
    finding.remedies.push_back({"Even out the traffic. The command shows its plan and asks before it starts",
                                found.ask("penstock rebalance")});
  }
  for (const auto& [id, other] : found.now.brokers) found.blame(finding, broker_name(id), {"LeadersUneven"});
}

}  // namespace

HeaviestClient heaviest_client(const std::vector<view::ClientTraffic>& clients,
                               double view::TrafficRates::* rate) {
  struct Sum {
    double bytes = 0;
    const view::ClientTraffic* busiest = nullptr;
  };
  std::map<std::pair<std::string_view, std::string_view>, Sum> sums;
  HeaviestClient heaviest;
  for (const view::ClientTraffic& client : clients) {
    heaviest.total_bytes_per_second += client.rates.*rate;
    // No quota applies to the nodes.
    if (client.principal.empty() || client.principal.starts_with("Node:")) continue;
    const bool is_anonymous = client.principal == HeaviestClient::kAnonymous;
    Sum& sum = sums[{client.principal, is_anonymous ? std::string_view(client.client_id) : ""}];
    sum.bytes += client.rates.*rate;
    if (sum.busiest == nullptr || client.rates.*rate > sum.busiest->rates.*rate) sum.busiest = &client;
    if (sum.bytes <= heaviest.bytes_per_second) continue;
    heaviest.principal = client.principal;
    heaviest.client_id = sum.busiest->client_id;
    heaviest.bytes_per_second = sum.bytes;
  }
  return heaviest;
}

void check_dominant_clients(Case& found) {
  for (const auto& [id, broker] : found.now.brokers) {
    for (const QuotaDirection& direction : kQuotaDirections)
      check_dominant_client(found, id, direction.is_in ? broker.top_producer : broker.top_consumer,
                            direction);
  }
}

void check_hot_brokers(Case& found) {
  const Facts& now = found.now;
  if (now.sustained_traffic.empty() || !now.unlisted_topics.empty() || now.is_balanced_continuously) return;
  if (now.resource &&
      (now.resource->balancing.mode == "Continuous" || now.resource->balancing.is_unfinished()))
    return;
  const std::optional<planner::Snapshot> snapshot = traffic_snapshot(now);
  if (!snapshot) return;
  for (const planner::BrokerTraffic& broker :
       planner::traffic_by_broker(*snapshot, {.traffic_start_percent = kHotBrokerPercent})) {
    if (broker.is_hot) report_hot_broker(found, broker);
  }
}

}  // namespace penstock::diagnosis
