// Replicas of compacted topics are down or cut off for longer than delete.retention.ms, and brokers are
// killed while they catch up. Afterwards every replica has the newest value of each key, and no deleted key.
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <fmt/core.h>

#include "tests/sim/age_writer.h"
#include "tests/sim/aged_log.h"
#include "tests/sim/faults.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

class LongAbsences {
 public:
  explicit LongAbsences(std::uint64_t seed) : cluster_(seed, fast_wall_clock(), cluster_options(seed)) {
    for (int i = 0; i < kTopics; ++i) {
      writers_.push_back(std::make_unique<AgeWriter>(
          cluster_.network, kDays,
          AgeWriter::Options{.topic = fmt::format("state{}", i),
                             .configs = {{"cleanup.policy", "compact"}, {"min.insync.replicas", "2"}},
                             .has_keys = true}));
    }
  }

  Outcome run() {
    for (auto& host : cluster_.hosts) cluster_.start_host(host->id());
    expect([this] { return cluster_.is_whole(); }, "not every node serves a minute after the start");
    for (auto& writer : writers_) writer->start();
    int faults = 0;
    for (; faults < kAbsences && !cluster_.has_failed(); ++faults) {
      cluster_.run_for(kDays.day());
      inject_absence();
      for (auto& writer : writers_) writer->rest();
      expect([this] { return is_settled(); }, "a replica is not in sync a minute after its return");
      if (!cluster_.has_failed()) check_replicas();
      for (auto& writer : writers_) writer->wake();
    }
    return outcome_of(cluster_, faults);
  }

 private:
  static constexpr int kNodes = 3;
  static constexpr int kTopics = 6;  // This is more than one fetcher refetches at a time.
  static constexpr int kAbsences = 3;
  static constexpr AgePlan kDays{.wall_rate = 17'280};

  static aio::SimScheduler::Options fast_wall_clock() {
    aio::SimScheduler::Options options;
    options.wall_rate = kDays.wall_rate;
    return options;
  }

  static ClusterOptions cluster_options(std::uint64_t seed) {
    ClusterOptions options{.nodes = kNodes,
                           .replicas = kNodes,
                           .min_insync_replicas = 2,
                           .are_others_idle = true,
                           .properties = kDays.properties()};
    options.properties["log.cleaner.delete.retention.ms"] =
        seed % 2 == 0 ? "0" : std::to_string(AgePlan::kDayMs);
    options.properties["log.cleaner.min.cleanable.ratio"] = "0.01";
    options.properties["replica.lag.time.max.ms"] = "3000";
    options.properties["replica.fetch.max.bytes"] = "200";  // A copy then takes many fetches.
    options.properties["penstock.tail.cache.bytes.max"] = "0";
    return options;
  }

  void expect(const std::function<bool()>& condition, const char* otherwise) {
    if (!cluster_.run_until(condition, kPatience) && !cluster_.has_failed())
      cluster_.history.violation(otherwise);
  }

  void inject_absence() {
    const int absent = some_node(cluster_);
    if (cluster_.random().below(2) == 0) {
      cluster_.host(absent).kill();
    } else {
      cut_off(cluster_, absent);
    }
    cluster_.run_for(4 * kDays.day() + cluster_.some_time(2 * kDays.day()));
    const std::vector<std::string> before = copies_on(absent);
    mend(cluster_);
    const bool is_copying = cluster_.run_until([&] { return copies_on(absent) != before; }, base::seconds(5));
    if (!is_copying || cluster_.random().below(4) == 0) return;
    cluster_.run_for(cluster_.some_time(base::milliseconds(100)));
    cluster_.host(some_node(cluster_)).kill();
    cluster_.run_for(cluster_.some_time(base::seconds(2)));
    mend(cluster_);
  }

  std::vector<std::string> copies_on(int node) {
    std::vector<std::string> names = cluster_.host(node).disk().files();
    std::erase_if(names, [](const std::string& name) { return !name.ends_with(".log.cleaned"); });
    return names;
  }

  void for_each_replica(const std::function<void(Host&, const AgeWriter&, replication::Partition&)>& visit) {
    for (auto& host : cluster_.hosts) {
      auto& replicas = *host->run()->parts().services.replicas;
      for (std::size_t i = 0; i < replicas.reactor_count(); ++i) {
        replicas.set(i).for_each([&](replication::Partition& partition) {
          for (const auto& writer : writers_) {
            if (partition.name() == writer->topic() + "-0") visit(*host, *writer, partition);
          }
        });
      }
    }
  }

  bool is_settled() {
    if (!cluster_.is_whole() || !std::ranges::all_of(writers_, [](auto& each) { return each->is_resting(); }))
      return false;
    int complete = 0;
    for_each_replica([&](Host& /*host*/, const AgeWriter& writer, replication::Partition& partition) {
      const bool has_all =
          !writer.written().empty() && partition.high_watermark().value() > writer.written().back().offset;
      const bool lacks_followers =
          partition.role() == replication::Role::kLeader && partition.as_leader()->isr().isr_size() < kNodes;
      const bool is_readable = !partition.log().is_truncating();
      if (has_all && !lacks_followers && is_readable) ++complete;
    });
    return complete == kNodes * kTopics;
  }

  void check_replicas() {
    for_each_replica([&](Host& host, const AgeWriter& writer, replication::Partition& partition) {
      const auto complain = [&](const std::string& what) {
        cluster_.history.violation(fmt::format("{} on node {}: {}", partition.name(), host.id(), what));
      };
      const auto content = AgedLog::read(partition.log());
      if (!content) {
        complain(content.error().what());
        return;
      }
      std::map<std::string, std::optional<std::string>> found;
      for (const AgedLog::Record& record : content->records) found[record.key] = record.value;
      for (const auto& [key, newest] : writer.newest()) {
        if (found[key] != newest.value)
          complain(
              fmt::format("{} {}", key, newest.value ? "lacks its newest value" : "was deleted and is back"));
      }
    });
  }

  Cluster cluster_;
  std::vector<std::unique_ptr<AgeWriter>> writers_;
};

}  // namespace

// The scenario is never freed, because tasks that it has posted still refer to it.
Outcome run_refetch(std::uint64_t seed) { return std::make_unique<LongAbsences>(seed).release()->run(); }

}  // namespace penstock::sim
