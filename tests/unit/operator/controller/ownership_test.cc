// What belongs to a KafkaCluster, when somebody changes its labels or takes its owner away.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::ownership_test {
namespace {

constexpr const char* kPools = R"({"replicas":3,"storage":{"size":"1Gi"},
    "pools":[{"name":"fast","roles":["Broker"],"replicas":1}]})";

struct Child {
  kube::Kind kind;
  Json object;
};

// All that the operator made for the cluster itself.
std::vector<Child> children(const World& world) {
  std::vector<Child> found;
  for (const kube::Kind kind : kOwnedKinds) {
    if (kind == kube::kPodKind || kind == kube::kPersistentVolumeClaimKind) continue;
    for (const Json& object : world.kube.all(kind)) found.push_back({kind, object});
  }
  return found;
}

std::vector<std::string> pods(const World& world) {
  std::vector<std::string> uids;
  for (const Json& pod : world.kube.all(kube::kPodKind)) uids.push_back(pod["metadata"]["uid"]);
  return uids;
}

// As `kubectl delete --cascade=orphan` does before the KafkaCluster goes.
void let_all_stay(World& world) {
  for (Child& one : children(world)) {
    one.object["metadata"].erase("ownerReferences");
    world.kube.put(one.kind, one.object);
  }
}

TEST(Ownership, LabelsThatSomebodyTakesOffArePutBack) {
  World world;
  world.add_cluster(kPools);
  world.settle();
  // From now on the claim templates differ from what is asked, and they can never change.
  world.edit(kube::kKafkaClusterKind, "demo", R"({"storage":{"size":"2Gi"}})");
  world.settle();
  const auto before = pods(world);
  const std::vector<std::vector<const char*>> taken = {{resources::kManagedByLabel},
                                                       {resources::kClusterLabel},
                                                       {resources::kManagedByLabel, resources::kClusterLabel,
                                                        resources::kComponentLabel, resources::kPoolLabel}};
  const std::vector<Child> all = children(world);
  ASSERT_GT(all.size(), 9u);
  for (const Child& one : all) {
    for (const auto& labels : taken) {
      const std::string name = kube::name_of(one.object);
      Json changed = world.kube.find(one.kind, "kafka", name);
      const Json expected = changed;
      for (const char* label : labels) changed["metadata"]["labels"].erase(label);
      world.kube.put(one.kind, changed);
      world.settle();
      const std::string what = std::string(one.kind.kind) + " " + name + " without " + labels.back();
      EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"))
          << what << ": " << kube::find_condition(world.cluster(), "Ready");
      const Json now = world.kube.find(one.kind, "kafka", name);
      EXPECT_EQ(now.value("spec", Json()), expected.value("spec", Json())) << what;
      // The operator may not change Secrets.
      if (one.kind != kube::kSecretKind)
        EXPECT_EQ(now["metadata"]["labels"], expected["metadata"]["labels"]) << what;
    }
  }
  EXPECT_EQ(pods(world), before);
}

// What is made once too: it would outlive the cluster, and a later one of its name would never begin.
TEST(Ownership, OfWhatAClusterLeftGoesToTheNextOneOfItsName) {
  World world;
  world.add_cluster(kPools);
  world.settle();
  const auto before = pods(world);
  let_all_stay(world);
  world.delete_cluster();
  world.add_cluster(kPools);
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_EQ(pods(world), before);
  for (const auto& [kind, object] : children(world)) {
    if (kind == kube::kSecretKind) continue;
    ASSERT_EQ(kube::list_at(object, "/metadata/ownerReferences").size(), 1u) << object["metadata"];
    EXPECT_EQ(object["metadata"]["ownerReferences"][0]["uid"], world.cluster()["metadata"]["uid"]);
  }
}

// Given to a KafkaCluster that is gone, the garbage collector would take it, and with it all pods.
TEST(Ownership, IsNotGivenBackToAClusterThatIsGone) {
  World world;
  world.kube.keeps_history = true;
  world.add_cluster(kPools);
  world.settle();
  const auto before = pods(world);
  let_all_stay(world);
  const std::size_t seen = world.kube.history().size() - 1;
  world.delete_cluster();
  world.pass_on_old_view(seen);
  world.run_controllers();
  EXPECT_EQ(pods(world), before);
  for (const auto& [kind, object] : children(world))
    EXPECT_TRUE(kube::list_at(object, "/metadata/ownerReferences").empty()) << object["metadata"];
}

TEST(Ownership, OfAnotherClusterIsNamedThoughItsLabelsAreGone) {
  World world;
  const Json other = {{"metadata", {{"name", "other"}, {"namespace", "kafka"}}},
                      {"spec", {{"suspend", true}, {"storage", {{"size", "1Gi"}}}}}};
  world.kube.put(kube::kKafkaClusterKind, other);
  const Json uid = world.kube.find(kube::kKafkaClusterKind, "kafka", "other")["metadata"]["uid"];
  Json service = {{"metadata", {{"name", "demo-bootstrap"}, {"namespace", "kafka"}}}};
  service["metadata"]["ownerReferences"] =
      Json::array({Json{{"kind", "KafkaCluster"}, {"name", "other"}, {"uid", uid}, {"controller", true}}});
  world.kube.put(kube::kServiceKind, service);
  world.add_cluster(R"({"storage":{"size":"1Gi"}})");
  world.pass();
  const std::string message = kube::find_condition(world.cluster(), "Ready")["message"];
  EXPECT_TRUE(message.contains("already belongs to KafkaCluster other. Use a different name")) << message;
}

// "a-b" with the pool "c" has the names of "a" with the pool "b-c". Its brokers would never join.
TEST(Ownership, OfAVolumeIsAnotherClustersAndNoPodIsMadeOverIt) {
  World world;
  Json volume = {{"metadata", {{"name", "data-demo-fast-1001"}, {"namespace", "kafka"}}}};
  volume["metadata"]["labels"] = {{resources::kManagedByLabel, resources::kManagedByValue},
                                  {resources::kClusterLabel, "other"}};
  world.kube.put(kube::kPersistentVolumeClaimKind, volume);
  const auto replicas = [&world] {
    const Json set = world.kube.find(kube::kStatefulSetKind, "kafka", "demo-fast");
    return kube::int_at(set, "/spec/replicas").value_or(-1);
  };
  const char* expected =
      "PVC data-demo-fast-1001 already belongs to KafkaCluster other. Use a different name for the pool or "
      "the KafkaCluster, or delete the PVC if its data is no longer needed.";
  const auto ready = [&world] { return kube::find_condition(world.cluster(), "Ready"); };
  world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"},
      "pools":[{"name":"fast","roles":["Broker"],"replicas":2}]})");
  world.settle();
  EXPECT_EQ(replicas(), -1);
  EXPECT_EQ(ready()["reason"], "Conflicting");
  EXPECT_EQ(ready()["message"], expected);
  world.edit(kube::kKafkaClusterKind, "demo",
             R"({"pools":[{"name":"fast","roles":["Broker"],"replicas":1}]})");
  world.settle();
  EXPECT_EQ(ready()["status"], "True") << ready();
  world.edit(kube::kKafkaClusterKind, "demo",
             R"({"pools":[{"name":"fast","roles":["Broker"],"replicas":2}]})");
  world.settle();
  EXPECT_EQ(replicas(), 1);
  EXPECT_EQ(ready()["message"], expected);
  world.kube.erase(kube::kPersistentVolumeClaimKind, "kafka", "data-demo-fast-1001");
  world.settle();
  EXPECT_EQ(replicas(), 2);
  EXPECT_EQ(ready()["status"], "True") << ready();
}

}  // namespace
}  // namespace penstock::reconcile::ownership_test
