// A replication throttle is left on the leaders, the followers or both, while jobs write at two or ten times
// its rate. One broker restarts, during the load or after it. No acks=all producer may wait for the throttle,
// every replica must advance, and the ISR must be whole as soon as the rate allows.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "base/limit_delay.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

class ThrottleScenario {
 public:
  explicit ThrottleScenario(std::uint64_t seed)
      : seed_(seed), cluster_(*new Cluster(seed, {}, options(seed))) {}

  Outcome run() {
    for (auto& host : cluster_.hosts) cluster_.start_host(host->id());
    cluster_.start_clients();
    expect_within(cluster_, [this] { return cluster_.is_in_sync(); }, kPatience, "the cluster settles");
    start_producer(0);
    const int overload = seed_ % 2 == 0 ? 2 : 10;
    for (int i = 0; i < overload; ++i) start_producer(kJobKeyBytes);
    // Each broker sends and fetches two thirds of what is written.
    expect([&] { return total_bytes(1) * 2 / 3 >= overload * kRate * 15; }, base::seconds(20),
           "the jobs exceed the rate");
    if (!cluster_.has_failed()) seed_ % 5 == 1 ? restart_after_load() : restart_during_load();
    for (Watched& watched : producers_) watched.producer->stop();
    expect([this] { return std::ranges::all_of(producers_, &Producer::is_stopped, &Watched::producer); },
           kPatience, "the producers finish");
    if (!cluster_.has_failed()) cluster_.finish();
    return outcome_of(cluster_, 1);
  }

 private:
  static constexpr std::int64_t kRate = 8000;
  static constexpr std::size_t kJobKeyBytes = 1000;
  static constexpr int kRestarted = 3;
  static constexpr base::Duration kAckWaitMax = base::seconds(3);

  struct Watched {
    std::unique_ptr<Client> client;
    std::unique_ptr<Producer> producer;
    std::uint64_t batches = 0;
    base::MonoTime acked_at;
  };

  static ClusterOptions options(std::uint64_t seed) {
    ClusterOptions result{.nodes = 3,
                          .voters = 1,
                          .partitions = 3,
                          .replicas = 3,
                          .min_insync_replicas = 2,
                          .produce_pause_max = base::seconds(4)};
    for (const std::string side : {"leader", "follower"}) {
      if (seed % 3 == (side == "leader" ? 2 : 0)) continue;
      result.properties[side + ".replication.throttled.rate"] = std::to_string(kRate);
      result.topic_configs[side + ".replication.throttled.replicas"] = "*";
    }
    return result;
  }

  void start_producer(std::size_t key_bytes) {
    auto client = std::make_unique<Client>(cluster_.network, "client", cluster_.options.nodes);
    const ProducerOptions settings{
        .topic = "orders",
        .partitions = cluster_.options.partitions,
        .first_value =
            (std::ssize(cluster_.producers) + std::ssize(producers_) + 1) * History::kValuesPerProducer,
        .pause_max = base::milliseconds(400),
        .key_bytes = key_bytes};
    auto producer = std::make_unique<Producer>(*client, cluster_.history, settings);
    producer->start();
    producers_.push_back({std::move(client), std::move(producer), 0, now()});
  }

  void stop_jobs() {
    for (std::size_t i = 1; i < producers_.size(); ++i) producers_[i].producer->stop();
  }

  base::MonoTime now() { return cluster_.scheduler.now(); }

  std::int64_t log_bytes(int node, int index) {
    const replication::PartitionKey key{cluster_.client->topic_id(), kafka::PartitionId(index)};
    replication::Partition* partition =
        cluster_.host(node).run()->parts().services.replicas->set_of(key).find(key);
    return partition == nullptr ? 0 : partition->log().size_bytes();
  }
  std::int64_t total_bytes(int node) { return log_bytes(node, 0) + log_bytes(node, 1) + log_bytes(node, 2); }

  // This also checks the producers' waits after every event.
  void expect(const std::function<bool()>& condition, base::Duration limit, const std::string& what) {
    const auto is_over = [&] {
      for (Watched& watched : producers_) {
        const std::uint64_t batches = watched.producer->batches_acked();
        if (std::exchange(watched.batches, batches) != batches || watched.producer->is_stopped())
          watched.acked_at = now();
        if (now() - watched.acked_at > kAckWaitMax && !cluster_.has_failed())
          cluster_.history.violation("an acks=all producer stalls before " + what);
      }
      return cluster_.has_failed() || condition();
    };
    expect_within(cluster_, is_over, limit, what);
  }

  void restart() {
    Host& host = cluster_.host(kRestarted);
    host.stop();
    expect([&host] { return !host.is_running(); }, kPatience, "the broker stops");
    const base::MonoTime start_at = now() + base::seconds(2) + cluster_.some_time(base::seconds(4));
    expect([&] { return now() >= start_at; }, kPatience, "the broker starts");
    if (cluster_.has_failed()) return;
    cluster_.start_host(kRestarted);
    expect([&host] { return host.is_ready(); }, kPatience, "the broker is ready");
  }

  void restart_after_load() {
    stop_jobs();
    restart();
    expect([this] { return cluster_.is_in_sync(); }, base::seconds(12), "the ISR is whole");
  }

  static base::Duration throttle_delay() {
    return base::counted_delay(base::Limit::kLeaderReplicationThrottle) +
           base::counted_delay(base::Limit::kFollowerReplicationThrottle);
  }

  void restart_during_load() {
    const base::Duration delay_before = throttle_delay();
    restart();
    for (int index = 0; index < cluster_.options.partitions && !cluster_.has_failed(); ++index) {
      const std::int64_t before = log_bytes(kRestarted, index);
      expect([&] { return log_bytes(kRestarted, index) > before; }, base::seconds(30),
             "each replica advances");
    }
    if (cluster_.has_failed()) return;
    stop_jobs();
    const base::MonoTime from = now();
    const base::Duration at_rate = base::seconds((total_bytes(1) - total_bytes(kRestarted)) / kRate);
    expect([this] { return cluster_.is_in_sync(); }, at_rate * 5 / 4 + base::seconds(15), "the ISR is whole");
    if (cluster_.has_failed()) return;
    // Two leaders send at the rate, each.
    if (now() - from < at_rate / 2 - base::seconds(2))
      cluster_.history.violation("the copy exceeds the throttle");
    if (throttle_delay() - delay_before < at_rate / 4) cluster_.history.violation("the delay is not counted");
  }

  const std::uint64_t seed_;
  Cluster& cluster_;
  std::vector<Watched> producers_;  // The first one writes small records throughout. The others are the jobs.
};

}  // namespace

// The scenario is never freed, because the cluster is not.
Outcome run_throttles(std::uint64_t seed) { return (new ThrottleScenario(seed))->run(); }

}  // namespace penstock::sim
