#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::safeguards_test {
namespace {

std::string status_of(World& world, const char* type) {
  const Json cluster = world.cluster();
  return kube::text_at(kube::find_condition(cluster, type), "/status");
}

TEST(Safeguards, ReportsWhetherTheDeletionProtectionIsEnforced) {
  World world;
  world.kube.has_protection_policy = false;
  world.add_cluster(R"({"storage":{"size":"1Gi"},"deletionProtection":true})");
  world.settle();
  EXPECT_EQ(status_of(world, "DeletionProtected"), "False");
  EXPECT_EQ(status_of(world, "Ready"), "True");
  world.kube.has_protection_policy = true;
  world.now_ms += 60'000;
  world.settle();
  EXPECT_EQ(status_of(world, "DeletionProtected"), "True");
  world.edit(kube::kKafkaClusterKind, "demo", R"({"deletionProtection":false})");
  world.settle();
  EXPECT_EQ(status_of(world, "DeletionProtected"), "");
}

TEST(Safeguards, ReportsWhetherTheNetworkPolicyIsEnforced) {
  World world;
  world.operator_namespace = "system";
  world.brokers.enforces_network_policies = false;
  world.add_cluster(R"({"storage":{"size":"1Gi"}})");
  world.settle();
  EXPECT_EQ(status_of(world, "NetworkPolicyEnforced"), "False");
  world.brokers.enforces_network_policies = true;
  world.now_ms += 60'000;
  world.settle();
  EXPECT_EQ(status_of(world, "NetworkPolicyEnforced"), "True");
  world.edit(kube::kKafkaClusterKind, "demo", R"({"networkPolicy":"None"})");
  world.settle();
  EXPECT_EQ(status_of(world, "NetworkPolicyEnforced"), "");
}

}  // namespace
}  // namespace penstock::reconcile::safeguards_test
