// Applications run through faults and backups. The last backup is restored into a new cluster, as a whole or
// as of a time, and the jobs continue there. Their results must be right, or the account must say why not.
#include <memory>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "tests/sim/application_site.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

class BackupOutcomes {
 public:
  explicit BackupOutcomes(std::uint64_t seed) : source_(seed), has_time_(seed % 3 > 0) {}

  Outcome run() {
    Cluster& cluster = source_.site.cluster;
    source_.run_through_fault();
    if (cluster.random().below(2) == 0)
      source_.site.complete_job({{"action", "Create"}, {"backup", "earlier"}}, 0);
    source_.inputs.allows_purges = cluster.random().below(2) == 0;
    const std::int64_t from_ms = source_.site.wall_ms();
    source_.run_through_fault();
    const auto span_ms = static_cast<std::uint64_t>(source_.site.wall_ms() - from_ms);
    until_ms_ = from_ms + static_cast<std::int64_t>(cluster.random().below(span_ms + 1));
    source_.run_through_fault();
    // The backup must start after the time by any broker's clock.
    cluster.run_for(base::milliseconds(1500));
    // The newest update and row may not have been acknowledged yet.
    expected_ = {.earliest_ms = source_.inputs.updates.back().time_ms - 1, .rows = source_.inputs.rows - 1};
    source_.site.complete_job({{"action", "Create"}, {"backup", "last"}},
                              static_cast<int>(cluster.random().below(2)));
    source_.stop_applications();
    if (!cluster.has_failed()) restore();
    Outcome outcome = outcome_of(cluster, source_.site.faults_injected);
    outcome.seen.merge(seen_);
    return outcome;
  }

 private:
  nlohmann::json restore_request() const {
    nlohmann::json request = {
        {"action", "Restore"}, {"backup", "last"}, {"prefix", "source"}, {"suspendRetention", true}};
    if (has_time_)
      request.update({{"action", "RestoreTopics"},
                      {"topics", fmt::to_string(fmt::join(kApplicationTopics, ","))},
                      {"groups", "billing,counting"},
                      {"untilMs", until_ms_}});
    return request;
  }

  // Compaction, purges and retention have removed records since the time.
  ExpectedResults expected_at_time() const {
    ExpectedResults expected{
        .earliest_ms = until_ms_, .latest_ms = until_ms_, .possible_gaps = {"Records/clicks-repartition"}};
    std::set<std::string>& gaps = expected.possible_gaps;
    if (source_.has_quick_compaction) gaps.insert({"Records/profiles", "Records/connect-offsets"});
    if (source_.inputs.allows_purges) gaps.insert("Group/counting");
    if (source_.has_retention) gaps.insert("Records/rows");
    if (source_.has_skewed_brokers) gaps.insert({"Group/billing", "Group/counting", "Transactions"});
    if (source_.has_compacted_offsets) gaps.insert({"Group/billing", "Group/counting"});
    if (source_.inputs.uses_old_transactions) gaps.insert("Transactions");
    return expected;
  }

  void restore() {
    auto [target, job] = source_.restore_elsewhere(restore_request());
    Judgement judgement;
    if (!target.cluster.has_failed()) {
      Applications& jobs = *std::make_unique<Applications>(target.cluster.network, source_.inputs).release();
      jobs.start_only_jobs();
      target.expect([&jobs] { return jobs.has_stopped(); }, "the jobs do not finish");
    }
    ApplicationLogs logs;
    for (const char* topic : kApplicationTopics) logs[topic] = target.read_topic(topic).partitions;
    if (has_time_) expected_ = expected_at_time();
    // Purges and retention can overtake the copy of each cut.
    if (source_.inputs.allows_purges || source_.has_retention) expected_.possible_gaps.insert("Records");
    if (!target.cluster.has_failed())
      judgement =
          judge_results(logs, source_.inputs, expected_, job.value("account", nlohmann::json::array()));
    source_.report(judgement, &target);
    seen_ = judgement.seen;
  }

  ApplicationSite source_;
  const bool has_time_;
  std::int64_t until_ms_ = 0;
  ExpectedResults expected_;
  std::map<std::string, std::uint64_t> seen_;
};

}  // namespace

// The scenario is never freed, because tasks that it has posted still refer to it.
Outcome run_backup_outcomes(std::uint64_t seed) {
  return std::make_unique<BackupOutcomes>(seed).release()->run();
}

}  // namespace penstock::sim
