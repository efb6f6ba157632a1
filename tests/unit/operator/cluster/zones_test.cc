// Racks from zones, the repair of partitions that span too few of them, and the condition FaultTolerant.
#include <set>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/cluster/failure_domains.h"
#include "tests/unit/operator/world/pools.h"

namespace penstock::reconcile::zones_test {
namespace {

// Broker N is on node nN, in zone a, b or c in turn. The spec has no rack.
struct ZonedWorld : World {
  explicit ZonedWorld(const char* patch = "{}") {
    for (int id = 0; id < 7; ++id) place(id, "n" + std::to_string(id), std::string(1, "abc"[id % 3]));
    brokers.changed.voters = {0, 1, 2};
    add_cluster(R"({"replicas":6,"storage":{"size":"1Gi"}})");
    edit(kube::kKafkaClusterKind, "demo", patch);
    settle();
    admin.racks = brokers.racks;
  }

  void place(int id, const std::string& node, const std::string& zone) {
    const Json labels = {{resources::kZoneLabel, zone}, {"kubernetes.io/hostname", node}};
    kube.put(kube::kNodeKind, {{"metadata", {{"name", node}, {"namespace", ""}, {"labels", labels}}}});
    pod_nodes["demo-" + std::to_string(id)] = node;
  }
  void create(const std::string& name, const std::vector<std::vector<std::int32_t>>& assignment) {
    TopicState& topic =
        admin.topics[name] = {name + "-id", static_cast<std::int32_t>(assignment.size()), 3, {}};
    for (const auto& replicas : assignment) topic.layout.push_back({replicas[0], replicas, replicas, {}, {}});
    now_ms += 130'000;
    settle();
  }
  std::string condition(const char* field) const {
    return kube::member_text(kube::find_condition(cluster(), "FaultTolerant"), field);
  }
  bool do_new_pods_await_racks() const {
    return kube.find(kube::kStatefulSetKind, "kafka", "demo").dump().contains(resources::kAwaitRackVariable);
  }
};

TEST(Zones, AreRacksByDefaultAndOutlastTheirNode) {
  ZonedWorld world;
  EXPECT_EQ(world.brokers.racks[4], "b");
  EXPECT_EQ(world.condition("reason"), "SurvivesZoneLoss");
  world.kube.erase(kube::kNodeKind, "", "n4");
  world.settle();
  EXPECT_EQ(world.brokers.racks[4], "b");
}

TEST(Zones, ANewBrokerIsToldItsRackBeforeItRegisters) {
  ZonedWorld world;
  ASSERT_TRUE(world.do_new_pods_await_racks());
  world.brokers.never_registered = world.brokers.serving = {6};
  world.pods_not_ready = {"demo-6"};
  world.edit(kube::kKafkaClusterKind, "demo", R"({"replicas":7})");
  world.settle();
  Json pod = world.kube.find(kube::kPodKind, "kafka", "demo-6");
  pod["status"]["containerStatuses"] = Json::parse(R"([{"name":"broker","state":{"running":{}}}])");
  world.kube.put(kube::kPodKind, pod);
  world.settle();
  EXPECT_EQ(world.brokers.racks[6], "a");
}

TEST(Zones, NewVotersAreScheduledBeforeTheOtherBrokers) {
  World world;
  const auto replicas = [&world] {
    return world.kube.find(kube::kStatefulSetKind, "kafka", "demo")["spec"]["replicas"];
  };
  world.kube.put(
      kube::kNodeKind,
      {{"metadata", {{"name", "n"}, {"namespace", ""}, {"labels", {{resources::kZoneLabel, "a"}}}}}});
  world.pod_nodes = {{"demo-0", "n"}, {"demo-1", "n"}};
  world.pods_not_ready = {"demo-2"};
  world.add_cluster(R"({"replicas":6,"storage":{"size":"1Gi"}})");
  world.settle();
  EXPECT_EQ(replicas(), 3);
  EXPECT_TRUE(world.cluster()["status"].dump().contains("demo-2")) << world.cluster()["status"];
  world.pod_nodes["demo-2"] = "n";
  world.settle();
  EXPECT_EQ(replicas(), 6);

  // Brokers that exist are never stopped for a voter.
  world.pod_nodes.erase("demo-2");
  world.kube.erase(kube::kPodKind, "kafka", "demo-2");
  world.settle();
  EXPECT_EQ(replicas(), 6);
}

TEST(Zones, NoBrokerWaitsOrRestartsWithoutThem) {
  ZonedWorld world;
  const Json pod = world.kube.find(kube::kPodKind, "kafka", "demo-0");
  for (int id = 0; id < 7; ++id) world.place(id, "n" + std::to_string(id), "");
  world.settle();
  EXPECT_FALSE(world.do_new_pods_await_racks());
  EXPECT_EQ(world.kube.find(kube::kPodKind, "kafka", "demo-0"), pod);
  EXPECT_EQ(world.condition("reason"), "SurvivesNodeLoss");
}

TEST(Zones, TheDefaultModeRepairsOnlyThePartitionsThatLackAZone) {
  ZonedWorld world;
  world.create("orders", {{0, 3, 1}, {0, 1, 2}, {0, 1, 2}, {2, 5, 1}});
  world.create("later", {{0, 1, 2}});
  for (const PartitionState& one : world.admin.topics.at("orders").layout) {
    std::set<std::int32_t> zones;
    for (const std::int32_t id : one.replicas) zones.insert(id % 3);
    EXPECT_EQ(zones.size(), 3U) << Json(one.replicas);
  }
  EXPECT_EQ(world.admin.copies, 2U);
  EXPECT_EQ(world.condition("status"), "True");
  EXPECT_EQ(world.cluster()["status"]["balancing"]["state"], "Balanced");
}

TEST(Zones, TheConditionNamesWhatAZoneWouldStop) {
  ZonedWorld world(R"({"balancing":{"mode":"Off"}})");
  world.create("orders", {{0, 1, 2}, {0, 3, 1}});
  EXPECT_EQ(world.condition("reason"), "DependsOnZone");
  EXPECT_EQ(world.condition("message"),
            "The loss of one zone can leave 1 partition offline or below min.insync.replicas: orders-1.");
  EXPECT_EQ(world.admin.copies, 0U);
  world.place(1, "n0", "a");
  world.settle();
  EXPECT_EQ(world.cluster()["status"]["faultTolerance"]["nodes"]["quorumDependsOn"], "n0");
  EXPECT_TRUE(world.condition("message").starts_with("The loss of zone a would stop the metadata quorum."));
}

TEST(Zones, AnAssessmentThatCannotBeRepeatedBecomesUnknown) {
  ZonedWorld world;
  world.admin.fails_layouts = true;
  world.now_ms += 60'000;
  world.settle();
  EXPECT_EQ(world.condition("status"), "True");
  world.now_ms += 600'000;
  world.settle();
  EXPECT_EQ(world.condition("reason"), "PlacementUnknown");
  EXPECT_FALSE(world.cluster()["status"].contains("faultTolerance"));
}

TEST(Zones, DedicatedControllersAreInTheRacksOfTheirNodes) {
  World world;
  for (int i = 0; i < 6; ++i) {
    const std::string node = "n" + std::to_string(i);
    const Json labels = {{"example.com/rack", std::string(1, "abc"[i % 3])}};
    world.kube.put(kube::kNodeKind, {{"metadata", {{"name", node}, {"namespace", ""}, {"labels", labels}}}});
    world.pod_nodes[i < 3 ? "demo-fast-" + std::to_string(2000 + i)
                          : "demo-voters-" + std::to_string(997 + i)] = node;
  }
  pools::begin_apart(world);
  pools::change(world, R"({"rack":{"topologyKey":"example.com/rack"}})");
  world.settle();
  EXPECT_EQ(kube::find_condition(world.cluster(), "FaultTolerant")["reason"], "SurvivesZoneLoss");
}

TEST(Zones, RacksInOneZoneDoNotSurviveItsLoss) {
  World world;
  for (int id = 0; id < 3; ++id) {
    const std::string node = "n" + std::to_string(id);
    const Json labels = {{"example.com/rack", node}, {resources::kZoneLabel, "a"}};
    world.kube.put(kube::kNodeKind, {{"metadata", {{"name", node}, {"namespace", ""}, {"labels", labels}}}});
    world.pod_nodes["demo-" + std::to_string(id)] = node;
  }
  world.brokers.changed.voters = {0, 1, 2};
  world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"},"rack":{"topologyKey":"example.com/rack"}})");
  world.settle();
  ASSERT_EQ(world.brokers.racks[2], "n2");
  EXPECT_EQ(kube::find_condition(world.cluster(), "FaultTolerant")["reason"], "SurvivesNodeLoss");
  EXPECT_EQ(world.cluster()["status"]["faultTolerance"]["zones"]["count"], 1);
}

TEST(FailureDomains, ANodeWithoutAZoneMayShareAnothers) {
  const ClusterPlacement placement{.locations = {{0, {"a", "n0"}}, {1, {"b", "n1"}}, {2, {"", "n2"}}},
                                   .voters = {0, 1, 2}};
  EXPECT_EQ(assess_failure_domains(placement, {}, {}, 2).zones.quorum_domain, "a");
}

TEST(FailureDomains, CountEachTopicsMinIsrAndNoReplicaThatIsBeingCopied) {
  const ClusterPlacement placement{.locations = {{0, {"a", "n0", "a"}},
                                                 {1, {"b", "n1", "b"}},
                                                 {2, {"c", "n2", "c"}},
                                                 {3, {"a", "n3", "a"}}},
                                   .voters = {0, 1, 2}};
  ClusterLayout layout;
  layout.topics["copying"] = {{0, {0, 1, 3, 2}, {0, 1, 3}, {2}, {3}}};
  layout.topics["lenient"] = {{0, {0, 1, 3}, {0, 1, 3}, {}, {}}};
  layout.topics["single"] = {{0, {0}, {0}, {}, {}}};
  layout.topics["spread"] = {{0, {0, 1, 2}, {0, 1, 2}, {}, {}}};
  const auto found =
      assess_failure_domains(placement, layout, {{"lenient", {{"min.insync.replicas", "1"}}}}, 2);
  EXPECT_EQ(found.zones.examples, (std::vector<std::string>{"copying-0", "single-0"}));
  EXPECT_EQ(found.nodes.examples, std::vector<std::string>{"single-0"});
  EXPECT_EQ(found.misplaced_partitions, 1);
  EXPECT_EQ(found.zones.quorum_domain, "");
}

}  // namespace
}  // namespace penstock::reconcile::zones_test
