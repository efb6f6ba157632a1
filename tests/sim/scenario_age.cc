// Three brokers through weeks and months: the wall clock goes thousands of times faster than the monotonic
// one. After each day nobody writes for a while, and then every replica is looked at (age_checks.h).
#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "tests/sim/age_checks.h"
#include "tests/sim/age_members.h"
#include "tests/sim/age_plan.h"
#include "tests/sim/faults.h"
#include "tests/sim/scenario_parts.h"
#include "tests/support/heap_owner.h"

namespace penstock::sim {

namespace {

constexpr int kReplicas = 3;
// A broker takes about 400 kB at any age, and up to about 550 kB on single days.
constexpr std::int64_t kHeapBytesMax = 650'000;
constexpr std::int64_t kStartBytesMax = 700'000;

AgePlan age_plan_of(std::uint64_t seed) {
  constexpr std::array<std::int64_t, 4> kRates = {21'600, 14'400, 28'800, 21'600};
  return {.wall_rate = kRates[seed % kRates.size()]};
}

aio::SimScheduler::Options clocks_of(const AgePlan& plan) {
  aio::SimScheduler::Options options;
  options.wall_rate = plan.wall_rate;
  return options;
}

ClusterOptions age_options_of(std::uint64_t seed, const AgePlan& plan) {
  ClusterOptions options{.nodes = kReplicas,
                         .replicas = kReplicas,
                         .min_insync_replicas = 2,
                         .is_flushed = seed % 2 == 0,
                         .are_others_idle = true,
                         .properties = plan.properties()};
  options.properties.merge(AgeMembers::kTiming.properties());
  options.properties["replica.lag.time.max.ms"] = "3000";
  options.properties["penstock.tail.cache.bytes.max"] = "16384";
  return options;
}

class Age {
 public:
  Age(std::uint64_t seed, std::int64_t days)
      : plan_(age_plan_of(seed)),
        days_(days),
        cluster_(*new Cluster(seed, clocks_of(plan_), age_options_of(seed, plan_))),
        writers_{
            writer({.topic = "timed"}),
            writer({.topic = "sized",
                    .configs = {{"retention.ms", "-1"},
                                {"retention.bytes", std::to_string(AgePlan::kRetentionBytes)}},
                    .value_bytes = 200}),
            writer({.topic = "latest", .configs = {{"cleanup.policy", "compact"}}, .has_keys = true}),
            writer({.topic = "recent", .configs = {{"cleanup.policy", "compact,delete"}}, .has_keys = true})},
        groups_(cluster_.network, plan_, "timed"),
        members_(cluster_, "timed") {
    cluster_.scheduler.set_turn_listener([](std::size_t owner) { testing::heap_owner = owner; });
  }

  Outcome run() {
    for (auto& host : cluster_.hosts) cluster_.start_host(host->id());
    if (!cluster_.run_until([this] { return cluster_.is_whole(); }, kPatience) && !cluster_.has_failed())
      cluster_.history.violation("not every node serves a minute after the start");
    for (AgeWriter& writer : writers_) writer.start();
    groups_.start();
    const std::int64_t end_ms = begun_ms_ + days_ * AgePlan::kDayMs;
    int faults = 0;
    while (cluster_.scheduler.wall_ms() < end_ms && !cluster_.has_failed()) {
      members_.wake();
      const base::Duration before = cluster_.some_time(plan_.day());
      cluster_.run_for(before);
      if (happen()) ++faults;
      cluster_.run_for(plan_.day() - before);
      if (!cluster_.has_failed()) rest();
    }
    if (!cluster_.has_failed() && !members_.has_worked())
      cluster_.history.violation("the consumer, share or streams groups never made progress");
    return outcome_of(cluster_, faults);
  }

 private:
  AgeWriter writer(AgeWriter::Options options) { return {cluster_.network, plan_, std::move(options)}; }

  // False on a day without a fault.
  bool happen() {
    const int id = some_node(cluster_);
    Host& host = cluster_.host(id);
    switch (cluster_.random().below(6)) {
      case 0:
        stop_cleanly(cluster_, id);
        break;
      case 1:
        host.kill();
        break;
      case 2:
        if (!cluster_.may_lose_power(id)) return false;
        cluster_.lose_power(id);
        break;
      case 3:
        cut_off(cluster_, id);
        break;
      default:
        return false;
    }
    cluster_.run_for(cluster_.some_time(plan_.day()));
    const bool has_ended = !host.is_running();
    const std::int64_t read_before = host.disk().read_bytes("/data/");
    mend(cluster_);
    if (has_ended) look_at_start(host, read_before);
    return true;
  }

  void look_at_start(Host& host, std::int64_t read_before) {
    if (!cluster_.run_until([&host] { return host.is_ready(); }, kPatience)) return;  // rest() complains.
    const std::int64_t read = host.disk().read_bytes("/data/") - read_before;
    host.tell(fmt::format("has read {} bytes to start", read).c_str());
    if (read > kStartBytesMax)
      cluster_.history.violation(fmt::format("node {} reads {} bytes to start", host.id(), read));
  }

  bool is_settled() {
    if (!cluster_.is_whole()) return false;
    const auto image = cluster_.host(1).run()->parts().metadata->images().current();
    for (const auto& topic : image->topics()) {
      for (const auto& partition : topic->partitions) {
        if (partition->leader < 0 || partition->isr.size() != kReplicas) return false;
      }
    }
    return image->topics().size() > writers_.size();
  }

  void rest() {
    for (AgeWriter& writer : writers_) writer.rest();
    groups_.rest();
    members_.rest();
    const auto is_quiet = [this] {
      return groups_.is_resting() && members_.is_resting() &&
             std::ranges::all_of(writers_, &AgeWriter::is_resting) && is_settled();
    };
    if (!cluster_.run_until(is_quiet, kPatience) && !cluster_.has_failed())
      cluster_.history.violation("a minute after the last fault a client or a replica is not done");
    Night night{.began_ms = cluster_.scheduler.wall_ms()};
    cluster_.run_for(plan_.upkeep_round());
    groups_.list();
    if (!cluster_.run_until([this] { return groups_.listed().has_value(); }, kPatience) &&
        !cluster_.has_failed())
      cluster_.history.violation("groups are not listed within a minute");
    if (cluster_.has_failed()) return;
    night.ends_ms = cluster_.scheduler.wall_ms();
    look(night);
    for (AgeWriter& writer : writers_) writer.wake();
    groups_.wake();
  }

  void look(const Night& night) {
    const testing::HeapOwner nobody(0);  // Segments that are opened for it.
    checks_.look_at_groups(groups_, night);
    checks_.look_at_members(members_.abandoned(), *groups_.listed(), night);
    for (auto& host : cluster_.hosts) {
      auto& replicas = *host->run()->parts().services.replicas;
      for (std::size_t i = 0; i < replicas.reactor_count(); ++i) {
        replicas.set(i).for_each([&](replication::Partition& partition) {
          const auto writer = std::ranges::find_if(
              writers_, [&](const AgeWriter& each) { return partition.name() == each.topic() + "-0"; });
          checks_.look({.name = fmt::format("{} on node {}", partition.name(), host->id()),
                        .log = partition.log(),
                        .leader_epoch = partition.leader_epoch().value(),
                        .disk = host->disk(),
                        .writer = writer == writers_.end() ? nullptr : &*writer},
                       night);
        });
      }
      look_at_process(*host, night);
    }
  }

  void look_at_process(Host& host, const Night& night) {
    const testing::SimDisk& disk = host.disk();
    const auto usage = disk.usage("/data/");
    const std::int64_t read = disk.read_bytes("/data/");
    std::int64_t& read_before = read_[host.id()];
    host.tell(
        fmt::format("day {}: {} bytes of memory, {} files open of {} with {} bytes ({} of metadata), {} read",
                    (night.ends_ms - begun_ms_) / AgePlan::kDayMs, host.run()->heap_bytes(),
                    disk.open_files(), usage.files, usage.bytes, disk.usage("/data/__cluster_metadata").bytes,
                    read - std::exchange(read_before, read))
            .c_str());
    if (host.run()->heap_bytes() > kHeapBytesMax) {
      cluster_.history.violation(
          fmt::format("node {} takes {} bytes of memory", host.id(), host.run()->heap_bytes()));
    }
    const auto logs = std::ranges::count_if(disk.files("/data/"),
                                            [](const std::string& path) { return path.ends_with(".log"); });
    // Each for writing and for reading, and what says that the directory is in use.
    if (disk.open_files() > 2 * logs + 1) {
      cluster_.history.violation(
          fmt::format("node {} has {} files open, and {} segments", host.id(), disk.open_files(), logs));
    }
  }

  const AgePlan plan_;
  const std::int64_t days_;
  Cluster& cluster_;
  const std::int64_t begun_ms_ = cluster_.scheduler.wall_ms();
  std::map<int, std::int64_t> read_;  // By node, until the last night.
  std::array<AgeWriter, 4> writers_;
  AgeGroups groups_;
  AgeMembers members_;
  AgeChecks checks_{cluster_.history};
};

}  // namespace

// Never freed, as what it has posted.
Outcome run_age(std::uint64_t seed) {
  constexpr std::int64_t kDays = 12;
  return (new Age(seed, kDays))->run();
}

Outcome run_year(std::uint64_t seed) {
  constexpr std::int64_t kDays = 365;
  return (new Age(seed, kDays))->run();
}

}  // namespace penstock::sim
