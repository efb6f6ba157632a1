#include <gtest/gtest.h>

#include "cli/plan/plan.h"

namespace penstock::plan::moves_test {
namespace {

constexpr std::int64_t kPartitionBytes = 100 << 20;

Json cluster_manifest(int replicas, const char* mode) {
  Json manifest = Json::parse(R"({"apiVersion": "penstock.dev/v1alpha1", "kind": "KafkaCluster",
      "metadata": {"name": "demo", "namespace": "kafka"}, "spec": {"storage": {"size": "100Gi"}}})");
  manifest["spec"]["replicas"] = replicas;
  manifest["spec"]["balancing"] = {{"mode", mode}, {"bytesPerSecond", "10Mi"}};
  return as_applied(manifest, {});
}

Json topic_manifest(int factor) {
  Json manifest = Json::parse(R"({"apiVersion": "penstock.dev/v1alpha1", "kind": "KafkaTopic",
      "metadata": {"name": "orders", "namespace": "kafka"}, "spec": {"clusterRef": {"name": "demo"}}})");
  manifest["spec"]["replicationFactor"] = factor;
  return as_applied(manifest, {});
}

// Returns a running cluster with the topic "orders", whose 12 partitions of two replicas are on the first
// three brokers.
LiveCluster live_cluster(int brokers, const char* mode) {
  LiveCluster live{.resource = cluster_manifest(brokers, mode), .kafka = LiveKafka{}};
  live.sets.push_back({{"metadata", {{"name", "demo"}}}, {"spec", {{"replicas", brokers}}}});
  live.pods.push_back(Json::object());
  view::Cluster& cluster = live.kafka->cluster;
  for (std::int32_t id = 0; id < brokers; ++id) cluster.brokers.push_back({.id = id});
  cluster.topics.push_back({.name = "orders"});
  for (std::int32_t i = 0; i < 12; ++i) {
    const view::BrokerIds replicas = {i % 3, (i + 1) % 3};
    cluster.topics[0].partitions.push_back({.index = i,
                                            .leader = replicas[0],
                                            .replicas = replicas,
                                            .in_sync = replicas,
                                            .replica_bytes = {{replicas[0], kPartitionBytes}}});
  }
  return live;
}

std::vector<Item> plan_of(const LiveCluster& live, const Json& cluster, const Json& topic = {}) {
  std::vector<Resource> resources = {{live.resource, cluster}};
  if (!topic.is_null()) resources.push_back({topic_manifest(2), topic});
  return make_plan(resources, {{"kafka/demo", live}});
}

std::int64_t copies_in(const std::vector<Item>& items) {
  return plan_json(items)["bytesMoved"].get<std::int64_t>() / kPartitionBytes;
}

TEST(PlanMoves, ScalingUpFillsTheNewBrokerUnlessBalancingIsOff) {
  const auto items = plan_of(live_cluster(3, "OnScale"), cluster_manifest(4, "OnScale"));
  EXPECT_EQ(exit_status(items), 3);
  EXPECT_EQ(copies_in(items), 6);
  EXPECT_TRUE(plan_text(items).contains("6 replicas to copy, 600.0 MiB, about 1m0s at 10.0 MiB/s per broker"))
      << plan_text(items);
  const auto off = plan_of(live_cluster(3, "Off"), cluster_manifest(4, "Off"));
  EXPECT_EQ(copies_in(off), 0);
  EXPECT_TRUE(plan_text(off).contains("new brokers start empty, because balancing is off"));
}

TEST(PlanMoves, OnlyAChangeOfTheModeRebalancesAnUnevenCluster) {
  EXPECT_EQ(copies_in(plan_of(live_cluster(4, "Off"), cluster_manifest(4, "Continuous"))), 6);
  EXPECT_EQ(copies_in(plan_of(live_cluster(4, "OnScale"), cluster_manifest(4, "OnScale"))), 0);
  EXPECT_EQ(copies_in(plan_of(live_cluster(4, "OnScale"), cluster_manifest(4, "Off"))), 0);
}

TEST(PlanMoves, ContinuousPredictsTheTrafficOfTheBusiestBroker) {
  LiveCluster live = live_cluster(3, "OnScale");
  live.kafka->traffic = {.state = planner::TrafficState::kKnown, .brokers = {0, 1, 2}};
  for (const std::int32_t index : {0, 3})
    live.kafka->traffic.topics["orders"][index].leader_bytes_out = 10 << 20;
  const std::string text = plan_text(plan_of(live, cluster_manifest(3, "Continuous")));
  EXPECT_TRUE(text.contains("the traffic of the busiest broker goes from 20.0 MiB/s to 10.0 MiB/s")) << text;
}

TEST(PlanMoves, ExcludedTopicsMoveOnlyForAScaleDown) {
  for (const auto& [replicas, copies] : {std::pair(4, 0), std::pair(2, 8)}) {
    Json after = cluster_manifest(replicas, "OnScale");
    after["spec"]["balancing"]["excludedTopics"] = Json::array({"ord*"});
    EXPECT_EQ(copies_in(plan_of(live_cluster(3, "OnScale"), after)), copies) << replicas;
  }
}

TEST(PlanMoves, AnExclusionThatMatchesNoTopicGetsANote) {
  Json after = cluster_manifest(3, "OnScale");
  after["spec"]["balancing"]["excludedTopics"] = Json::array({"orders", "ord*", "ordres", "ord.*"});
  const std::string text = plan_text(plan_of(live_cluster(3, "OnScale"), after));
  EXPECT_TRUE(text.contains("'ordres' matches no existing topic\n")) << text;
  EXPECT_TRUE(text.contains("'ord.*' matches no existing topic; it is not a regular expression")) << text;
  EXPECT_FALSE(text.contains("'orders'") || text.contains("'ord*'")) << text;
}

TEST(PlanMoves, ScalingAndAHigherFactorAreNotCountedTwice) {
  const auto items = plan_of(live_cluster(3, "OnScale"), cluster_manifest(4, "OnScale"), topic_manifest(4));
  EXPECT_EQ(copies_in(items), 24);
  const Json step = plan_json(items)["resources"][1]["steps"].back();
  EXPECT_EQ(step["moves"], 12);
  EXPECT_EQ(step["bytes"], 24 * kPartitionBytes);
  EXPECT_GE(step["estimatedSeconds"], 120);
  EXPECT_TRUE(plan_text(items).contains("assuming no writes and no manually set throttle"));
}

TEST(PlanMoves, UnknownSizesAreNotReportedAsZero) {
  LiveCluster live = live_cluster(3, "OnScale");
  for (view::Partition& partition : live.kafka->cluster.topics[0].partitions) partition.replica_bytes.clear();
  EXPECT_TRUE(
      plan_text(plan_of(live, cluster_manifest(4, "OnScale"))).contains("6 replicas to copy, size unknown"));
  live.kafka.reset();
  EXPECT_TRUE(
      plan_text(plan_of(live, cluster_manifest(4, "OnScale"))).contains("the amount of data is unknown"));
}

TEST(PlanMoves, AScaleDownBelowAFactorIsRefused) {
  EXPECT_EQ(exit_status(plan_of(live_cluster(3, "Off"), cluster_manifest(1, "Off"))), 1);
}

}  // namespace
}  // namespace penstock::plan::moves_test
