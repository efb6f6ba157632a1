// Three brokers with so many topics that work on them takes time. The few hundred of a run stand for the tens
// of thousands of a large cluster, each at a hundred times its price: what would hold a thread there for
// seconds holds it here as long.
#include <fmt/core.h>

#include "base/aio/gate.h"
#include "kafka/messages/create_topics_request.h"
#include "kafka/messages/create_topics_response.h"
#include "tests/sim/faults.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

constexpr int kTopics = 300;
constexpr int kBatch = 50;
constexpr int kLoadRounds = 4;
// What anything that holds a thread leads to, it leads to within that time.
constexpr base::Duration kAftermath = base::seconds(12);

aio::SimScheduler::Options price_of(std::uint64_t seed) {
  aio::SimScheduler::Options speed = speed_of(seed);
  speed.per_topic = base::milliseconds(15);
  speed.per_record = base::microseconds(500);
  speed.per_kib = base::microseconds(100);
  return speed;
}

class Load {
 public:
  explicit Load(std::uint64_t seed)
      : cluster_(*new Cluster(seed, price_of(seed),
                              {.nodes = 3,
                               .replicas = 3,
                               .min_insync_replicas = 2,
                               .is_flushed = true,
                               .are_others_idle = true})),
        client_(cluster_.network, "client", cluster_.options.nodes) {}

  Outcome run() {
    cluster_.calm_checks.emplace(cluster_.history);
    for (auto& host : cluster_.hosts) cluster_.start_host(host->id());
    cluster_.start_clients();
    wait_for(create_all(this), "not all topics are there");
    int faults = 0;
    for (; faults < kLoadRounds && !cluster_.has_failed(); ++faults) {
      happen();
      cluster_.run_for(kAftermath);
      if (!cluster_.run_until([this] { return cluster_.is_whole(); }, kPatience) && !cluster_.has_failed())
        cluster_.history.violation("a broker that was started does not serve within a minute");
    }
    if (!cluster_.has_failed()) cluster_.finish();
    return outcome_of(cluster_, faults);
  }

 private:
  // Within a minute.
  void wait_for(aio::Task<> task, const char* otherwise) {
    is_done_ = false;
    client_.reactor().post([this, &task] { aio::start_detached(note_end(this, std::move(task))); });
    if (!cluster_.run_until([this] { return is_done_; }, kPatience) && !cluster_.has_failed())
      cluster_.history.violation(fmt::format("{} within a minute", otherwise));
  }
  static aio::Task<> note_end(Load* self, aio::Task<> task) {
    co_await std::move(task);
    self->is_done_ = true;
  }

  static aio::Task<> create_all(Load* self) {
    for (int first = 0; first < kTopics; first += kBatch) {
      kafka::CreateTopicsRequest request;
      request.timeout_ms = 1000;
      for (int number = first; number < first + kBatch; ++number) {
        auto& topic = request.topics.emplace_back();
        topic.name = fmt::format("load-{}", number);
        topic.num_partitions = 1;
        topic.replication_factor = 1;
        // Two of five have configs of their own, as in clusters that operators look after.
        if (number % 5 < 2) topic.configs.push_back({.name = "retention.ms", .value = "600000"});
      }
      while (!co_await self->is_taken(request)) co_await self->client_.pause(base::milliseconds(200));
    }
  }

  // Those that were made by a request whose answer came too late are there already.
  aio::Task<bool> is_taken(kafka::CreateTopicsRequest request) {
    const auto answer = co_await client_.call(client_.any_broker(), std::move(request));
    if (!answer) co_return false;
    for (const auto& topic : answer->topics) {
      const auto code = static_cast<kafka::ErrorCode>(topic.error_code);
      if (code != kafka::ErrorCode::kNone && code != kafka::ErrorCode::kTopicAlreadyExists) co_return false;
    }
    co_return true;
  }

  int controller() {
    for (auto& host : cluster_.hosts) {
      if (host->is_ready() && host->run()->parts().metadata->is_active_controller()) return host->id();
    }
    return some_node(cluster_);
  }

  void happen() {
    const int id = some_node(cluster_);
    switch (cluster_.random().below(4)) {
      case 0:
        restart(id);
        break;
      case 1:
        die(controller());
        break;
      default:
        wait_for(change_retention(client_, 1'000'000 + ++changes_), "a config is not changed");
    }
  }

  void restart(int id) {
    cluster_.host(id).stop();
    if (!cluster_.run_until([&] { return !cluster_.host(id).is_running(); }, kPatience) &&
        !cluster_.has_failed())
      cluster_.history.violation("a broker does not stop within a minute");
    cluster_.run_for(cluster_.some_time(base::seconds(2)));
    cluster_.start_host(id);
  }

  void die(int id) {
    cluster_.host(id).kill();
    cluster_.run_for(cluster_.some_time(base::seconds(12)));
    cluster_.start_host(id);
  }

  Cluster& cluster_;
  Client client_;
  bool is_done_ = false;
  int changes_ = 0;
};

}  // namespace

// Never freed, as what it has posted.
Outcome run_load(std::uint64_t seed) { return (new Load(seed))->run(); }

}  // namespace penstock::sim
