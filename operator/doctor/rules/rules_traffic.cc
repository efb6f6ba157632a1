// The rules about who and what causes load: a client that dominates a saturated broker, and a hot broker.
#include <algorithm>
#include <bit>
#include <cmath>

#include "operator/doctor/rules/rules.h"
#include "operator/rebalance/planner/broker_traffic.h"

namespace penstock::diagnosis {
namespace {

constexpr double kDominantShareMin = 2.0 / 3;
// Handling a request takes roughly as much CPU time as transferring this many bytes.
constexpr double kBytesPerRequestOfCpu = 10'000;
constexpr double kSaturatedReactorShareMin = 0.85;
// request_percentage covers only a part of a reactor's time, so this is about half of a dominant client's.
constexpr std::uint64_t kRequestPercentagePerReactor = 25;
// Brokers cut names at 255 bytes, and not within a character. A name this long may be incomplete.
constexpr std::size_t kPossiblyCutNameBytes = 252;
// This is well above the planner's own threshold, so that a rebalance ends the finding.
constexpr int kHotBrokerPercent = 25;

struct LoadKind {
  ClientLoad load;
  double (*weight_of)(const view::TrafficRates& rates);
  double weight_min;  // A lighter client is not the reason for a saturation.
  const char* name;
  const char* top_order;
  const char* quota;
  const char* field;
};
constexpr LoadKind kLoadKinds[] = {
    {ClientLoad::kBytesIn, [](const view::TrafficRates& rates) { return rates.bytes_in; }, 1 << 20,
     "incoming client traffic", "in", "producer_byte_rate", "producerByteRate"},
    {ClientLoad::kBytesOut, [](const view::TrafficRates& rates) { return rates.bytes_out; }, 1 << 20,
     "outgoing client traffic", "out", "consumer_byte_rate", "consumerByteRate"},
    {ClientLoad::kCpu,
     [](const view::TrafficRates& rates) { return rates.requests + rates.bytes() / kBytesPerRequestOfCpu; },
     2'000, "request load", "requests", "request_percentage", "requestPercentage"}};

// Describes a saturation that a quota for the dominant client would relieve.
struct Saturation {
  Severity severity = Severity::kNote;
  std::vector<std::size_t> causes{};
  std::vector<std::string> evidence{};
  std::uint64_t quota = 0;
  std::string quota_text{};
};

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

std::optional<Saturation> byte_saturation(const Case& found, std::int32_t id, const HeaviestClient& client,
                                          const LoadKind& kind) {
  const bool is_in = kind.load == ClientLoad::kBytesIn;
  Saturation saturation;
  for (std::size_t i = 0; i < found.findings().size(); ++i) {
    const Finding& cause = found.findings()[i];
    if (cause.subject != broker_name(id) || !shows_saturation(cause, is_in)) continue;
    saturation.causes.push_back(i);
    saturation.severity = std::max(saturation.severity, cause.severity);
  }
  if (saturation.causes.empty()) return std::nullopt;
  saturation.evidence = {fmt::format("It {} {} of the {} of all clients", is_in ? "sends" : "fetches",
                                     traffic_rate_text(kind.weight_of(client.rates)),
                                     traffic_rate_text(kind.weight_of(client.total)))};
  saturation.quota = suggested_quota(kind.weight_of(client.rates));
  saturation.quota_text = traffic_rate_text(static_cast<double>(saturation.quota));
  return saturation;
}

// One reactor serves a connection, so a client can saturate it while the others are idle.
std::optional<Saturation> cpu_saturation(const Case& found, std::int32_t id, const HeaviestClient& client) {
  const std::optional<Gauges>& now = found.now.brokers.at(id).gauges;
  const Gauges* earlier = found.earlier_gauges(id);
  if (!now || earlier == nullptr || now->reactors_read_ms <= earlier->reactors_read_ms) return std::nullopt;
  const double seconds = static_cast<double>(now->reactors_read_ms - earlier->reactors_read_ms) / 1000;
  std::uint64_t saturated = 0;
  for (const auto& [reactor, cpu_seconds] : now->reactor_cpu_seconds) {
    const auto before = earlier->reactor_cpu_seconds.find(reactor);
    saturated += before != earlier->reactor_cpu_seconds.end() &&
                 cpu_seconds - before->second >= kSaturatedReactorShareMin * seconds;
  }
  if (saturated == 0) return std::nullopt;
  const std::uint64_t quota = saturated * kRequestPercentagePerReactor;
  return Saturation{
      .severity = Severity::kWarning,
      .evidence = {fmt::format("It sends {:.0f} of the {:.0f} requests per second of all clients, and "
                               "transfers {} of their {}",
                               client.rates.requests, client.total.requests,
                               traffic_rate_text(client.rates.bytes()),
                               traffic_rate_text(client.total.bytes())),
                   fmt::format("The CPU usage of {} of {} is at least {:.0f}%", saturated,
                               counted(std::ssize(now->reactor_cpu_seconds), "reactor thread"),
                               kSaturatedReactorShareMin * 100)},
      .quota = quota,
      .quota_text = fmt::format("{}% of one thread's time", quota)};
}

bool can_be_typed(const std::string& name) {
  return !name.empty() && name.size() < kPossiblyCutNameBytes && printable(name) == name;
}

std::optional<Remedy> quota_remedy(const Case& found, const HeaviestClient& client, const LoadKind& kind,
                                   const Saturation& saturation) {
  const std::uint64_t quota = saturation.quota;
  const std::string limit = fmt::format("Limit it to {} on each broker", saturation.quota_text);
  const std::optional<ResourceFacts>& resource = found.now.resource;
  if (resource && resource->users.contains(client.principal)) {
    const auto& [ns, name] = resource->users.at(client.principal);
    return Remedy{limit + ". If Git manages the KafkaUser, make the change there",
                  fmt::format(R"(kubectl{} -n {} patch kafkauser {} --type=merge -p '{{"spec":{{"quotas":)"
                              R"({{"{}":{}}}}}}}')",
                              found.kubeconfig(), shell_word(ns), shell_word(name), kind.field, quota)};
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
  return Remedy{
      may_have_resource
          ? fmt::format("{}. If it has a KafkaUser, set spec.quotas.{} there instead", limit, kind.field)
          : limit,
      found.ask(fmt::format("kafka-configs.sh --alter {} --add-config {}={}", entity, kind.quota, quota))};
}

void check_dominant_client(Case& found, std::int32_t id, const HeaviestClient& client, const LoadKind& kind) {
  if (kind.weight_of(client.rates) <
      std::max(kind.weight_min, kDominantShareMin * kind.weight_of(client.total)))
    return;
  const std::optional<Saturation> saturation = kind.load == ClientLoad::kCpu
                                                   ? cpu_saturation(found, id, client)
                                                   : byte_saturation(found, id, client, kind);
  if (!saturation) return;
  const std::string who = client.is_anonymous() ? fmt::format("Client \"{}\"", client.client_id)
                                                : "Principal " + client.principal;
  Finding& finding =
      found.add("ClientDominates", saturation->severity, broker_name(id),
                fmt::format("{} causes most of the {} of saturated broker {}", who, kind.name, id));
  finding.causes = saturation->causes;
  finding.evidence = saturation->evidence;
  finding.evidence.push_back(fmt::format("The quota {} would limit it", kind.quota));
  if (!client.is_anonymous())
    finding.evidence.push_back(fmt::format("Its busiest client ID is \"{}\"", client.client_id));
  if (auto remedy = quota_remedy(found, client, kind, *saturation))
    finding.remedies.push_back(std::move(*remedy));
  finding.remedies.push_back(
      {"Watch the broker's clients",
       found.ask(fmt::format("penstock top clients --broker {} --sort {}", id, kind.top_order))});
}

HeaviestClient heaviest_client(const std::vector<view::ClientTraffic>& clients, const LoadKind& kind) {
  struct Sum {
    view::TrafficRates rates;
    const view::ClientTraffic* busiest = nullptr;
  };
  std::map<std::pair<std::string_view, std::string_view>, Sum> sums;
  HeaviestClient heaviest;
  for (const view::ClientTraffic& client : clients) {
    heaviest.total += client.rates;
    // No quota applies to the nodes.
    if (client.principal.empty() || client.principal.starts_with("Node:")) continue;
    const bool is_anonymous = client.principal == HeaviestClient::kAnonymous;
    Sum& sum = sums[{client.principal, is_anonymous ? std::string_view(client.client_id) : ""}];
    sum.rates += client.rates;
    if (sum.busiest == nullptr || kind.weight_of(client.rates) > kind.weight_of(sum.busiest->rates))
      sum.busiest = &client;
    if (kind.weight_of(sum.rates) <= kind.weight_of(heaviest.rates)) continue;
    heaviest.principal = client.principal;
    heaviest.client_id = sum.busiest->client_id;
    heaviest.rates = sum.rates;
  }
  return heaviest;
}

// Without preferred leader elections, the operator balances traffic in no mode.
bool elects_leaders(const Facts& now) {
  return std::ranges::all_of(now.brokers, [](const auto& entry) { return entry.second.elects_leaders; });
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
    finding.remedies.push_back(elects_leaders(found.now)
                                   ? continuous_mode_remedy(found, "To let the operator even out the traffic")
                                   : leader_elections_remedy(found));
  } else {
    finding.remedies.push_back({"Even out the traffic. The command shows its plan and asks before it starts",
                                found.ask("penstock rebalance")});
  }
  for (const auto& [id, other] : found.now.brokers) found.blame(finding, broker_name(id), {"LeadersUneven"});
}

}  // namespace

std::map<ClientLoad, HeaviestClient> heaviest_clients(const std::vector<view::ClientTraffic>& clients) {
  std::map<ClientLoad, HeaviestClient> heaviest;
  for (const LoadKind& kind : kLoadKinds) heaviest[kind.load] = heaviest_client(clients, kind);
  return heaviest;
}

void check_dominant_clients(Case& found) {
  for (const auto& [id, broker] : found.now.brokers) {
    for (const LoadKind& kind : kLoadKinds) {
      if (const auto client = broker.heaviest_clients.find(kind.load);
          client != broker.heaviest_clients.end())
        check_dominant_client(found, id, client->second, kind);
    }
  }
}

void check_hot_brokers(Case& found) {
  const Facts& now = found.now;
  if (now.sustained_traffic.empty() || !now.unlisted_topics.empty()) return;
  if (now.resource && now.resource->balancing.is_unfinished()) return;
  const bool is_continuous =
      now.resource ? now.resource->balancing.mode == "Continuous" : now.is_balanced_continuously;
  if (is_continuous && elects_leaders(now)) return;
  const std::optional<planner::Snapshot> snapshot = traffic_snapshot(now);
  if (!snapshot) return;
  for (const planner::BrokerTraffic& broker :
       planner::traffic_by_broker(*snapshot, {.traffic_start_percent = kHotBrokerPercent})) {
    if (broker.is_hot) report_hot_broker(found, broker);
  }
}

}  // namespace penstock::diagnosis
