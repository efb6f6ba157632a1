#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "cli/console/reassignments.h"
#include "cli/kube/status_report.h"
#include "cli/rebalance/managed.h"
#include "cli/rebalance/monitor.h"
#include "cli/rebalance/preview.h"
#include "cli/rebalance/standalone.h"

namespace penstock::cli::rebalance_test {
namespace {

using diagnosis::BalancingStatus;
using nlohmann::json;

constexpr std::int64_t kMiB = 1 << 20;

base::Result<RebalanceSettings> settings_of(const std::vector<std::string>& args) {
  TRY_ASSIGN(const Options options, Options::parse(find_command("rebalance")->options, args));
  return read_rebalance_settings(options);
}

TEST(RebalanceOptions, BecomeTheEnginesRequest) {
  const auto settings =
      settings_of({"--throttle", "10Mi", "--max-moves", "3", "--exclude", "logs-*", "--exclude", "audit",
                   "--drain", "4,5", "--balance-disks", "--disk-limit", "95"});
  ASSERT_TRUE(settings) << settings.error().what();
  const reconcile::BalanceRequest& request = settings->request;
  EXPECT_EQ(request.bytes_per_second, 10 * kMiB);
  EXPECT_EQ(request.moves_max, 3U);
  EXPECT_EQ(request.excluded_topics, (std::vector<std::string>{"logs-*", "audit"}));
  EXPECT_EQ(request.leaving, (std::set<std::int32_t>{4, 5}));
  EXPECT_TRUE(request.goals.balance_counts && request.goals.relieve_disks && request.goals.balance_bytes);
  EXPECT_FALSE(request.goals.repair_racks);
  EXPECT_EQ(request.goals.required_disk_limit_percent, 95);
  EXPECT_TRUE(settings->operator_conflict.contains("--drain"));
  EXPECT_EQ(settings_of({"--yes", "--timeout", "5"})->operator_conflict, "");
}

TEST(RebalanceOptions, BalanceTrafficUnlessItIsIgnored) {
  EXPECT_TRUE(settings_of({})->request.goals.balance_traffic);
  const auto settings = settings_of({"--ignore-traffic"});
  EXPECT_TRUE(settings->request.ignores_traffic && !settings->request.goals.balance_traffic);
}

TEST(RebalanceOptions, ErrorsNameTheOption) {
  const std::pair<std::string, std::string> cases[] = {
      {"--throttle", "50MB"}, {"--throttle", "50m"},   {"--throttle", "1e30"}, {"--max-moves", "0"},
      {"--exclude", "a,b"},   {"--exclude", "a*b"},    {"--exclude", ""},      {"--drain", ""},
      {"--drain", "one"},     {"--disk-limit", "101"}, {"--patience", "0"},    {"--cancel", "--dry-run"}};
  for (const auto& [option, value] : cases) {
    const auto settings = settings_of({option, value});
    ASSERT_FALSE(settings) << option << " " << value;
    EXPECT_TRUE(settings.error().what().contains(option)) << settings.error().what();
  }
}

TEST(RebalanceOptions, AListWithSpacesGetsAdviceForItsOption) {
  EXPECT_TRUE(settings_of({"--drain", "3", "4"}).error().what().contains("with commas"));
  EXPECT_TRUE(settings_of({"--exclude", "a", "b"}).error().what().contains("repeat --exclude"));
}

base::MonoTime at_second(int second) { return base::MonoTime() + base::seconds(second); }

BalancingStatus status_with(const char* state, std::int64_t moves, std::int64_t mib) {
  return {.state = state, .running_moves = 1, .remaining_moves = moves, .remaining_bytes = mib * kMiB};
}

TEST(RebalanceMonitor, DrawsABarAndLimitsPlainLines) {
  RebalanceMonitor monitor({}, at_second(0));
  EXPECT_EQ(monitor.observe(status_with("Rebalancing", 4, 100), at_second(0)).line,
            "0% 4 moves (1 running) and 100.0 MiB left");
  BalancingStatus status = status_with("Rebalancing", 2, 50);
  status.remaining_seconds = 185;
  const auto output = monitor.observe(status, at_second(2));
  EXPECT_EQ(output.bar, "[#####-----] 50% 2 moves (1 running) and 50.0 MiB left, about 3m5s");
  EXPECT_EQ(output.line, "");
  EXPECT_NE(monitor.observe(status, at_second(10)).line, "");
  EXPECT_EQ(monitor.observe(status, at_second(30)).line, "");
}

TEST(RebalanceMonitor, ReportsEachReasonOnce) {
  RebalanceMonitor monitor({}, at_second(0));
  BalancingStatus status = status_with("Waiting", 4, 100);
  status.reason = "BrokerFenced";
  status.message = "Broker 2 is fenced";
  EXPECT_EQ(monitor.observe(status, at_second(0)).notice, "Waiting (BrokerFenced): Broker 2 is fenced");
  EXPECT_EQ(monitor.observe(status, at_second(2)).notice, "");
  EXPECT_EQ(monitor.observe_error({base::Errc::kTimedOut, "no response"}, at_second(4)).notice,
            "Waiting (RequestFailed): no response");
  EXPECT_EQ(monitor.latest().remaining_moves, 4);
}

TEST(RebalanceMonitor, GivesUpOnlyWithoutProgress) {
  RebalanceMonitor monitor({.patience = base::seconds(60)}, at_second(0));
  monitor.observe(status_with("Rebalancing", 4, 100), at_second(0));
  // Producers outpace the total here, but the engine reports that the running move catches up.
  monitor.observe(status_with("Rebalancing", 4, 110), at_second(50));
  monitor.observe(status_with("Stalled", 4, 120), at_second(100));
  EXPECT_FALSE(monitor.exceeded_limit(at_second(109)));
  EXPECT_TRUE(monitor.exceeded_limit(at_second(110)).value_or("").contains("--patience"));
  monitor.observe(status_with("Stalled", 3, 130), at_second(110));
  EXPECT_FALSE(monitor.exceeded_limit(at_second(169)));
}

TEST(RebalanceMonitor, GivesUpAtTheTimeoutDespiteProgress) {
  RebalanceMonitor monitor({.timeout = base::seconds(5)}, at_second(0));
  monitor.observe(status_with("Rebalancing", 4, 100), at_second(4));
  EXPECT_FALSE(monitor.exceeded_limit(at_second(4)));
  EXPECT_TRUE(monitor.exceeded_limit(at_second(5)).value_or("").contains("--timeout"));
}

// Returns the plan for two partitions of 100 MiB, which are both on broker 1 of two.
reconcile::BalancePreview preview_with(planner::BrokerState first, planner::BrokerState second) {
  reconcile::BalancePreview preview{.seconds = 2};
  preview.snapshot.brokers = {{.id = 1, .rack = "a", .state = first},
                              {.id = 2, .rack = "a", .state = second}};
  preview.snapshot.topics.push_back({.name = "t"});
  for (const std::int32_t index : {0, 1}) {
    preview.snapshot.topics[0].partitions.push_back(
        {.index = index, .leader = 1, .replicas = {1}, .isr = {1}, .size_bytes = 100 * kMiB});
  }
  preview.plan = planner::plan(preview.snapshot, planner::Options::on_scale());
  return preview;
}

TEST(RebalancePreview, SaysThatTheEstimateOmitsRunningMoves) {
  auto preview = preview_with(planner::BrokerState::kActive, planner::BrokerState::kActive);
  preview.snapshot.topics[0].partitions[0].adding = {2};
  EXPECT_TRUE(preview_text(preview, 50 * kMiB).contains("in addition to the running reassignments"));
}

TEST(RebalancePreview, ShowsEachBrokerBeforeAndAfter) {
  const auto preview = preview_with(planner::BrokerState::kActive, planner::BrokerState::kActive);
  EXPECT_EQ(preview_text(preview, 50 * kMiB),
            R"(BROKER  RACK  STATE  REPLICAS  PREFERRED-LEADERS  SIZE
1       a     up     2 -> 1    2 -> 1             200.0 MiB -> 100.0 MiB
2       a     up     0 -> 1    0 -> 1             0 B -> 100.0 MiB

1 move: 1 replica to copy (100.0 MiB), 1 preferred leader change.
Estimated time: about 2s at 50.0 MiB/s per broker.
)");
  const json plan = preview_json(preview, 50 * kMiB);
  EXPECT_EQ(plan["brokers"][1]["after"],
            json({{"replicas", 1}, {"leaders", 1}, {"bytes", 100 * kMiB}, {"traffic", nullptr}}));
  EXPECT_EQ(plan["moves"][0]["after"], json::array({2}));
}

TEST(RebalancePreview, ShowsTrafficIfItIsKnown) {
  auto preview = preview_with(planner::BrokerState::kActive, planner::BrokerState::kActive);
  preview.snapshot.traffic = planner::TrafficState::kKnown;
  for (planner::Partition& one : preview.snapshot.topics[0].partitions) one.traffic.bytes_in = 5 * kMiB;
  preview.plan = planner::plan(preview.snapshot, planner::Options::continuous());
  const std::string text = preview_text(preview, 50 * kMiB);
  EXPECT_TRUE(text.contains("  TRAFFIC\n") && text.contains("  10.0 MiB/s -> 5.0 MiB/s\n")) << text;
  EXPECT_EQ(preview_json(preview, 50 * kMiB)["brokers"][1]["after"]["traffic"], 5 * kMiB);
}

TEST(RebalancePreview, SaysWhyABrokerCannotBeDrained) {
  const auto preview = preview_with(planner::BrokerState::kLeaving, planner::BrokerState::kFenced);
  EXPECT_TRUE(is_drain_incomplete(preview, {.leaving = {1}}));
  EXPECT_TRUE(preview_text(preview, kMiB).contains("No moves are planned.\nNote: "));
  EXPECT_EQ(preview_json(preview, kMiB)["notes"][0]["reason"], "TooFewBrokers");
  EXPECT_FALSE(is_drain_incomplete(
      preview_with(planner::BrokerState::kLeaving, planner::BrokerState::kActive), {.leaving = {1}}));
}

json cluster_with_status(const char* balancing) {
  json cluster = json::parse(R"({"metadata": {"name": "demo", "namespace": "kafka", "generation": 2},
                                 "status": {"observedGeneration": 2}})");
  cluster["status"]["balancing"] = json::parse(balancing);
  return cluster;
}

TEST(ManagedRebalance, WaitsForTheOperatorToSeeAChange) {
  json cluster = cluster_with_status(R"({"mode": "OnScale", "state": "Balanced"})");
  EXPECT_FALSE(operator_balancing_status(cluster).is_unfinished());
  EXPECT_TRUE(operator_balancing_advice(cluster).ends_with("set spec.balancing.mode to Continuous."));
  cluster["metadata"]["generation"] = 3;
  EXPECT_EQ(operator_balancing_status(cluster).reason, "NotReconciled");
}

TEST(ManagedRebalance, PreviewsTrafficMovesAndNamesTheModeThatMakesThem) {
  json off = cluster_with_status(R"({"mode": "Off", "state": "Off"})");
  off["apiVersion"] = "penstock.dev/v1alpha1";
  off["kind"] = "KafkaCluster";
  off["spec"] = {{"replicas", 3}, {"storage", {{"size", "1Gi"}}}};
  EXPECT_TRUE(operator_balance_request(json()).goals.balance_traffic);
  EXPECT_TRUE(operator_balance_request(off).goals.balance_traffic);
  EXPECT_TRUE(operator_balancing_advice(off, true).ends_with("set spec.balancing.mode to Continuous."));
  json scaling = off;
  scaling["status"]["balancing"] = {{"mode", "OnScale"}, {"state", "Rebalancing"}};
  EXPECT_FALSE(operator_balance_request(scaling).goals.balance_traffic);
}

TEST(BalancingInStatus, ShowsWhatRemainsAndWhyItWaits) {
  json clusters;
  clusters["items"].push_back(cluster_with_status(R"({"mode": "OnScale", "state": "Waiting",
      "reason": "RollingRestart", "message": "A restart is in progress", "runningMoves": 1, "remainingMoves": 12,
      "remainingBytes": 2048, "notes": [{"reason": "UnevenRacks", "message": "Add a broker to each rack."}]})"));
  const json report = status_report(clusters, {}, {}, {});
  EXPECT_EQ(report["clusters"][0]["balancing"]["remainingMoves"], 12);
  EXPECT_TRUE(status_text(report).contains(
      "  balancing (OnScale): Waiting (RollingRestart): A restart is in progress\n"
      "    12 moves (1 running) and 2.0 KiB left\n"
      "    note: Add a broker to each rack.\n"))
      << status_text(report);
}

TEST(ConsoleReassignments, SumUpWhatRemainsAndNameADownDestination) {
  view::Cluster cluster{.brokers = {{.id = 1}, {.id = 2}, {.id = 3, .is_fenced = true}}};
  cluster.topics.push_back({.name = "t"});
  std::vector<view::Partition>& partitions = cluster.topics[0].partitions;
  partitions.push_back(
      {.leader = 1, .replicas = {2, 1}, .in_sync = {1}, .adding = {2}, .replica_bytes = {{1, 100}, {2, 30}}});
  EXPECT_EQ(console::reassignments_json(cluster),
            json::parse(
                R"({"count": 1, "topics": ["t"], "topicCount": 1, "bytes": 100, "remainingBytes": 70,
                            "blocked": null, "copies": {"t-0:2": 70}})"));
  partitions.push_back({.index = 1, .leader = 1, .replicas = {3, 1}, .in_sync = {1}, .adding = {3}});
  const json summary = console::reassignments_json(cluster);
  EXPECT_EQ(summary["blocked"], "Partition t-1 is being copied to broker 3, which is down.");
  EXPECT_TRUE(summary["remainingBytes"].is_null());
}

}  // namespace
}  // namespace penstock::cli::rebalance_test
