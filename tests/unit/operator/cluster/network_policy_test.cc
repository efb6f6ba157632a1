#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::network_policy_test {
namespace {

constexpr const char* kCluster = R"({"storage":{"size":"1Gi"}})";

Json policy_of(World& world) { return world.kube.find(kube::kNetworkPolicyKind, "kafka", "demo"); }

// The rules that let something reach the port.
std::vector<Json> rules_for(const Json& policy, int port) {
  std::vector<Json> found;
  for (const Json& rule : policy["spec"]["ingress"]) {
    for (const Json& range : rule["ports"]) {
      const int first = range.value("port", 0);
      if (range["protocol"] == "TCP" && first <= port && port <= range.value("endPort", first))
        found.push_back(rule);
    }
  }
  return found;
}

TEST(NetworkPolicy, ClosesTwoPortsAndNothingElse) {
  const auto cluster = resources::KafkaCluster::parse(Json::parse(
      R"({"kind":"KafkaCluster","metadata":{"name":"demo","namespace":"kafka"},"spec":{"storage":{"size":"1Gi"}}})"));
  ASSERT_TRUE(cluster);
  const Json policy = resources::build_network_policy(*cluster, {"image", {}, "system"});
  for (const int port : {1, 9091, 9092, 9094, 9643, 9645, 15020, 65535}) {
    const auto rules = rules_for(policy, port);
    ASSERT_FALSE(rules.empty()) << port;
    for (const Json& rule : rules) EXPECT_FALSE(rule.contains("from")) << port;
  }
  ASSERT_EQ(rules_for(policy, 9093).size(), 1u);
  const Json brokers = rules_for(policy, 9093)[0]["from"];
  EXPECT_EQ(brokers.size(), 1u);
  EXPECT_EQ(brokers[0]["podSelector"], policy["spec"]["podSelector"]);
  const auto admin = rules_for(policy, 9644);
  ASSERT_EQ(admin.size(), 2u);
  for (const Json& rule : admin) EXPECT_FALSE(rule["from"].empty());
  EXPECT_TRUE(admin[1]["from"].dump().contains(R"("kubernetes.io/metadata.name":"system")"));
  EXPECT_TRUE(admin[1]["from"].dump().contains(R"("prometheus")"));
  for (const Json& peer : admin[1]["from"])
    EXPECT_NE(kube::value_at(peer, "/namespaceSelector"), Json::object()) << "This admits every namespace.";
  // An operator that runs elsewhere must get through too.
  EXPECT_FALSE(rules_for(resources::build_network_policy(*cluster, {}), 9644)[1].contains("from"));
}

TEST(NetworkPolicy, TheDoctorInABrokersPodReadsTheOthersMetrics) {
  const auto cluster = resources::KafkaCluster::parse(Json::parse(
      R"({"kind":"KafkaCluster","metadata":{"name":"demo","namespace":"kafka"},"spec":{"storage":{"size":"1Gi"}}})"));
  ASSERT_TRUE(cluster);
  const Json policy = resources::build_listener_policy(*cluster, {}, {"image", {}, "system"}, false, Json());
  EXPECT_TRUE(rules_for(policy, 9404).at(0)["from"].dump().contains(policy["spec"]["podSelector"].dump()));
}

TEST(NetworkPolicy, NewClustersHaveOneUntilTheySayNone) {
  World world;
  world.add_cluster(kCluster);
  world.settle();
  EXPECT_TRUE(policy_of(world).is_object());
  world.edit(kube::kKafkaClusterKind, "demo", R"({"networkPolicy":"None"})");
  world.settle();
  EXPECT_TRUE(policy_of(world).is_null());
  world.edit(kube::kKafkaClusterKind, "demo", R"({"networkPolicy":"Managed"})");
  world.settle();
  EXPECT_TRUE(policy_of(world).is_object());
  const int writes = world.kube.writes();
  world.pass();
  EXPECT_EQ(world.kube.writes(), writes);
}

TEST(NetworkPolicy, SomebodyElsesOfThatNameIsNoHindrance) {
  World world;
  const Json theirs = {{"metadata", {{"name", "demo"}, {"namespace", "kafka"}}}, {"spec", {{"ingress", 1}}}};
  world.kube.put(kube::kNetworkPolicyKind, theirs);
  world.add_cluster(kCluster);
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_EQ(policy_of(world)["spec"], theirs["spec"]);
  // Who asks for one hears that there is none.
  world.edit(kube::kKafkaClusterKind, "demo", R"({"networkPolicy":"Managed"})");
  world.pass();
  EXPECT_EQ(kube::find_condition(world.cluster(), "Ready")["reason"], "Conflicting");
  EXPECT_EQ(policy_of(world)["spec"], theirs["spec"]);
}

TEST(NetworkPolicy, IsRecreatedUnlessAnotherHasItsName) {
  World world;
  world.add_cluster(kCluster);
  world.settle();
  world.kube.erase(kube::kNetworkPolicyKind, "kafka", "demo");
  world.settle();
  EXPECT_FALSE(policy_of(world).is_null());
  // Somebody's own of that name is neither changed nor in the way.
  const Json theirs = {{"metadata", {{"name", "demo"}, {"namespace", "kafka"}}}, {"spec", {{"ingress", 1}}}};
  world.kube.put(kube::kNetworkPolicyKind, theirs);
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_EQ(policy_of(world)["spec"], theirs["spec"]);
}

}  // namespace
}  // namespace penstock::reconcile::network_policy_test
