// Tiered topics on a bucket that times out, loses responses, throttles and denies access, while brokers crash
// and lose their disks. Consumers get every record that retention keeps, from every replica, and no object
// leaks.
#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <fmt/core.h>

#include "kafka/messages/delete_topics_request.h"
#include "kafka/messages/delete_topics_response.h"
#include "tests/sim/age_writer.h"
#include "tests/sim/faults.h"
#include "tests/sim/scenario_parts.h"
#include "tests/sim/tiered_reader.h"
#include "tests/support/memory_store.h"

namespace penstock::sim {

namespace {

class FaultyBucket {
 public:
  explicit FaultyBucket(std::uint64_t seed) : cluster_(seed, speed_of(seed), cluster_options()) {
    cluster_.network.bucket = &bucket_;
    add_topic("kept", -1);
    add_topic("expiring", 15'000);
  }

  Outcome run() {
    for (auto& host : cluster_.hosts) cluster_.start_host(host->id());
    expect([this] { return cluster_.is_whole(); }, "not every node serves a minute after the start");
    for (auto& writer : writers_) writer->start();
    for (auto& reader : readers_) reader->start();
    int faults = 0;
    for (; faults < kRounds && !cluster_.has_failed(); ++faults) {
      bucket_.inject = testing::random_store_faults(cluster_.random(), 5 * cluster_.random().below(4));
      cluster_.run_for(base::seconds(3) + cluster_.some_time(base::seconds(8)));
      inject_fault();
      cluster_.run_for(cluster_.some_time(base::seconds(12)));
      mend(cluster_);
      cluster_.run_for(cluster_.some_time(base::seconds(4)));
      bucket_.inject = nullptr;
      expect([this] { return cluster_.is_whole() && cluster_.is_spared(1); }, "a replica stays out of sync");
    }
    check_records();
    check_objects();
    return outcome_of(cluster_, faults);
  }

 private:
  static constexpr int kNodes = 3;
  // This only sets the pace of the writers. The wall clock runs at its normal speed.
  static constexpr AgePlan kPace{.wall_rate = 17'280};

  // Only node 1 votes, so that the others can lose their disks.
  static ClusterOptions cluster_options() {
    return {.nodes = kNodes,
            .voters = 1,
            .replicas = kNodes,
            .min_insync_replicas = 2,
            .are_others_idle = true,
            .properties = {{"remote.log.storage.system.enable", "true"},
                           {"penstock.object.store.directory", "/bucket"},
                           {"remote.log.manager.task.interval.ms", "300"},
                           {"rlmm.config.remote.log.metadata.topic.num.partitions", "2"},
                           {"log.retention.check.interval.ms", "1000"},
                           {"log.segment.delete.delay.ms", "100"},
                           {"replica.lag.time.max.ms", "3000"}}};
  }

  void add_topic(std::string name, std::int64_t retention_ms) {
    writers_.push_back(std::make_unique<AgeWriter>(
        cluster_.network, kPace,
        AgeWriter::Options{.topic = std::move(name),
                           .configs = {{"remote.storage.enable", "true"},
                                       {"min.insync.replicas", "2"},
                                       {"retention.ms", std::to_string(retention_ms)},
                                       {"local.retention.ms", "1000"},
                                       {"segment.ms", "1500"}}}));
    readers_.push_back(std::make_unique<TieredReader>(cluster_, *writers_.back(), retention_ms));
  }

  // Requests to the bucket that began before a fault ended take up to a minute, and so does the wait that
  // precedes the deletion of a failed upload.
  void expect(const std::function<bool()>& condition, const char* otherwise) {
    if (!cluster_.run_until(condition, 4 * kPatience) && !cluster_.has_failed())
      cluster_.history.violation(otherwise);
  }

  void inject_fault() {
    const int id = some_node(cluster_);
    switch (cluster_.random().below(8)) {
      case 0:
        return cluster_.host(id).kill();
      case 1:
        for (auto& host : cluster_.hosts) host->kill();
        return;
      case 2:
        return stop_cleanly(cluster_, id);
      case 3:
        return cluster_.host(id).pause();
      case 4:
        return cut_off(cluster_, id);
      case 5:
        if (id != 1 && cluster_.is_spared(id)) cluster_.lose_disk(id);
        return;
      case 6:
        if (id != 1 && cluster_.may_lose_power(id)) cluster_.lose_power(id);
        return;
      default:
        bucket_.inject = testing::random_store_faults(cluster_.random(), 100);
    }
  }

  void check_records() {
    for (auto& writer : writers_) writer->rest();
    expect([this] { return std::ranges::all_of(writers_, &AgeWriter::is_resting); },
           "a producer makes no progress");
    expect([this] { return is_all_remote(); },
           "a replica keeps uploaded segments, or the leader uploads none");
    for (auto& reader : readers_) {
      const int passes = reader->passes() + 2;
      expect([&] { return reader->passes() >= passes; }, "a consumer cannot read the log from its start");
    }
    for (auto& reader : readers_) reader->stop();
  }

  bool is_all_remote() {
    bool is_remote = cluster_.is_whole();
    for (auto& host : cluster_.hosts) {
      for (std::size_t i = 0; is_remote && i < host->run()->parts().replicas->reactor_count(); ++i) {
        host->run()->parts().replicas->set(i).for_each([&](replication::Partition& partition) {
          const storage::Log& log = partition.log();
          is_remote &= !log.config().is_tiered || log.local_start_offset() == log.log_end_offset();
        });
      }
    }
    return is_remote;
  }

  bool has_objects_of(const std::string& topic) const {
    const auto first = bucket_.objects.lower_bound(topic);
    return first != bucket_.objects.end() && first->first.starts_with(topic);
  }

  void check_objects() {
    if (cluster_.has_failed()) return;
    if (!has_objects_of("kept")) cluster_.history.violation("nothing was uploaded");
    // The uploads of killed brokers are abandoned after six hours.
    for (auto& host : cluster_.hosts) host->set_clock({.ahead_ms = 7 * AgePlan::kHourMs});
    expect([this] { return !has_objects_of("expiring"); }, "objects outlive their retention");
    cluster_.client->reactor().post([this] { aio::start_detached(delete_topic(*cluster_.client, "kept")); });
    expect([this] { return !has_objects_of("kept"); }, "objects outlive their topic");
  }

  static aio::Task<> delete_topic(Client& client, std::string name) {
    kafka::DeleteTopicsRequest request;
    request.timeout_ms = 1000;
    request.topics.emplace_back().name = std::move(name);
    while (true) {
      const auto response = co_await client.call(client.any_broker(), request);
      if (response && response->responses.size() == 1 && response->responses.front().error_code == 0) break;
      co_await client.pause(base::seconds(1));
    }
  }

  testing::MemoryBucket bucket_;
  Cluster cluster_;
  std::vector<std::unique_ptr<AgeWriter>> writers_;
  std::vector<std::unique_ptr<TieredReader>> readers_;
};

}  // namespace

// The scenario is never freed, because tasks that it has posted still refer to it.
Outcome run_tiered(std::uint64_t seed) { return std::make_unique<FaultyBucket>(seed).release()->run(); }

}  // namespace penstock::sim
