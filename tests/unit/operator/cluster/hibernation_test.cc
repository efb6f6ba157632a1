// spec.state: no pods, all data, and all brokers again afterwards.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::hibernation_test {
namespace {

constexpr const char* kFive = R"({"replicas":5,"storage":{"size":"1Gi"}})";
constexpr const char* kSleep = R"({"state":"Hibernated"})";

int pods_of(World& world) { return static_cast<int>(world.kube.all(kube::kPodKind).size()); }
Json ready_of(World& world) { return kube::find_condition(world.cluster(), "Ready"); }

TEST(Hibernation, StopsAllBrokersAndKeepsTheRest) {
  World world;
  world.add_cluster(kFive);
  world.settle();
  const auto services = world.kube.all(kube::kServiceKind);
  const std::string id = world.cluster()["status"]["clusterId"];
  world.edit(kube::kKafkaClusterKind, "demo", kSleep);
  world.pass();
  // Not before it is so.
  EXPECT_EQ(ready_of(world)["status"], "False");
  world.settle();
  EXPECT_EQ(pods_of(world), 0);
  EXPECT_EQ(ready_of(world)["status"], "True");
  EXPECT_EQ(ready_of(world)["reason"], "Hibernated");
  EXPECT_FALSE(kube::is_condition_true(world.cluster(), "Available"));
  EXPECT_FALSE(kube::is_condition_true(world.cluster(), "Degraded"));
  EXPECT_FALSE(world.cluster()["status"].contains("controllerId"));
  EXPECT_EQ(world.kube.all(kube::kPersistentVolumeClaimKind).size(), 5u);
  EXPECT_EQ(world.kube.all(kube::kServiceKind), services);
  const int writes = world.kube.writes();
  world.pass();
  EXPECT_EQ(world.kube.writes(), writes);
  world.edit(kube::kKafkaClusterKind, "demo", R"({"state":"Running"})");
  world.settle();
  EXPECT_EQ(pods_of(world), 5);
  EXPECT_EQ(ready_of(world)["reason"], "AllBrokersReady");
  EXPECT_EQ(world.cluster()["status"]["clusterId"], id);
}

TEST(Hibernation, ATopicSaysThatItsClusterSleeps) {
  World world;
  world.add_cluster(kFive);
  world.settle();
  world.edit(kube::kKafkaClusterKind, "demo", kSleep);
  world.add_topic("test", R"({"clusterRef":{"name":"demo"}})");
  world.settle();
  EXPECT_EQ(kube::find_condition(world.topic("test"), "Ready")["message"], "KafkaCluster demo is hibernated");
}

// There may be partitions on each of the five: it wakes with them, and shrinks as it always does.
TEST(Hibernation, WakesWithAllBrokersEvenIfFewerAreAskedFor) {
  World world;
  world.add_cluster(kFive);
  world.settle();
  world.edit(kube::kKafkaClusterKind, "demo", kSleep);
  world.settle();
  world.edit(kube::kKafkaClusterKind, "demo", R"({"replicas":3})");
  world.settle();
  EXPECT_EQ(pods_of(world), 0);
  world.edit(kube::kKafkaClusterKind, "demo", R"({"state":"Running"})");
  world.pass();
  EXPECT_EQ(world.kube.find(kube::kStatefulSetKind, "kafka", "demo")["spec"]["replicas"], 5);
  world.settle();
  EXPECT_EQ(pods_of(world), 3);
  EXPECT_EQ(ready_of(world)["status"], "True");
}

TEST(Hibernation, AnOperatorMayDieAtAnyWriteOfIt) {
  const auto run = [](World& world, int k, bool is_done) {
    world.add_cluster(kFive);
    world.settle();
    const int before = world.kube.writes();
    for (const char* state : {kSleep, R"({"state":"Running"})"}) {
      world.edit(kube::kKafkaClusterKind, "demo", state);
      if (k > 0) world.kube.fail_after_writes(k, is_done);
      world.settle();
      world.kube.heal();
      world.restart();
      world.settle();
      EXPECT_EQ(pods_of(world), state == kSleep ? 0 : 5) << k;
    }
    return std::pair(world.summary(), world.kube.writes() - before);
  };
  World reference;
  const auto [expected, writes] = run(reference, 0, false);
  ASSERT_GT(writes, 3);
  for (int k = 1; k <= writes; ++k) {
    for (const bool is_done : {false, true}) {
      World world;
      EXPECT_EQ(run(world, k, is_done).first, expected) << k;
    }
  }
}

// A pool that loses its line in the cluster's sleep wakes with it.
TEST(Hibernation, ControllersOfTheirOwnSleepLastAndNoPoolIsForgotten) {
  World world;
  world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"},"pools":[
      {"name":"voters","roles":["Controller"],"replicas":3},{"name":"fast","roles":["Broker"]}]})");
  world.settle();
  const auto replicas = [&world](const char* name) {
    return kube::int_at(world.kube.find(kube::kStatefulSetKind, "kafka", name), "/spec/replicas")
        .value_or(-1);
  };
  ASSERT_EQ(pods_of(world), 6);
  world.edit(kube::kKafkaClusterKind, "demo", kSleep);
  world.pass();
  EXPECT_EQ(replicas("demo-fast"), 0);
  EXPECT_EQ(replicas("demo-voters"), 3);
  world.settle();
  EXPECT_EQ(pods_of(world), 0);
  world.edit(kube::kKafkaClusterKind, "demo",
             R"({"state":"Running","pools":[
      {"name":"voters","roles":["Controller"],"replicas":3},{"name":"other","roles":["Broker"]}]})");
  world.settle();
  EXPECT_EQ(replicas("demo-voters"), 3);
  EXPECT_EQ(replicas("demo-fast"), 3);
  EXPECT_EQ(ready_of(world)["reason"], "PoolNotListed") << ready_of(world);
}

// A view of the past must not stop brokers that have been woken since.
TEST(Hibernation, IsDecidedOnWhatTheClusterAsksNow) {
  World world;
  world.kube.keeps_history = true;
  world.add_cluster(kFive);
  world.settle();
  world.edit(kube::kKafkaClusterKind, "demo", kSleep);
  const std::size_t asked = world.kube.history().size() - 1;
  world.edit(kube::kKafkaClusterKind, "demo", R"({"state":"Running"})");
  world.pass_on_old_view(asked);
  EXPECT_EQ(world.kube.find(kube::kStatefulSetKind, "kafka", "demo")["spec"]["replicas"], 5);
}

}  // namespace
}  // namespace penstock::reconcile::hibernation_test
