// How many brokers a drain may take at a time, and when none.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::disruption_budget_test {
namespace {

void begin(World& world) {
  world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"}})");
  world.settle();
}

bool has_event(const World& world, const std::string& reason) {
  for (const Json& event : world.kube.all(kube::kEventKind)) {
    if (event["reason"] == reason) return true;
  }
  return false;
}

int evictions(const World& world) {
  return world.kube.find(kube::kPodDisruptionBudgetKind, "kafka", "demo")["spec"]["maxUnavailable"];
}

TEST(DisruptionBudget, LetsNobodyGoWhileReplicasCatchUpAndSaysWhich) {
  World world;
  begin(world);
  EXPECT_EQ(evictions(world), 1);
  const PartitionState whole{0, {0, 1, 2}, {0, 1, 2}};
  const PartitionState lagging{1, {1, 2, 0}, {1, 2}};
  world.admin.topics["orders"] = {"id-1", 2, 3, {}, {whole, lagging}};
  world.brokers.changed.under_replicated = 1;
  world.settle();
  EXPECT_EQ(evictions(world), 0);
  ASSERT_TRUE(has_event(world, "EvictionsWait"));
  for (const Json& event : world.kube.all(kube::kEventKind)) {
    if (event["reason"] == "EvictionsWait")
      EXPECT_EQ(event["message"],
                "The PodDisruptionBudget blocks broker evictions until all replicas are in sync: orders-1");
  }
  // One that is not ready counts by itself, also without an operator, and of two each may have what the other
  // lacks.
  EXPECT_EQ(
      world.kube.find(kube::kPodDisruptionBudgetKind, "kafka", "demo")["spec"]["unhealthyPodEvictionPolicy"],
      "IfHealthyBudget");
  world.pods_not_ready = {"demo-2"};
  world.settle();
  EXPECT_EQ(evictions(world), 1);
  world.pods_not_ready.clear();
  world.settle();
  EXPECT_EQ(evictions(world), 0);
  // Nobody knows better.
  world.brokers.is_silent = true;
  world.brokers.changed = {};
  world.settle();
  EXPECT_EQ(evictions(world), 0);
  // Nor does anybody look at a cluster that is suspended: it must not hold up drains.
  world.edit(kube::kKafkaClusterKind, "demo", R"({"suspend":true})");
  world.settle();
  EXPECT_EQ(evictions(world), 1);
}

// Brokers that share a node, and are drained together.
TEST(DisruptionBudget, LetsTheNextOneGoWhenClientsFindTheLastOneAgain) {
  World world;
  world.pods_tell_their_start = true;
  begin(world);
  world.now_ms += 35'000;
  world.settle();
  EXPECT_EQ(evictions(world), 1);
  world.kube.erase(kube::kPodKind, "kafka", "demo-2");
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_EQ(evictions(world), 0);
  world.now_ms += 34'000;
  world.settle();
  EXPECT_EQ(evictions(world), 0);
  // What else keeps them is told meanwhile too.
  EXPECT_FALSE(has_event(world, "EvictionsWait"));
  world.brokers.changed.under_replicated = 1;
  world.settle();
  EXPECT_TRUE(has_event(world, "EvictionsWait"));
  world.brokers.changed.under_replicated = 0;
  world.now_ms += 1'000;
  world.settle();
  EXPECT_EQ(evictions(world), 1);
}

// A NetworkPolicy that keeps the operator out, for example.
TEST(DisruptionBudget, OpensAfterAMoveAlsoWhenNoBrokerTells) {
  World world;
  world.pods_tell_their_start = true;
  begin(world);
  world.now_ms += 35'000;
  world.kube.erase(kube::kPodKind, "kafka", "demo-2");
  world.settle();
  ASSERT_EQ(evictions(world), 0);
  world.brokers.is_silent = true;
  world.now_ms += 34'000;
  world.settle();
  EXPECT_EQ(evictions(world), 0);
  world.now_ms += 1'000;
  world.settle();
  EXPECT_EQ(evictions(world), 1);
}

TEST(DisruptionBudget, IsOpenFromTheStart) {
  World world;
  world.pods_tell_their_start = true;
  begin(world);
  for (Json claim : world.kube.all(kube::kPersistentVolumeClaimKind)) {
    claim["metadata"]["creationTimestamp"] = kube::rfc3339(world.now_ms);
    world.kube.put(kube::kPersistentVolumeClaimKind, std::move(claim));
  }
  world.settle();
  EXPECT_EQ(evictions(world), 1);
}

}  // namespace
}  // namespace penstock::reconcile::disruption_budget_test
