// Volumes: whose they are, and what must not be able to delete them.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/desired/first_start.h"
#include "operator/resources/schema/irreversible.h"
#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::claims_test {
namespace {

constexpr const char* kDelete = R"({"storage":{"size":"1Gi","reclaimPolicy":"Delete"}})";
constexpr const char* kRetain = R"({"storage":{"size":"1Gi"}})";

Json claim(const World& world, const char* name = "data-demo-0") {
  return world.kube.find(kube::kPersistentVolumeClaimKind, "kafka", name);
}
Json owners(const World& world, const char* name = "data-demo-0") {
  return kube::list_at(claim(world, name), "/metadata/ownerReferences");
}

TEST(Claims, BelongToTheClusterAndNeverToAStatefulSet) {
  World world;
  world.add_cluster(kDelete);
  world.settle();
  ASSERT_EQ(owners(world).size(), 1u);
  EXPECT_EQ(owners(world)[0]["kind"], "KafkaCluster");
  // As clusters of the last release have it.
  Json claim = world.kube.find(kube::kPersistentVolumeClaimKind, "kafka", "data-demo-0");
  const Json set = world.kube.find(kube::kStatefulSetKind, "kafka", "demo");
  claim["metadata"]["ownerReferences"] =
      Json::array({Json{{"kind", "StatefulSet"}, {"name", "demo"}, {"uid", set["metadata"]["uid"]}}});
  world.kube.put(kube::kPersistentVolumeClaimKind, claim);
  world.settle();
  world.kube.erase(kube::kStatefulSetKind, "kafka", "demo");
  world.settle();
  EXPECT_EQ(world.kube.find(kube::kPersistentVolumeClaimKind, "kafka", "data-demo-0")["metadata"]["uid"],
            claim["metadata"]["uid"]);
  world.edit(kube::kKafkaClusterKind, "demo", R"({"storage":{"reclaimPolicy":"Retain"}})");
  world.settle();
  EXPECT_TRUE(owners(world).empty());
}

// To save the data of a cluster in trouble: the resource is suspended, or wrong, and then deleted.
TEST(Claims, AreLetGoWhateverElseIsWrong) {
  for (const char* change : {R"({"suspend":true,"storage":{"reclaimPolicy":"Retain"}})",
                             R"({"replicas":"many","storage":{"reclaimPolicy":"Retain"}})"}) {
    World world;
    world.add_cluster(kDelete);
    world.settle();
    ASSERT_EQ(owners(world).size(), 1u);
    world.edit(kube::kKafkaClusterKind, "demo", change);
    world.settle();
    EXPECT_TRUE(owners(world).empty()) << change;
  }
}

TEST(Claims, ThatSomebodyCopiedAreTheirs) {
  World world;
  world.add_cluster(kDelete);
  world.settle();
  Json copy = claim(world);
  for (const char* name : {"data-demo-0-copy", "copy-0", "data-demo-"}) {
    copy["metadata"]["name"] = name;
    copy["metadata"].erase("ownerReferences");
    world.kube.put(kube::kPersistentVolumeClaimKind, copy);
  }
  world.settle();
  world.delete_cluster();
  world.settle();
  EXPECT_TRUE(claim(world).is_null());
  EXPECT_EQ(world.kube.all(kube::kPersistentVolumeClaimKind).size(), 3u);
}

TEST(Claims, AreNothingForGitOpsToPruneAndProtectedWithTheirCluster) {
  World world;
  world.add_cluster(kRetain);
  world.settle();
  EXPECT_EQ(kube::label_of(claim(world), "app.kubernetes.io/instance"), "");
  EXPECT_EQ(kube::annotation_of(claim(world), "argocd.argoproj.io/sync-options"), "Prune=false,Delete=false");
  EXPECT_EQ(kube::label_of(claim(world), resources::kProtectionLabel), "");
  world.edit(kube::kKafkaClusterKind, "demo", R"({"deletionProtection":true})");
  world.settle();
  EXPECT_EQ(kube::label_of(claim(world), resources::kProtectionLabel), "true");
  // Somebody is about to replace this one.
  Json lost = claim(world);
  lost["metadata"]["labels"][resources::kProtectionLabel] = "false";
  world.kube.put(kube::kPersistentVolumeClaimKind, lost);
  world.settle();
  EXPECT_EQ(kube::label_of(claim(world), resources::kProtectionLabel), "false");
  world.edit(kube::kKafkaClusterKind, "demo", R"({"deletionProtection":false})");
  world.settle();
  EXPECT_EQ(kube::label_of(claim(world), resources::kProtectionLabel), "");
}

// A storage class without allowVolumeExpansion.
TEST(Claims, ThatCannotGrowLeaveTheClusterAvailableAndTheSizeCanBeTakenBack) {
  World world;
  world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"}})");
  world.settle();
  const Json before = world.cluster();
  EXPECT_EQ(before["status"]["volumeSize"], "1Gi");
  world.kube.refusal = "only dynamically provisioned pvc can be resized";
  world.edit(kube::kKafkaClusterKind, "demo", R"({"storage":{"size":"2Gi"}})");
  world.settle();
  EXPECT_EQ(kube::find_condition(world.cluster(), "Ready")["reason"], "VolumesCannotGrow");
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Available"));
  const std::string message = kube::find_condition(world.cluster(), "Degraded")["message"];
  EXPECT_EQ(message,
            "Failed to expand PVC data-demo-0 from 1Gi to 2Gi. Use a storage class that allows volume "
            "expansion, or set spec.storage.size back to the current size. Kubernetes reported: only "
            "dynamically provisioned pvc can be resized");
  int warnings = 0;
  for (const Json& event : world.kube.all(kube::kEventKind))
    warnings += event["reason"] == "VolumesCannotGrow" && event["message"] == message && event["count"] == 1;
  EXPECT_EQ(warnings, 1);
  // It stays at that: nothing is written while it lasts.
  const int writes = world.kube.writes();
  for (int hour = 0; hour < 3; ++hour) {
    world.now_ms += 3'600'000;
    world.pass();
  }
  EXPECT_EQ(world.kube.writes(), writes);
  const Json large = world.cluster();
  Json small = large;
  small["spec"]["storage"]["size"] = "1023Mi";
  EXPECT_NE(resources::join(resources::find_irreversible_changes(small, large)), "");
  small["spec"]["storage"]["size"] = "1Gi";
  EXPECT_EQ(resources::join(resources::find_irreversible_changes(small, large)), "");
  world.kube.put(kube::kKafkaClusterKind, small);
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_EQ(kube::find_condition(world.cluster(), "Degraded")["status"], "False");
}

// `kubectl patch pvc` in the night of a full disk, and GitOps holds the resource at what it says.
TEST(Claims, ThatSomebodyEnlargedDoNotEndTheCareForTheCluster) {
  World world;
  world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"}})");
  world.settle();
  for (Json large : world.kube.all(kube::kPersistentVolumeClaimKind)) {
    large["spec"]["resources"]["requests"]["storage"] = "2Gi";
    world.kube.put(kube::kPersistentVolumeClaimKind, large);
  }
  world.edit(kube::kKafkaClusterKind, "demo", R"({"config":{"log.retention.hours":7}})");
  world.settle();
  EXPECT_EQ(world.brokers.reserved.size(), 3u);
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  const Json degraded = kube::find_condition(world.cluster(), "Degraded");
  EXPECT_EQ(degraded["reason"], "VolumesAreLarger");
  EXPECT_EQ(degraded["message"],
            "spec.storage.size: the PVCs are already 2Gi and cannot shrink. Set this field to that size");
  world.edit(kube::kKafkaClusterKind, "demo", R"({"storage":{"size":"2Gi"}})");
  world.settle();
  EXPECT_EQ(kube::find_condition(world.cluster(), "Degraded")["status"], "False");
  EXPECT_EQ(kube::text_at(claim(world), "/spec/resources/requests/storage"), "2Gi");
}

// The claims of brokers that come later begin with the size of the first day.
TEST(Claims, GrowWhenTheyHaveAVolumeAndNotBefore) {
  World world;
  world.add_cluster(kRetain);
  world.settle();
  const auto size = [&world] { return kube::text_at(claim(world), "/spec/resources/requests/storage"); };
  const auto set_phase = [&world](const char* phase) {
    Json changed = claim(world);
    changed["status"]["phase"] = phase;
    world.kube.put(kube::kPersistentVolumeClaimKind, changed);
  };
  set_phase("Pending");
  world.edit(kube::kKafkaClusterKind, "demo", R"({"storage":{"size":"2Gi"}})");
  world.settle();
  EXPECT_EQ(size(), "1Gi");
  set_phase("Bound");
  world.settle();
  EXPECT_EQ(size(), "2Gi");
}

// `kubectl delete pvc`: Kubernetes waits for the pod, and whoever stops that ends its records.
TEST(Claims, ThatSomebodyDeletedKeepTheirPodsFromBeingStopped) {
  World world;
  world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"}})");
  world.settle();
  Json held = claim(world, "data-demo-1");
  held["metadata"]["finalizers"] = Json::array({"kubernetes.io/pvc-protection"});
  world.kube.put(kube::kPersistentVolumeClaimKind, held);
  world.kube.erase(kube::kPersistentVolumeClaimKind, "kafka", "data-demo-1");
  const auto uid = [&world] { return world.kube.find(kube::kPodKind, "kafka", "demo-1")["metadata"]["uid"]; };
  const Json before = uid();
  world.settle();
  const Json degraded = kube::find_condition(world.cluster(), "Degraded");
  EXPECT_EQ(degraded["reason"], "VolumeIsBeingDeleted");
  EXPECT_TRUE(degraded["message"].get<std::string>().starts_with("PVC data-demo-1 is marked for deletion"));
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  world.edit(kube::kKafkaClusterKind, "demo", R"({"config":{"log.retention.hours":7}})");
  world.settle();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{2, 0}));
  EXPECT_EQ(uid(), before);
  world.edit(kube::kKafkaClusterKind, "demo", R"({"state":"Hibernated"})");
  world.settle();
  EXPECT_EQ(uid(), before);
  EXPECT_EQ(kube::find_condition(world.cluster(), "Ready")["reason"], "VolumeIsBeingDeleted");
  // Somebody gives it up.
  held = claim(world, "data-demo-1");
  held["metadata"]["finalizers"] = Json::array();
  world.kube.put(kube::kPersistentVolumeClaimKind, held);
  world.kube.erase(kube::kPodKind, "kafka", "demo-1");
  world.settle();
  EXPECT_EQ(kube::find_condition(world.cluster(), "Ready")["reason"], "Hibernated");
  EXPECT_EQ(world.kube.all(kube::kPersistentVolumeClaimKind).size(), 3u);
}

// `kubectl delete -f c.yaml && kubectl apply -f c.yaml`: the old volumes go when the old pods have stopped.
TEST(Claims, OnTheirWayOutAreNotTakenUp) {
  World world;
  world.add_cluster(kDelete);
  world.settle();
  const Json id = world.cluster()["status"]["clusterId"];
  Json held = claim(world);
  held["metadata"]["finalizers"] = Json::array({"kubernetes.io/pvc-protection"});
  world.kube.put(kube::kPersistentVolumeClaimKind, held);
  world.delete_cluster();
  world.pass();
  world.pass();
  ASSERT_TRUE(kube::is_being_deleted(claim(world)));
  world.add_cluster(kDelete);
  world.settle();
  EXPECT_EQ(kube::find_condition(world.cluster(), "Ready")["message"],
            "Waiting for PVC data-demo-0 of the previous KafkaCluster to be deleted");
  EXPECT_TRUE(world.kube.all(kube::kStatefulSetKind).empty());
  held = claim(world);
  held["metadata"]["finalizers"] = Json::array();
  world.kube.put(kube::kPersistentVolumeClaimKind, held);
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_NE(world.cluster()["status"]["clusterId"], id);
}

// The garbage collector takes one after the other, in any order. What is left of three volumes would have the
// former identity, and no majority.
TEST(Claims, ThatTheGarbageCollectorHasNotComeToAreNotTakenUp) {
  for (const bool has_set : {false, true}) {
    World world;
    world.kube.keeps_history = true;
    world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi","reclaimPolicy":"Delete"}})");
    world.settle();
    const Json id = world.cluster()["status"]["clusterId"];
    const Json former = owners(world, "data-demo-2");
    ASSERT_EQ(former.size(), 1u);
    world.delete_cluster();
    world.kube.erase(kube::kConfigMapKind, "kafka", "demo-identity");
    world.kube.erase(kube::kPersistentVolumeClaimKind, "kafka", "data-demo-0");
    if (!has_set) world.kube.erase(kube::kStatefulSetKind, "kafka", "demo");
    world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi","reclaimPolicy":"Delete"}})");
    world.pass_on_old_view(world.kube.history().size() - 1);
    EXPECT_EQ(owners(world, "data-demo-2"), former) << has_set;
    EXPECT_TRUE(world.kube.find(kube::kConfigMapKind, "kafka", "demo-identity").is_null()) << has_set;
    world.settle();
    EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready")) << has_set;
    EXPECT_NE(world.cluster()["status"]["clusterId"], id) << has_set;
  }
}

}  // namespace
}  // namespace penstock::reconcile::claims_test
