// Faults follow each other before the cluster has recovered, and several machines lose power at once. No
// record that was acknowledged with acks=all may be lost while one replica still holds it, and no broker may
// be demoted for a network outage that has ended.
#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "broker/health/demotion.h"
#include "kafka/record_batch_builder.h"
#include "tests/sim/faults.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

class OutageScenario {
 public:
  explicit OutageScenario(std::uint64_t seed) : cluster_(*new Cluster(seed, {}, options(seed))) {}

  Outcome run() {
    for (auto& host : cluster_.hosts) cluster_.start_host(host->id());
    cluster_.start_clients();
    int faults = 0;
    for (; faults < kKinds && !cluster_.has_failed(); ++faults) {
      expect_within(
          cluster_, [this] { return cluster_.is_in_sync() && demoted().empty(); }, kPatience,
          "the cluster recovers, and every demotion ends");
      expect_no_demotion(base::seconds(2) + cluster_.some_time(base::seconds(2)));
      if (!cluster_.has_failed()) inject((first_kind_ + faults) % kKinds);
    }
    if (!cluster_.has_failed()) cluster_.finish();
    return outcome_of(cluster_, faults);
  }

 private:
  static constexpr int kKinds = 3;

  static ClusterOptions options(std::uint64_t seed) {
    return {.nodes = seed % 4 == 0 ? 5 : 3,
            .voters = 3,
            .partitions = seed % 4 == 0 ? 5 : 3,
            .replicas = 3,
            .min_insync_replicas = 2,
            .in_flight_max = 3,
            .produce_pause_max = base::milliseconds(800),
            .properties = {{"penstock.failover.probation.ms", "8000"}}};
  }

  bool one_in(std::uint64_t count) { return cluster_.random().below(count) == 0; }
  health::Causes demoted() { return health::inherited_demotions(*cluster_.newest_image()); }

  void expect_no_demotion(base::Duration time, int except = 0) {
    health::Causes causes;
    const auto is_any_demoted = [&] {
      causes = demoted();
      causes.erase(kafka::NodeId(except));
      return !causes.empty();
    };
    if (!cluster_.run_until(is_any_demoted, time) || cluster_.has_failed()) return;
    const auto [id, cause] = *causes.begin();
    cluster_.history.violation(
        fmt::format("the healthy broker {} is demoted as {}", id.value(), cause_name(cause)));
  }

  // Returns the leader epoch of the last record and the log end offset, if the host has that replica.
  std::optional<std::pair<int, std::int64_t>> log_end(Host& host, int index) {
    const replication::PartitionKey key{cluster_.client->topic_id(), kafka::PartitionId(index)};
    replication::Partition* partition = host.run()->parts().services.replicas->set_of(key).find(key);
    if (partition == nullptr) return std::nullopt;
    const kafka::Offset end = partition->log_end_offset();
    return std::pair(partition->log().epoch_at(end - 1).value_or(kafka::kNoLeaderEpoch).value(), end.value());
  }

  // Returns whether every partition has its most complete log on a host that is not among the victims.
  bool can_spare(const std::set<int>& victims) {
    if (!cluster_.is_whole()) return false;
    for (int index = 0; index < cluster_.options.partitions; ++index) {
      std::optional<std::pair<int, std::int64_t>> of_victims;
      std::optional<std::pair<int, std::int64_t>> of_survivors;
      for (auto& host : cluster_.hosts) {
        auto& best = victims.contains(host->id()) ? of_victims : of_survivors;
        best = std::max(best, log_end(*host, index));
      }
      if (of_survivors < of_victims) return false;
    }
    return true;
  }

  // The survivor is healthy, on probation, or out of the ISR because of its slow disk.
  void weaken(Host& survivor) {
    if (one_in(4)) return;
    if (one_in(2)) {
      survivor.tell("has a slow disk");
      survivor.run()->set_write_latency(base::milliseconds(300));
      return cluster_.run_for(base::seconds(8));
    }
    survivor.tell("has a disk that hangs for four seconds");
    survivor.run()->hang_disk(one_in(2));
    cluster_.run_for(base::seconds(4));
    survivor.run()->heal_disk();
    if (one_in(2)) return cluster_.run_for(cluster_.some_time(base::seconds(2)));
    expect_within(
        cluster_, [this] { return cluster_.is_in_sync(); }, base::seconds(5),
        "a broker on probation rejoins the ISR");
  }

  void lose_power_beside(Host& survivor) {
    std::set<int> victims;
    while (victims.size() < 2) {
      if (const int id = some_node(cluster_); id != survivor.id()) victims.insert(id);
    }
    expect_within(cluster_, [&] { return can_spare(victims); }, kPatience, "the survivors catch up");
    if (cluster_.has_failed()) return;
    for (const int id : victims) cluster_.lose_power(id);
    if (one_in(3)) {
      survivor.kill();  // It keeps its page cache, but cannot prove that to the controller.
      victims.insert(survivor.id());
    }
    while (!victims.empty()) {
      const int id = some_node(cluster_);
      if (victims.erase(id) == 0) continue;
      cluster_.run_for(cluster_.some_time(base::seconds(6)));
      cluster_.start_host(id);
    }
    survivor.run()->heal_disk();
    expect_within(cluster_, [this] { return cluster_.is_whole(); }, kPatience, "all brokers start");
  }

  void cut_from_other_nodes(Host& host) {
    host.tell("is cut off from the other nodes");
    for (auto& other : cluster_.hosts) {
      if (other->id() == host.id()) continue;
      cluster_.network.cut(host.name(), other->name());
      cluster_.network.cut(other->name(), host.name());
    }
  }

  void heal() {
    cluster_.host(1).tell("and all other nodes are connected again");
    cluster_.network.heal_with_backoff();
  }

  void break_whole_network() {
    for (auto& host : cluster_.hosts) cut_from_other_nodes(*host);
    cluster_.run_for(cluster_.some_time(base::seconds(16)));
    heal();
    expect_no_demotion(base::seconds(10));
  }

  static aio::Task<> expect_rejected_produce(Cluster* cluster, int broker, bool* is_done) {
    kafka::RecordBatchBuilder builder({});
    // The record is stored after all if the partition is marked, and the cut ends before the session does.
    std::array<std::uint8_t, kValueBytes> value{};
    base::store_be(value.data(), History::kUnordered);
    cluster->history.sent(0, History::kUnordered);
    builder.append(cluster->client->reactor().wall_ms(), std::nullopt, base::ByteSpan(value));
    kafka::ProduceRequest request;
    request.acks = 1;
    auto& topic = request.topic_data.emplace_back();
    topic.topic_id = cluster->client->topic_id();
    topic.partition_data.push_back({.index = 0, .records = kafka::RecordsRef::shared(*builder.build())});
    const auto response = co_await cluster->client->call(broker, std::move(request));
    if (response && response->responses.at(0).partition_responses.at(0).error_code == 0)
      cluster->history.violation(
          fmt::format("broker {} acknowledges a record although it is cut off", broker));
    *is_done = true;
  }

  void cut_off_leader() {
    const int leader =
        cluster_.newest_image()->topic(cluster_.client->topic_id())->partitions.front()->leader;
    cut_from_other_nodes(cluster_.host(leader));
    cluster_.run_for(base::milliseconds(1600));
    cluster_.client->reactor().post([this, leader] {
      aio::start_detached(expect_rejected_produce(&cluster_, leader, &is_produce_done_));
    });
    expect_no_demotion(base::milliseconds(100) + cluster_.some_time(base::seconds(10)), leader);
    expect_within(cluster_, [this] { return is_produce_done_; }, kPatience, "the produce request ends");
    heal();
    expect_no_demotion(base::seconds(6), leader);
  }

  void inject(int kind) {
    if (kind == 0) return break_whole_network();
    if (kind == 1) return cut_off_leader();
    Host& survivor = cluster_.host(some_node(cluster_));
    weaken(survivor);
    lose_power_beside(survivor);
    if (one_in(3)) lose_power_beside(cluster_.host(some_node(cluster_)));
  }

  Cluster& cluster_;
  bool is_produce_done_ = false;
  const int first_kind_ = static_cast<int>(cluster_.random().below(kKinds));
};

}  // namespace

// The scenario is never freed, because the cluster is not.
Outcome run_outages(std::uint64_t seed) { return (new OutageScenario(seed))->run(); }

}  // namespace penstock::sim
