#include "operator/doctor/rules/sources.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/doctor/rules/diagnose.h"

namespace penstock::diagnosis::sources_test {
namespace {

constexpr std::string_view kMetrics = R"(# HELP penstock_disk_full 1
penstock_disk_full 1
penstock_node_info{node_id="2",cluster_id="abc"} 1
penstock_clock_seconds 1000.5
penstock_damaged_segments NaN
penstock_stray_logs 1e300
penstock_throttled_seconds{quota="q",user="a\",client=\"b",client="100%25 %FF%"} 0.25
)";

TEST(ReadGauges, UndoesWhatBrokersDoToNames) {
  const Gauges gauges = read_gauges(kMetrics, 0, 0);
  EXPECT_TRUE(gauges.is_disk_full);
  EXPECT_EQ(gauges.node_id, 2);
  EXPECT_EQ(gauges.damaged_segments + gauges.stray_logs, 0);
  ASSERT_EQ(gauges.throttled.size(), 1u);
  EXPECT_EQ(gauges.throttled[0].user, "a\",client=\"b");
  EXPECT_EQ(gauges.throttled[0].client, "100% \xff%");
}

TEST(ReadGauges, TakesASlowAnswerForNoWrongClock) {
  EXPECT_EQ(read_gauges(kMetrics, 990'000, 1'010'000).clock_ahead_ms, 0);
  EXPECT_EQ(read_gauges(kMetrics, 980'000, 990'000).clock_ahead_ms, 10'500);
}

TEST(ReadGauges, TakesTextThatIsCutAnywhere) {
  for (std::size_t size = 0; size < kMetrics.size(); ++size)
    EXPECT_LE(read_gauges(std::string(kMetrics.substr(0, size)) + " 1", 0, 0).throttled.size(), 1u);
}

TEST(ReadResources, KnowsWhyAPodIsDown) {
  const auto cluster = kube::parse_json(R"({"metadata": {"name": "demo", "namespace": "kafka"},
      "status": {"brokers": [{"id": 1, "pod": "demo-1", "ready": true}]}})");
  const auto pod = kube::parse_json(R"({"metadata": {"name": "demo-1", "namespace": "kafka"},
      "spec": {"containers": [{"ports": [{"name": "monitor", "containerPort": 9404},
                                         {"name": "admin", "containerPort": 9644}]}]},
      "status": {"containerStatuses": [{"lastState": {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}}]}})");
  Facts facts;
  facts.resource = read_resources(*cluster, {&*pod}, {});
  facts.brokers[1];
  EXPECT_EQ(facts.pod(1)->metrics_port, 9404);
  const Report report = diagnose(facts, facts);
  ASSERT_EQ(report.findings.size(), 2u);
  EXPECT_EQ(report.findings[0].reason, "OutOfMemory");
  EXPECT_EQ(report.findings[1].remedies[0].command, "kubectl -n kafka logs --previous demo-1");
}

TEST(ReadResources, DoesNotTakeASidecarForTheBroker) {
  const auto cluster = kube::parse_json(R"({"metadata": {"name": "demo", "namespace": "kafka"},
      "status": {"brokers": [{"id": 1, "pod": "demo-1"}]}})");
  const auto pod = kube::parse_json(R"({"metadata": {"name": "demo-1", "namespace": "kafka"},
      "spec": {"containers": [{"name": "proxy", "ports": [{"name": "admin", "containerPort": 9901}]},
                              {"name": "broker", "ports": [{"name": "admin", "containerPort": 9644}]}]},
      "status": {"containerStatuses": [
          {"name": "broker", "lastState": {"terminated": {"exitCode": 1, "reason": "Error"}}},
          {"name": "proxy", "lastState": {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}}]}})");
  Facts facts;
  facts.resource = read_resources(*cluster, {&*pod}, {});
  facts.brokers[1];
  EXPECT_EQ(facts.pod(1)->metrics_port, 9644);
  const Report report = diagnose(facts, facts);
  ASSERT_EQ(report.findings.size(), 1u);
  EXPECT_EQ(report.findings[0].remedies[0].command, "kubectl -n kafka logs --previous demo-1 -c broker");
}

TEST(ReadResources, DoesNotTakeAnIsolatedBrokerForOneThatHasExited) {
  const auto cluster = kube::parse_json(R"({"metadata": {"name": "demo", "namespace": "kafka"},
      "status": {"brokers": [{"id": 1, "pod": "demo-1"}]}})");
  const auto pod = kube::parse_json(R"({"metadata": {"name": "demo-1", "namespace": "kafka"},
      "status": {"containerStatuses": [{"state": {"running": {}}}]}})");
  Facts facts;
  facts.resource = read_resources(*cluster, {&*pod}, {});
  facts.brokers[1];
  EXPECT_EQ(diagnose(facts, facts).findings.at(0).remedies.at(0).command,
            "kubectl -n kafka logs demo-1 | tail -n 20");
  facts.brokers[1].gauges = read_gauges("penstock_broker_isolated 1\n", 0, 0);
  EXPECT_EQ(diagnose(facts, facts).findings.at(0).reason, "BrokerCutOff");
}

TEST(ReadResources, DoesNotCallATerminatingBrokerFrozen) {
  const auto cluster = kube::parse_json(R"({"metadata": {"name": "demo", "namespace": "kafka"},
      "status": {"brokers": [{"id": 1, "pod": "demo-1"}]}})");
  const auto pod = kube::parse_json(R"({
      "metadata": {"name": "demo-1", "namespace": "kafka", "deletionTimestamp": "2027-01-01T00:00:00Z"},
      "status": {"containerStatuses": [{"state": {"running": {}}}]}})");
  Facts facts;
  facts.resource = read_resources(*cluster, {&*pod}, {});
  facts.brokers[1];
  EXPECT_EQ(diagnose(facts, facts).findings.at(0).remedies.at(0).command,
            "kubectl -n kafka get pod demo-1 -o wide");
}

TEST(ReadResources, BlamesADownNodeForItsBroker) {
  const auto cluster = kube::parse_json(R"({"metadata": {"name": "demo", "namespace": "kafka"},
      "status": {"brokers": [{"id": 1, "pod": "demo-1"}]}})");
  auto pod = kube::parse_json(R"({"spec": {"nodeName": "n2"},
      "metadata": {"name": "demo-1", "namespace": "kafka", "labels": {"penstock.dev/cluster": "demo"}},
      "status": {"conditions": [{"type": "Ready", "status": "False"}, {"type": "ContainersReady", "status": "True"}],
                 "containerStatuses": [{"ready": true, "state": {"running": {}}}]}})");
  Facts facts;
  facts.resource = read_resources(*cluster, {&*pod}, {});
  facts.brokers[1].contact.outcome = Contact::kSilent;
  const Report report = diagnose(facts, facts);
  ASSERT_EQ(report.findings.size(), 2u);
  EXPECT_EQ(report.findings[0].reason, "NodeDown");
  ASSERT_EQ(report.findings[0].remedies.size(), 1u) << "No pod needs to be released.";
  EXPECT_EQ(report.findings[1].reason, "BrokerDown");
  EXPECT_EQ(report.findings[1].causes, std::vector<std::size_t>{0});

  read_node(*kube::parse_json(R"({"status": {"conditions": [{"type": "Ready", "status": "True"}]}})"),
            facts.resource->nodes.at("n2"));
  EXPECT_EQ(diagnose(facts, facts).findings.at(0).reason, "BrokerHangs");

  (*pod)["status"]["conditions"][0]["reason"] = "ReadinessGatesNotReady";
  EXPECT_FALSE(is_on_down_node(*pod));
}

}  // namespace
}  // namespace penstock::diagnosis::sources_test
