// Brokers fail without crashing: their disks hang or slow down, they freeze, or their followers cannot reach
// them. Each must be demoted in time, and faults that all brokers share must demote none.
#include <algorithm>
#include <optional>
#include <string>

#include <fmt/core.h>

#include "broker/health/demotion.h"
#include "tests/sim/faults.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

using health::Cause;

class DemotionScenario {
 public:
  explicit DemotionScenario(std::uint64_t seed) : cluster_(*new Cluster(seed, {}, options(seed))) {}

  Outcome run() {
    for (auto& host : cluster_.hosts) cluster_.start_host(host->id());
    cluster_.start_clients();
    int faults = 0;
    for (; faults < kFaults && !cluster_.has_failed(); ++faults) {
      expect_within(
          cluster_, [this] { return cluster_.is_in_sync() && demoted().empty(); }, kPatience,
          "the cluster recovers");
      // A broker is compared with the peaks of its peers in the last 30 seconds.
      cluster_.run_for(base::seconds(31) + cluster_.some_time(base::seconds(1)));
      inject((first_fault_ + faults) % kFaults);
      cluster_.network.heal();
      for (auto& host : cluster_.hosts) {
        if (host->is_paused()) host->resume();
        host->run()->heal_disk();
      }
    }
    if (!cluster_.has_failed()) cluster_.finish();
    return outcome_of(cluster_, faults);
  }

 private:
  static constexpr int kFaults = 7;

  static ClusterOptions options(std::uint64_t seed) {
    return {.nodes = seed % 2 == 0 ? 5 : 3,
            .voters = 3,
            .partitions = 5,
            .replicas = 3,
            .min_insync_replicas = 2,
            .in_flight_max = 5,
            .produce_pause_max = base::milliseconds(400),
            .properties = {{"penstock.failover.probation.ms", "2000"}}};
  }

  health::Causes demoted() { return health::demoted_brokers(*cluster_.newest_image()); }

  // Returns whether every partition has a leader and min.insync.replicas without the broker.
  bool is_relieved(int id) {
    const auto topic = cluster_.newest_image()->topic(cluster_.client->topic_id());
    return std::ranges::all_of(topic->partitions, [id](const auto& partition) {
      return partition->leader != metadata::kNoLeader && !partition->is_in_isr(kafka::NodeId(id)) &&
             partition->isr.size() >= 2;
    });
  }

  void expect_demotion(int id, Cause cause, base::Duration limit) {
    const health::Causes expected{{kafka::NodeId(id), cause}};
    // Fencing ends the demotion of a silent broker, and both can be committed together.
    const auto is_fenced_as_silent = [&] {
      return cause == Cause::kSilent && demoted().empty() &&
             cluster_.newest_image()->broker(kafka::NodeId(id))->is_fenced;
    };
    expect_within(
        cluster_, [&] { return (demoted() == expected || is_fenced_as_silent()) && is_relieved(id); }, limit,
        fmt::format("broker {} alone is demoted as {}", id, cause_name(cause)));
    // The fault outlasts the session timeout in about half of the cases.
    const base::Duration rest = cluster_.some_time(base::seconds(15));
    if (cluster_.run_until([&] { return !is_relieved(id); }, rest) && cause != Cause::kUnreachable)
      cluster_.history.violation(fmt::format("broker {} returns to an ISR while it is still faulty", id));
  }

  void expect_no_demotion(base::Duration time) {
    if (cluster_.run_until([this] { return !demoted().empty(); }, time))
      cluster_.history.violation("a broker is demoted although all brokers are equally faulty");
  }

  // Returns the active controller in half of the cases.
  int victim() {
    const int controller = cluster_.host(1).run()->parts().metadata->raft().leader().value();
    return controller > 0 && cluster_.random().below(2) == 0 ? controller : some_node(cluster_);
  }

  void cut_off_from_followers() {
    const auto topic = cluster_.newest_image()->topic(cluster_.client->topic_id());
    const int leader = topic->partitions.front()->leader;
    cluster_.host(leader).tell("cannot be reached by its followers");
    cluster_.network.drop_fetches(cluster_.host(leader).name());
    expect_demotion(leader, Cause::kUnreachable, base::seconds(7));
    if (cluster_.run_until([this] { return demoted().empty(); }, base::seconds(10)))
      cluster_.history.violation("a broker is restored while its followers still cannot reach it");
  }

  void inject(int fault) {
    const int id = victim();
    Host& host = cluster_.host(id);
    switch (fault) {
      case 0:
      case 1:
        host.tell(fault == 0 ? "has a hung disk" : "has hung partition files");
        host.run()->hang_disk(fault == 0);
        return expect_demotion(id, Cause::kDiskHung, base::seconds(4));
      case 2:
        host.tell("has a slow disk");
        host.run()->set_write_latency(base::milliseconds(300));
        return expect_demotion(id, Cause::kDiskSlow, base::seconds(10));
      case 3:
        host.pause();
        return expect_demotion(id, Cause::kSilent, base::seconds(3));
      case 4:
        return cut_off_from_followers();
      case 5:
        for (auto& each : cluster_.hosts)
          each->run()->set_write_latency(base::milliseconds(200 + 50 * each->id()));
        return expect_no_demotion(base::seconds(20));
      default:
        for (auto& each : cluster_.hosts) each->run()->hang_disk(false);
        return expect_no_demotion(base::seconds(20));
    }
  }

  Cluster& cluster_;
  const int first_fault_ = static_cast<int>(cluster_.random().below(kFaults));
};

}  // namespace

// The scenario is never freed, because the cluster is not.
Outcome run_demotions(std::uint64_t seed) { return (new DemotionScenario(seed))->run(); }

}  // namespace penstock::sim
