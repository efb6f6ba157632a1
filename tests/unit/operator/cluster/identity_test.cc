// What makes a cluster itself is made once, and again only while nothing was made for it.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/pools.h"

namespace penstock::reconcile::identity_test {
namespace {

using namespace pools;
std::string identity(const World& world, const char* field) {
  const Json live = world.kube.find(kube::kConfigMapKind, "kafka", "demo-identity");
  return kube::text_at(live, std::string("/data/") + field);
}

std::string first_start(const World& world) {
  const Json live = world.kube.find(kube::kConfigMapKind, "kafka", "demo-first-start");
  return kube::text_at(live, "/data/first-start.properties");
}

// Whatever the last operator had come to: the quorum begins with nodes that there will be.
TEST(Identity, IsMadeAnewForOtherControllersBeforeTheFirstStatefulSet) {
  struct Change {
    const char* before;
    const char* after;
    const char* first;  // Controller.
    int controllers;
  };
  constexpr const char* kRenamed =
      R"({"pools":[{"name":"chiefs","roles":["Controller"],"replicas":3},{"name":"fast","roles":["Broker"]}]})";
  int tried = 0;
  for (const Change& one : {Change{kApart, kRenamed, "3000@demo-chiefs-3000.", 3},
                            Change{kThree, R"({"replicas":1})", "0@demo-0.", 1},
                            Change{kThree, kRenamed, "1000@demo-chiefs-1000.", 3}}) {
    for (int writes = 1;; ++writes) {
      World world;
      world.add_cluster(one.before);
      world.kube.fail_after_writes(writes, true);
      world.pass();
      world.kube.heal();
      world.restart();
      if (!world.kube.all(kube::kStatefulSetKind).empty()) break;
      const bool has_identity = !identity(world, "clusterId").empty();
      change(world, one.after);
      world.settle();
      const std::string begun = first_start(world);
      const std::string initial = begun.substr(0, begun.find('\n'));
      EXPECT_TRUE(initial.contains(std::string("=") + one.first)) << writes << ": " << initial;
      EXPECT_EQ(std::ranges::count(initial, '@'), one.controllers) << writes;
      EXPECT_FALSE(world.kube.all(kube::kStatefulSetKind).empty()) << writes;
      tried += has_identity;
    }
  }
  EXPECT_GT(tried, 10);
}

// With all that `kubectl get -o yaml` gave.
TEST(Identity, ACopyInAnotherNamespaceIsAClusterOfItsOwn) {
  World world;
  begin(world);
  const std::string id = identity(world, "clusterId");
  const Json set = live_set(world, "demo");
  Json copy = world.cluster();
  copy["metadata"]["namespace"] = "other";
  world.kube.put(kube::kKafkaClusterKind, copy);
  for (int i = 0; i < 3; ++i) world.pass();
  copy = world.kube.find(kube::kKafkaClusterKind, "other", "demo");
  const Json own = world.kube.find(kube::kConfigMapKind, "other", "demo-identity");
  EXPECT_EQ(copy["status"]["clusterId"], own["data"]["clusterId"]);
  EXPECT_NE(copy["status"]["clusterId"], id);
  EXPECT_EQ(identity(world, "clusterId"), id);
  EXPECT_EQ(live_set(world, "demo"), set);
}

// An operator that has just begun to see, and somebody who tidied up.
TEST(Identity, IsNeverMadeAnewWhereThereAreVolumesThatAreNotSeenYet) {
  World world;
  world.kube.keeps_history = true;
  begin(world);
  const std::string id = identity(world, "clusterId");
  ASSERT_FALSE(id.empty());
  world.kube.erase(kube::kConfigMapKind, "kafka", "demo-identity");
  world.pass_on_old_view(0);
  run(world);
  EXPECT_EQ(identity(world, "clusterId"), id);
  EXPECT_TRUE(is_ready(world)) << message(world);
}

// Volumes made by hand from snapshots, or by a backup tool that drops annotations.
TEST(Identity, IsThatOfVolumesThatDoNotSayWhoseTheyAre) {
  World world;
  world.add_cluster(kThree);
  world.settle();
  const std::string id = identity(world, "clusterId");
  world.brokers.changed.cluster_id = id;
  world.delete_cluster();
  world.settle();
  for (Json claim : world.kube.all(kube::kPersistentVolumeClaimKind)) {
    claim["metadata"].erase("annotations");
    world.kube.put(kube::kPersistentVolumeClaimKind, std::move(claim));
  }
  world.add_cluster(kThree);
  world.settle();
  EXPECT_NE(identity(world, "clusterId"), id);
  EXPECT_EQ(world.cluster()["status"]["clusterId"], id);
  // Whose volume is empty formats it for that.
  EXPECT_TRUE(first_start(world).ends_with("\ncluster.id=" + id + "\n")) << first_start(world);
  // When no broker tells it stays so.
  world.brokers.is_silent = true;
  world.restart();
  world.settle();
  EXPECT_EQ(world.cluster()["status"]["clusterId"], id);
  EXPECT_TRUE(first_start(world).contains(id));
  // The claim of a new volume is made with the other one, and is no proof of it.
  world.edit(kube::kKafkaClusterKind, "demo", R"({"replicas":4})");
  world.settle();
  EXPECT_FALSE(world.kube.find(kube::kPodKind, "kafka", "demo-3").is_null());
  EXPECT_EQ(world.cluster()["status"]["clusterId"], id);
  world.brokers.is_silent = false;
  // The next cluster of that name has it from the start.
  world.delete_cluster();
  world.settle();
  world.add_cluster(kThree);
  world.settle();
  EXPECT_EQ(identity(world, "clusterId"), id);
  EXPECT_FALSE(first_start(world).contains("cluster.id"));
}

}  // namespace
}  // namespace penstock::reconcile::identity_test
