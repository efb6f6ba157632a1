// Applications run while a standby mirrors their cluster through crashes, long outages and slow or full
// disks. They then move to the standby, after a cutover or a failover. Their results must be right, or the
// account must say why not. Some seeds also restore a backup that was taken of the standby while it was
// behind.
#include <algorithm>
#include <memory>

#include "kafka/restore_configs.h"
#include "tests/sim/application_site.h"
#include "tests/sim/faults.h"
#include "tests/sim/mirror_site.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

class MirrorOutcomes {
 public:
  explicit MirrorOutcomes(std::uint64_t seed) : seed_(seed), source_(seed) {}

  Outcome run() {
    if (source_.is_distant) standby_.move_to_other_region();
    // The first copy of "rows" starts at its retention limit.
    source_.run_through_fault();
    standby_.apply(spec_);
    for (const char* topic : kApplicationTopics)
      site().expect([&] { return standby_.log_end(topic, 0) > 0; }, "the mirror copies nothing");
    // No mirror can copy what retention deletes during an outage.
    if (source_.has_retention) spec_.accept_data_loss = {"rows"};
    standby_.apply(spec_);
    for (int round = 0; round < 2 && !has_failed(); ++round) disturb_standby();
    if (seed_ % 3 == 0 && !has_failed()) restore_lagging_standby();
    if (!has_failed()) seed_ % 4 > 0 ? cut_over() : fail_over();
    if (!has_failed()) move_applications();
    Outcome outcome = outcome_of(site().cluster, site().faults_injected + standby_.faults_injected);
    outcome.seen.merge(seen_);
    return outcome;
  }

 private:
  BackupSite& site() { return source_.site; }
  bool has_failed() { return site().cluster.has_failed(); }

  void disturb_standby() {
    Cluster& cluster = site().cluster;
    Host& host = standby_.some_host();
    const std::uint64_t kind = cluster.random().below(5);
    if (kind < 2) standby_.cut_from_source();
    if (kind == 2) standby_.kill_some();
    if (kind == 3) host.set_blocking_max(base::milliseconds(300));
    if (kind == 4) host.fill_disk(static_cast<std::int64_t>(cluster.random().below(2000)));
    cluster.run_for(cluster.some_time(base::seconds(8)));
    if (kind == 4 && host.is_running()) host.kill();
    host.fill_disk(std::nullopt);
    host.set_blocking_max(std::nullopt);
    source_.run_through_fault();
    standby_.settle();
  }

  // The standby is cut off from one broker, so that some of its partitions are ahead of the others.
  void restore_lagging_standby() {
    site().cluster.run_for(base::seconds(5));
    standby_.cut_from_source(&site().cluster.host(some_node(site().cluster)));
    site().cluster.run_for(site().cluster.some_time(base::seconds(4)));
    const nlohmann::json backup =
        site().run_job_on(standby_.some_host(), {{"action", "Create"}, {"backup", "standby"}});
    site().settle();
    if (backup["state"] != "Completed")
      return site().cluster.history.violation("the backup of the standby did not complete: " + backup.dump());
    auto [target, job] =
        source_.restore_elsewhere({{"action", "Restore"}, {"backup", "standby"}, {"prefix", "standby"}});
    const TopicContents transfers = target.read_topic("transfers");
    const std::string fault = target.cluster.has_failed() ? "" : unbalanced_transfers(transfers.partitions);
    const nlohmann::json account = job.value("account", nlohmann::json::array());
    const bool is_named = std::ranges::any_of(account, [](const nlohmann::json& entry) {
      return entry["item"] == "MirroredRecords" && entry["state"] == "Unknown";
    });
    Judgement judgement;
    if (!fault.empty() && is_named) ++seen_["backups of a standby with an unknown lag"];
    if (!fault.empty() && !is_named) judgement.violations = {"in the backup of the standby, " + fault};
    source_.report(judgement, &target);
  }

  void promote(std::string_view mode) {
    spec_.promote = {{{"*"}, std::string(mode)}};
    standby_.apply(spec_);
    const auto is_promoted = [this](const char* topic) {
      return standby_.topic_config(topic, kafka::kReadOnlyConfig).empty();
    };
    if (site().cluster.run_until([&] { return std::ranges::all_of(kApplicationTopics, is_promoted); },
                                 5 * kPatience) ||
        has_failed())
      return;
    site().cluster.history.violation("a topic is not promoted: " +
                                     mirror::state_json(standby_.read_state()).dump());
  }

  void cut_over() {
    source_.stop_applications();
    if (source_.has_retention) expected_.possible_gaps = {"Records"};
    promote(mirror::kPlanned);
  }

  void fail_over() {
    standby_.cut_from_source();
    site().cluster.run_for(site().cluster.some_time(base::seconds(3)));
    source_.stop_applications();
    expected_.possible_gaps = {"Failover", "GroupSync", "Records"};
    promote(mirror::kFailover);
  }

  void move_applications() {
    Applications& moved =
        *std::make_unique<Applications>(site().cluster.network, source_.inputs, MirrorSite::kFirstNode)
             .release();
    moved.start();
    site().cluster.run_for(base::seconds(4));
    moved.stop();
    site().expect([&moved] { return moved.has_stopped(); }, "the applications do not run on the standby");
    ApplicationLogs logs;
    for (const std::string topic : kApplicationTopics) {
      for (int partition = 0; partition < (topic == "transfers" ? 2 : 1); ++partition)
        logs[topic].push_back(standby_.read_partition(topic, partition));
    }
    if (has_failed()) return;
    expected_.earliest_ms = INT64_MAX;
    expected_.rows = source_.inputs.rows;
    const nlohmann::json state = mirror::state_json(standby_.read_state());
    const Judgement judgement =
        judge_results(logs, source_.inputs, expected_, state.value("account", nlohmann::json::array()));
    source_.report(judgement);
    seen_.insert(judgement.seen.begin(), judgement.seen.end());
  }

  const std::uint64_t seed_;
  ApplicationSite source_;
  MirrorSite standby_{source_.site, MirrorSite::Features::kAll};
  mirror::Spec spec_;
  ExpectedResults expected_;
  std::map<std::string, std::uint64_t> seen_;
};

}  // namespace

// The scenario is never freed, because tasks that it has posted still refer to it.
Outcome run_mirror_outcomes(std::uint64_t seed) {
  return std::make_unique<MirrorOutcomes>(seed).release()->run();
}

}  // namespace penstock::sim
