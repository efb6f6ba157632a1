// Nothing crashes: links are full, processes pause, disks are slow, leaders move and brokers restart. No
// acknowledged acks=1 record may be lost, none that was refused may be stored, and a broker that is only busy
// may be neither demoted nor isolated.
#include <algorithm>
#include <array>
#include <memory>
#include <vector>

#include <fmt/core.h>

#include "broker/health/demotion.h"
#include "kafka/own_topic_configs.h"
#include "tests/sim/faults.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

class BusyScenario {
 public:
  explicit BusyScenario(std::uint64_t seed) : cluster_(*new Cluster(seed, {}, options(seed))) {}

  Outcome run() {
    for (auto& host : cluster_.hosts) cluster_.start_host(host->id());
    cluster_.start_clients();
    for (const std::int16_t acks : {1, 1, -1}) start_producer(base::milliseconds(300), 0, acks);
    int events = 0;
    for (; events < 3 && !cluster_.has_failed(); ++events) {
      expect_within(cluster_, [this] { return is_settled(); }, kPatience, "the cluster settles");
      cluster_.run_for(base::seconds(1) + cluster_.some_time(base::seconds(1)));
      if (!cluster_.has_failed()) inject(cluster_.host(some_node(cluster_)));
      cluster_.network.heal();
    }
    for (auto& producer : producers_) producer->stop();
    expect_within(
        cluster_, [this] { return std::ranges::all_of(producers_, &Producer::is_stopped); }, kPatience,
        "the producers finish");
    if (!cluster_.has_failed()) cluster_.finish();
    return outcome_of(cluster_, events);
  }

 private:
  static ClusterOptions options(std::uint64_t seed) {
    const int nodes = std::array{1, 3, 2, 3, 5, 3, 3}.at(seed % 7);
    const bool has_admin = seed % 2 == 1 && nodes > 1;
    ClusterOptions result{.nodes = nodes,
                          .voters = nodes < 3 ? 1 : 3,
                          .partitions = 3,
                          .replicas = has_admin ? nodes : std::min(nodes, 3),
                          .min_insync_replicas = has_admin && nodes == 2 ? 1 : std::min(nodes, 2),
                          .produce_pause_max = base::seconds(2),
                          .has_admin = has_admin,
                          .properties = {{"penstock.failover.probation.ms", "2000"},
                                         {"leader.imbalance.check.interval.seconds", "5"}}};
    if (seed % 5 == 0) result.topic_configs[kafka::kForceAcksAllConfig] = "true";
    return result;
  }

  Producer& start_producer(base::Duration pause_max, std::size_t key_bytes, std::int16_t acks = 1) {
    Client& client =
        *clients_.emplace_back(std::make_unique<Client>(cluster_.network, "client", cluster_.options.nodes));
    client.set_timeout(base::seconds(30));
    const ProducerOptions settings{
        .topic = "orders",
        .partitions = cluster_.options.partitions,
        .first_value = History::kUnordered + std::ssize(clients_) * History::kValuesPerProducer,
        .pause_max = pause_max,
        .is_losable = true,
        .expects_no_loss = true,
        .key_bytes = key_bytes,
        .losable_acks = acks,
        .resends_if_refused = true};
    producers_.emplace_back(std::make_unique<Producer>(client, cluster_.history, settings))->start();
    return *producers_.back();
  }

  bool is_settled() {
    return cluster_.is_whole() && cluster_.is_spared(0) &&
           health::demoted_brokers(*cluster_.newest_image()).empty();
  }

  // `absent` is a broker that is expected to be away.
  void expect_no_suspicion(base::Duration time, int absent = 0) {
    const auto is_suspected = [&](const auto& host) {
      if (host->id() == absent || !host->is_ready()) return false;
      const metadata::ImagePtr image = cluster_.newest_image();
      const kafka::NodeId id(host->id());
      return host->run()->parts().is_isolated || image->broker(id)->is_fenced ||
             health::demoted_brokers(*image).contains(id);
    };
    if (cluster_.run_until([&] { return std::ranges::any_of(cluster_.hosts, is_suspected); }, time))
      cluster_.history.violation("a healthy broker is demoted, fenced or isolated");
  }

  // One fetch response then takes several seconds.
  void fill_link(Host& host) {
    host.tell("has a full link");
    cluster_.network.limit_bandwidth(host.name(), std::int64_t{12'000} * cluster_.options.replicas);
    Producer& job = start_producer(base::milliseconds(2), 4000);
    (void)cluster_.run_until([&job] { return job.batches_acked() >= 25; }, base::seconds(2));
    job.stop();
  }

  void restart(Host& host) {
    host.stop();
    expect_within(cluster_, [&host] { return !host.is_running(); }, kPatience, "the broker stops");
    if (cluster_.has_failed()) return;
    cluster_.network.end_process(host.name(), true);  // The address of a deleted pod vanishes.
    expect_no_suspicion(cluster_.some_time(base::seconds(5)), host.id());
    cluster_.start_host(host.id());
  }

  void restart_all() {
    for (auto& host : cluster_.hosts) host->stop();
    expect_within(
        cluster_, [this] { return std::ranges::none_of(cluster_.hosts, &Host::is_running); }, kPatience,
        "all brokers stop");
    if (cluster_.has_failed()) return;
    for (auto& host : cluster_.hosts) cluster_.start_host(host->id());
  }

  // Kafka keeps a leader for at least 7 s, because its last heartbeat is up to 2 s old. After that, records
  // that the leader has not replicated are lost unless acks=all is forced.
  void freeze_or_cut_off(Host& host) {
    const bool is_forced = cluster_.options.topic_configs.contains(kafka::kForceAcksAllConfig);
    if (cluster_.random().below(2) == 0) {
      cut_off(cluster_, host.id());
    } else {
      host.pause();
    }
    cluster_.run_for(base::seconds(1) + cluster_.some_time(base::seconds(is_forced ? 11 : 5)));
    if (host.is_paused()) host.resume();
    cluster_.network.heal();
    cluster_.run_for(base::seconds(3));
  }

  void inject(Host& host) {
    switch (cluster_.random().below(9)) {
      case 0:
        fill_link(host);
        return expect_no_suspicion(base::seconds(8));
      case 1:
        fill_link(host);
        return restart(host);
      case 2:
        return restart(host);
      case 3:
        host.pause();
        expect_no_suspicion(cluster_.some_time(base::milliseconds(1400)));
        host.resume();
        return expect_no_suspicion(base::seconds(2));
      case 4:
        return freeze_or_cut_off(host);
      case 5:
        host.tell("has a slow disk");
        host.run()->set_write_latency(base::milliseconds(300));
        cluster_.run_for(base::seconds(3));
        fill_link(host);
        break;
      case 6:
        fill_link(host);
        host.tell("has stalled reactors");
        host.run()->stall_lanes();
        break;
      case 7:
        return restart_all();
      default:
        host.tell("cannot be reached by its followers");
        cluster_.network.drop_fetches(host.name());
    }
    cluster_.run_for(base::seconds(3) + cluster_.some_time(base::seconds(5)));
    host.run()->heal_disk();
  }

  Cluster& cluster_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::unique_ptr<Producer>> producers_;
};

}  // namespace

// The scenario is never freed, because the cluster is not.
Outcome run_busy(std::uint64_t seed) { return (new BusyScenario(seed))->run(); }

}  // namespace penstock::sim
