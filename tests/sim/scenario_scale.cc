// Three brokers have many quiet partitions beside those of the clients. The work that they count
// (base/work.h) must follow what changes, and not the number of partitions.
#include <algorithm>
#include <functional>
#include <string>

#include <fmt/core.h>

#include "base/aio/gate.h"
#include "base/work.h"
#include "kafka/messages/create_topics_request.h"
#include "kafka/messages/create_topics_response.h"
#include "tests/sim/faults.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

constexpr int kQuietPartitions = 600;
constexpr int kSmallTopics = 10;
// A replica that leaves and rejoins is in two metadata records and a few fetches, on each of three brokers.
constexpr std::int64_t kWorkPerMovedPartitionMax = 100;

class ScaleScenario {
 public:
  explicit ScaleScenario(std::uint64_t seed)
      : cluster_(*new Cluster(
            seed, {}, {.nodes = 3, .replicas = 3, .min_insync_replicas = 2, .are_others_idle = true})),
        client_(cluster_.network, "client", cluster_.options.nodes) {}

  Outcome run() {
    for (auto& host : cluster_.hosts) cluster_.start_host(host->id());
    cluster_.start_clients();
    create("quiet", kQuietPartitions);
    cluster_.run_for(base::seconds(5));
    const base::MonoTime began = cluster_.scheduler.now();
    const std::uint64_t before = base::work_done.records;
    cluster_.run_for(base::seconds(10));
    work_per_second_ = static_cast<double>(base::work_done.records - before) / seconds_since(began);

    expect_work("creating small topics", kSmallTopics * kQuietPartitions / 2, [this] {
      for (int number = 0; number < kSmallTopics; ++number) {
        create(fmt::format("small-{}", number), 3);
        cluster_.run_for(base::milliseconds(200));
      }
    });
    expect_work("a restart", kWorkPerMovedPartitionMax * kQuietPartitions, [this] { restart(); });
    if (!cluster_.has_failed()) cluster_.finish();
    return outcome_of(cluster_, 1);
  }

 private:
  double seconds_since(base::MonoTime time) const {
    return std::chrono::duration<double>(cluster_.scheduler.now() - time).count();
  }

  // The clients' usual work does not count.
  void expect_work(const char* what, std::int64_t work_max, const std::function<void()>& step) {
    if (cluster_.has_failed()) return;
    const base::MonoTime began = cluster_.scheduler.now();
    const std::uint64_t before = base::work_done.records;
    step();
    const double work =
        static_cast<double>(base::work_done.records - before) - work_per_second_ * seconds_since(began);
    if (work > static_cast<double>(work_max))
      cluster_.history.violation(
          fmt::format("{} touches {:.0f} records and partitions, and the limit is {}", what, work, work_max));
  }

  void create(const std::string& name, int partitions) {
    kafka::CreateTopicsRequest request;
    request.timeout_ms = 1000;
    request.topics.push_back({.name = name, .num_partitions = partitions, .replication_factor = 3});
    client_.reactor().post([this, request] { aio::start_detached(send(request)); });
    expect_within(cluster_, [&] { return is_in_sync(name); }, kPatience, "the topic is created");
  }

  aio::Task<> send(kafka::CreateTopicsRequest request) {
    std::ignore = co_await client_.call(client_.any_broker(), std::move(request));
  }

  bool is_in_sync(const std::string& name) {
    const auto topic = cluster_.newest_image()->topic(name);
    return topic != nullptr && std::ranges::all_of(topic->partitions, [](const auto& partition) {
             return partition->isr.size() == 3;
           });
  }

  void restart() {
    Host& host = cluster_.host(some_node(cluster_));
    host.stop();
    expect_within(cluster_, [&host] { return !host.is_running(); }, kPatience, "the broker stops");
    if (cluster_.has_failed()) return;
    cluster_.start_host(host.id());
    expect_within(
        cluster_, [this] { return cluster_.is_whole() && is_in_sync("quiet"); }, kPatience,
        "the broker rejoins");
  }

  Cluster& cluster_;
  Client client_;
  double work_per_second_ = 0;
};

}  // namespace

// The scenario is never freed, because the cluster is not.
Outcome run_scale(std::uint64_t seed) { return (new ScaleScenario(seed))->run(); }

}  // namespace penstock::sim
