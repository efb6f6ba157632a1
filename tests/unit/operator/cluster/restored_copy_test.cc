// Tests backups that are restored into another namespace. The copy is always in "kafka", the only namespace
// in which a World runs pods, and the backup is rewritten to come from "prod".
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "operator/resources/desired/user_grant.h"
#include "tests/unit/operator/world/secure_world.h"

namespace penstock::reconcile::restored_copy_test {
namespace {

constexpr kube::Kind kRouteKind{"gateway.networking.k8s.io", "v1", "TLSRoute", "tlsroutes"};
constexpr const char* kSecure = R"({"console":{},"listeners":[{"name":"tls","port":9094,"tls":{},
    "authentication":[{"type":"ScramSha512"}]}]})";
constexpr const char* kRouted = R"({"listeners":[{"name":"out","port":9094,"type":"TLSRoute","tls":{},
    "authentication":[{"type":"ScramSha512"}],
    "parentRefs":[{"name":"gateway"}],"bootstrap":{"host":"kafka.test"},"hostTemplate":"b{nodeId}.test"}]})";

using Backup = std::vector<std::pair<kube::Kind, Json>>;

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
  return text;
}

// Velero drops UIDs and owner references. The status is kept here, because it is the harder case.
Backup back_up(const World& world, const std::string& ns = "prod") {
  std::vector<kube::Kind> kinds(kOwnedKinds.begin(), kOwnedKinds.end());
  kinds.insert(kinds.end(), {kRouteKind, kube::kKafkaClusterKind, kube::kKafkaTopicKind});
  Backup backup;
  for (const kube::Kind kind : kinds) {
    for (const Json& object : world.kube.all(kind)) {
      const std::string text = replaced(object.dump(), ".kafka.svc", "." + ns + ".svc");
      Json copy = Json::parse(replaced(text, "namespace=kafka", "namespace=" + ns));
      copy["metadata"].erase("ownerReferences");
      if (!kube::annotation_of(copy, "penstock.dev/namespace").empty())
        copy["metadata"]["annotations"]["penstock.dev/namespace"] = ns;
      backup.emplace_back(kind, std::move(copy));
    }
  }
  return backup;
}

Backup without(Backup backup, const std::vector<kube::Kind>& kinds) {
  std::erase_if(backup, [&kinds](const auto& one) { return std::ranges::count(kinds, one.first) > 0; });
  return backup;
}

// Only the resources, Secrets and PVCs, as a release wrote them that did not record the namespace.
Backup minimal_backup_of_earlier_release(const World& world) {
  Backup backup = without(back_up(world), {kube::kStatefulSetKind, kube::kPodKind, kube::kConfigMapKind});
  for (auto& [kind, object] : backup) {
    object.erase("status");
    if (kind == kube::kPersistentVolumeClaimKind)
      object["metadata"]["annotations"].erase("penstock.dev/namespace");
  }
  return backup;
}

// Adds the KafkaCluster and StatefulSet of `source` to `world` as a suspended cluster in "prod".
void add_cluster_in_prod(World& world, const World& source, const char* created,
                         const char* addresses_in = "prod") {
  for (auto [kind, object] : back_up(source, addresses_in)) {
    if (kind != kube::kKafkaClusterKind && kind != kube::kStatefulSetKind) continue;
    object["metadata"]["namespace"] = "prod";
    if (kind == kube::kKafkaClusterKind) object["spec"]["suspend"] = true;
    // A World would run its pods in "kafka".
    if (kind == kube::kStatefulSetKind) object["spec"]["replicas"] = 0;
    world.kube.put(kind, object);
    object = world.kube.find(kind, "prod", kube::name_of(object));
    object["metadata"]["creationTimestamp"] = created;
    world.kube.put(kind, object);
  }
}

void restore(World& world, const Backup& backup) {
  for (const auto& [kind, object] : backup) world.kube.put(kind, object);
}

void edit_object(World& world, kube::Kind kind, const char* name, const Json& patch) {
  Json object = world.kube.find(kind, "kafka", name);
  object.merge_patch(patch);
  world.kube.put(kind, std::move(object));
}

void activate(World& world, const char* value = "kafka") {
  Json patch;
  patch["metadata"]["annotations"]["penstock.dev/activate-copy"] = value;
  edit_object(world, kube::kKafkaClusterKind, "demo", patch);
}

std::string ready(const World& world, const char* field) {
  return kube::text_at(kube::find_condition(world.cluster(), "Ready"), field);
}
std::string cluster_id(const World& world) { return kube::text_at(world.cluster(), "/status/clusterId"); }
Json secret_data(const World& world, const char* name) {
  return kube::object_at(world.kube.find(kube::kSecretKind, "kafka", name), "/data");
}

// Another seed than the original's, so that it draws other IDs.
struct CopyWorld : World {
  explicit CopyWorld(const Backup& backup, std::uint64_t seed = 1) : World(seed) {
    restore(*this, backup);
    for (std::int32_t id = 0; id < 3; ++id) brokers.tls[id] = {"require", ""};
  }
};

class RestoredCopy : public ::testing::Test {
 protected:
  RestoredCopy() { original_.come_to_rest(); }

  void expect_waiting(World& copy) {
    copy.settle();
    EXPECT_EQ(ready(copy, "/reason"), "RestoredCopy");
    EXPECT_TRUE(ready(copy, "/message").contains("restored from namespace prod")) << ready(copy, "/message");
    EXPECT_TRUE(copy.kube.all(kube::kPodKind).empty());
    EXPECT_FALSE(copy.cluster()["status"].dump().contains("prod.svc"));
    EXPECT_EQ(cluster_id(copy), "");
  }

  void expect_independent(World& copy) {
    copy.settle();
    EXPECT_EQ(ready(copy, "/reason"), "AllBrokersReady") << ready(copy, "/message");
    EXPECT_NE(cluster_id(copy), cluster_id(original_));
    for (const char* name : {"demo-nodes-ca", "demo-nodes-tls", "demo-admin"})
      EXPECT_NE(secret_data(copy, name), secret_data(original_, name)) << name;
    const std::vector<Json> pods = copy.kube.all(kube::kPodKind);
    EXPECT_EQ(pods.size(), 3U);
    for (const Json& pod : pods) {
      EXPECT_FALSE(pod.dump().contains("prod.svc"));
      EXPECT_TRUE(pod.dump().contains(R"("--former-cluster-id",")" + cluster_id(original_)));
    }
    for (const Json& claim : copy.kube.all(kube::kPersistentVolumeClaimKind))
      EXPECT_EQ(kube::annotation_of(claim, resources::kClusterIdAnnotation), cluster_id(copy));
  }

  SecureWorld original_{kSecure};
};

TEST_F(RestoredCopy, WaitsAndSaysHowToActivateIt) {
  CopyWorld copy(back_up(original_));
  expect_waiting(copy);
  EXPECT_TRUE(
      ready(copy, "/message").ends_with("-n kafka kafkacluster/demo penstock.dev/activate-copy=kafka"));
  activate(copy, "prod");
  expect_waiting(copy);
}

TEST_F(RestoredCopy, BecomesAClusterOfItsOwn) {
  CopyWorld copy(back_up(original_));
  const Json before = copy.kube.find(kube::kStatefulSetKind, "kafka", "demo");
  copy.settle();
  activate(copy);
  expect_independent(copy);
  const Json after = copy.kube.find(kube::kStatefulSetKind, "kafka", "demo");
  EXPECT_EQ(after["spec"]["volumeClaimTemplates"], before["spec"]["volumeClaimTemplates"]) << "immutable";
  const std::string first_start = copy.kube.find(kube::kConfigMapKind, "kafka", "demo-first-start").dump();
  EXPECT_TRUE(first_start.contains("namespace=kafka"));
  EXPECT_TRUE(first_start.contains("cluster.id=" + cluster_id(copy)));
  EXPECT_EQ(secret_data(copy, "demo-clients-ca"), secret_data(original_, "demo-clients-ca"));
  EXPECT_FALSE(copy.cluster()["status"].dump().contains("prod.svc"));
  EXPECT_FALSE(copy.cluster()["status"].dump().contains("NoConsole")) << copy.cluster()["status"];
}

TEST_F(RestoredCopy, ItsConsoleNeverHasTheAddressOfTheOriginal) {
  const Json console = original_.kube.find(kube::kStatefulSetKind, "kafka", "demo-console");
  EXPECT_TRUE(console.dump().contains("demo-bootstrap.$(POD_NAMESPACE).svc:9094"));
}

TEST_F(RestoredCopy, IsRecognizedByItsVolumesAlone) {
  CopyWorld copy(without(back_up(original_), {kube::kStatefulSetKind, kube::kPodKind, kube::kConfigMapKind}));
  expect_waiting(copy);
  activate(copy);
  expect_independent(copy);
}

TEST_F(RestoredCopy, OfAnEarlierReleaseIsRecognizedByItsAddressesAndGetsTheCurrentImage) {
  Backup backup = back_up(original_);
  for (auto& [kind, object] : backup) {
    if (kind == kube::kPersistentVolumeClaimKind)
      object["metadata"]["annotations"].erase("penstock.dev/namespace");
  }
  for (const kube::Kind missing : {kube::kConfigMapKind, kube::kStatefulSetKind}) {
    CopyWorld copy(without(backup, {missing}));
    copy.default_image = "localhost/penstock:0.2.0";
    expect_waiting(copy);
    activate(copy);
    expect_independent(copy);
    EXPECT_EQ(copy.cluster()["status"]["version"], "0.2.0");
  }
}

TEST_F(RestoredCopy, OfAnEarlierReleaseIsRecognizedByTheClusterIdOfItsOriginal) {
  CopyWorld copy(minimal_backup_of_earlier_release(original_));
  add_cluster_in_prod(copy, original_, "2020-01-01T00:00:00Z");
  expect_waiting(copy);
  copy.kube.erase(kube::kKafkaClusterKind, "prod", "demo");
  for (const char* set : {"demo", "demo-console"}) copy.kube.erase(kube::kStatefulSetKind, "prod", set);
  expect_waiting(copy);
  activate(copy);
  expect_independent(copy);
}

TEST_F(RestoredCopy, AnOriginalIsNotTakenForACopyOfItsCopy) {
  // The first copy is newer than the original's PVCs. The second is older, but has never run.
  for (const auto& [created, addresses_in] :
       {std::pair("2030-01-01T00:00:00Z", "prod"), std::pair("2020-01-01T00:00:00Z", "kafka")}) {
    SCOPED_TRACE(created);
    CopyWorld same(minimal_backup_of_earlier_release(original_));
    add_cluster_in_prod(same, original_, created, addresses_in);
    same.pass();
    EXPECT_EQ(cluster_id(same), cluster_id(original_)) << ready(same, "/message");
  }
}

TEST_F(RestoredCopy, ActivationSurvivesAnOperatorKilledAtAnyWrite) {
  const Backup backup = back_up(original_);
  for (int writes = 1;; ++writes) {
    SCOPED_TRACE(writes);
    CopyWorld copy(backup);
    activate(copy);
    copy.kube.fail_after_writes(writes, true);
    for (int i = 0; i < 3; ++i) copy.pass();  // They stop the pods, activate, and apply the StatefulSet.
    if (!copy.kube.is_dead()) break;
    copy.kube.heal();
    copy.restart();
    expect_independent(copy);
  }
}

TEST_F(RestoredCopy, IsNotActivatedTwiceByAStaleCache) {
  CopyWorld copy(back_up(original_));
  copy.kube.keeps_history = true;
  activate(copy);
  copy.settle();
  const std::string id = cluster_id(copy);
  const Json keys = secret_data(copy, "demo-nodes-ca");
  copy.pass_on_old_view(0);
  copy.settle();
  EXPECT_EQ(cluster_id(copy), id);
  EXPECT_EQ(secret_data(copy, "demo-nodes-ca"), keys);
}

TEST_F(RestoredCopy, OfAHibernatedClusterStartsNoPodWithTheOldTemplate) {
  original_.change(R"({"state":"Hibernated"})");
  CopyWorld copy(back_up(original_));
  activate(copy);
  copy.settle();
  EXPECT_EQ(ready(copy, "/reason"), "Hibernated");
  copy.edit(kube::kKafkaClusterKind, "demo", R"({"state":null})");
  copy.pass();
  copy.run_controllers();
  EXPECT_FALSE(Json(copy.kube.all(kube::kPodKind)).dump().contains("prod.svc"));
  expect_independent(copy);
}

TEST_F(RestoredCopy, KeepsThePodsThatARestoreFillsVolumesThrough) {
  CopyWorld copy(back_up(original_));
  edit_object(copy, kube::kPodKind, "demo-1", Json::parse(R"({"status":{"phase":"Pending"}})"));
  copy.settle();
  EXPECT_EQ(copy.kube.all(kube::kPodKind).size(), 3U);
  EXPECT_EQ(copy.cluster()["status"]["readyReplicas"], 0) << "their status is the original's";
  edit_object(copy, kube::kPodKind, "demo-1",
              Json::parse(R"({"spec":{"initContainers":[{"name":"restore-wait"}]}})"));
  activate(copy);
  copy.settle();
  EXPECT_TRUE(ready(copy, "/message").ends_with("the volume of pod demo-1 to be restored"));
  edit_object(copy, kube::kPodKind, "demo-1", Json::parse(R"({"status":{"phase":"Running"}})"));
  expect_independent(copy);
}

TEST_F(RestoredCopy, APendingPodKeepsTheOthersRunningOnlyUntilItsPvcIsBound) {
  CopyWorld copy(back_up(original_));
  edit_object(copy, kube::kPodKind, "demo-1", Json::parse(R"({"status":{"phase":"Pending"}})"));
  copy.settle();
  EXPECT_TRUE(ready(copy, "/message").contains("not all stopped, because the restore may need pod demo-1"))
      << ready(copy, "/message");
  edit_object(copy, kube::kPersistentVolumeClaimKind, "data-demo-1",
              Json::parse(R"({"status":{"phase":"Bound"}})"));
  expect_waiting(copy);
  EXPECT_TRUE(ready(copy, "/message").contains("its brokers do not start yet"));
}

TEST_F(RestoredCopy, WithoutAStatefulSetKeepsOnlyThePodThatTheRestoreNeeds) {
  CopyWorld copy(without(back_up(original_), {kube::kStatefulSetKind}));
  edit_object(copy, kube::kPodKind, "demo-1", Json::parse(R"({"status":{"phase":"Pending"}})"));
  copy.settle();
  const std::vector<Json> pods = copy.kube.all(kube::kPodKind);
  ASSERT_EQ(pods.size(), 1U);
  EXPECT_EQ(kube::name_of(pods.front()), "demo-1");
}

TEST_F(RestoredCopy, IsNotActivatedOverTheRetainedVolumesOfAnEarlierCopy) {
  const Backup backup = back_up(original_);
  CopyWorld copy(backup);
  activate(copy);
  copy.settle();
  EXPECT_FALSE(Json(copy.kube.all(kube::kPersistentVolumeClaimKind)).dump().contains("activating"));
  copy.delete_cluster();
  copy.settle();
  copy.kube.erase(kube::kPersistentVolumeClaimKind, "kafka", "data-demo-2");
  // A restore skips the objects that exist.
  for (const auto& [kind, object] : backup) {
    if (copy.kube.find(kind, "kafka", kube::name_of(object)).is_null()) copy.kube.put(kind, object);
  }
  activate(copy);
  copy.settle();
  EXPECT_EQ(ready(copy, "/reason"), "Conflicting");
  EXPECT_TRUE(ready(copy, "/message").starts_with("PVC data-demo-2 was restored from namespace prod"));
  EXPECT_TRUE(copy.kube.all(kube::kPodKind).empty());
}

TEST_F(RestoredCopy, KeepsThePasswordsOfKafkaUsersThatReferToTheOriginal) {
  original_.kube.put(kube::kConfigMapKind,
                     resources::build_user_grant(kube::read_meta(original_.cluster()), "demo-user-1",
                                                 {{"shop.api", "ScramSha512"}, "shop", "api"}));
  CopyWorld copy(back_up(original_));
  copy.admin.users.passwords[{"shop.api", kafka::ScramMechanism::kSha512}] = "from the backup";
  activate(copy);
  expect_independent(copy);
  EXPECT_TRUE(copy.admin.users.passwords.contains({"shop.api", kafka::ScramMechanism::kSha512}));
}

TEST_F(RestoredCopy, CancelsPendingTopicDeletions) {
  original_.add_topic("orders", R"({"clusterRef":{"name":"demo"},"deletionPolicy":"Delete"})");
  original_.come_to_rest();
  original_.delete_topic("orders");
  original_.come_to_rest();
  CopyWorld copy(back_up(original_));
  copy.admin.topics = original_.admin.topics;
  copy.now_ms += 30 * kDayMs;
  activate(copy);
  expect_independent(copy);
  EXPECT_TRUE(copy.admin.topics.contains("orders"));
}

TEST_F(RestoredCopy, OfACopyWaitsAgainAndRemembersBothOriginals) {
  CopyWorld first(back_up(original_));
  activate(first);
  first.settle();
  activate(first, "staging");
  CopyWorld second(back_up(first, "staging"), 2);
  second.settle();
  EXPECT_TRUE(ready(second, "/message").contains("restored from namespace staging"));
  activate(second);
  expect_independent(second);
  EXPECT_NE(cluster_id(second), cluster_id(first));
  EXPECT_TRUE(second.kube.find(kube::kPodKind, "kafka", "demo-0").dump().contains(cluster_id(first)));
}

TEST_F(RestoredCopy, KeepsItsClusterIdWhenItsResourceIsRecreated) {
  CopyWorld copy(back_up(original_));
  activate(copy);
  copy.settle();
  const std::string id = cluster_id(copy);
  copy.delete_cluster();
  copy.settle();
  copy.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"}})");
  copy.settle();
  EXPECT_EQ(ready(copy, "/reason"), "AllBrokersReady");
  EXPECT_EQ(cluster_id(copy), id);
}

TEST_F(RestoredCopy, IsNotActivatedWhileItAdvertisesTheHostsOfAnotherCluster) {
  SecureWorld routed(kRouted);
  routed.come_to_rest();
  ASSERT_TRUE(routed.is_ready()) << routed.message("Ready");
  CopyWorld copy(back_up(routed));
  Json other = routed.cluster();
  other["metadata"]["namespace"] = "prod";
  other["spec"]["suspend"] = true;
  copy.kube.put(kube::kKafkaClusterKind, other);
  activate(copy);
  copy.settle();
  EXPECT_TRUE(ready(copy, "/message").contains("same hostnames as KafkaCluster prod/demo"));
  EXPECT_TRUE(copy.kube.all(kube::kPodKind).empty());
  copy.edit(kube::kKafkaClusterKind, "demo", replaced(kRouted, ".test", ".drill").c_str());
  copy.settle();
  run_listener_controllers(copy.kube);
  copy.settle();
  EXPECT_EQ(ready(copy, "/reason"), "AllBrokersReady") << ready(copy, "/message");
  EXPECT_FALSE(copy.kube.find(kube::kConfigMapKind, "kafka", "demo-addresses").dump().contains(".test"));
}

TEST_F(RestoredCopy, KeepsTheControllerPortOfItsVolumes) {
  SecureWorld moved(R"({"listeners":[{"name":"tls","port":9093,"tls":{}}]})");
  moved.come_to_rest();
  moved.change(kSecure);
  CopyWorld copy(without(back_up(moved), {kube::kStatefulSetKind, kube::kPodKind, kube::kConfigMapKind}));
  activate(copy);
  copy.settle();
  EXPECT_EQ(ready(copy, "/reason"), "AllBrokersReady") << ready(copy, "/message");
  EXPECT_TRUE(resources::has_port(copy.kube.find(kube::kPodKind, "kafka", "demo-0"), 9090));
}

TEST_F(RestoredCopy, ARestoreIntoTheSameNamespaceIsTheSameCluster) {
  CopyWorld same(back_up(original_, "kafka"));
  same.settle();
  EXPECT_EQ(ready(same, "/reason"), "AllBrokersReady");
  EXPECT_EQ(cluster_id(same), cluster_id(original_));
}

TEST_F(RestoredCopy, AForeignVolumeStopsNoBrokerOfARunningCluster) {
  Json stray = original_.kube.find(kube::kPersistentVolumeClaimKind, "kafka", "data-demo-0");
  stray["metadata"]["name"] = "data-demo-3";
  stray["metadata"]["annotations"]["penstock.dev/namespace"] = "staging";
  original_.kube.put(kube::kPersistentVolumeClaimKind, stray);
  const std::string id = cluster_id(original_);
  activate(original_);
  original_.settle();
  EXPECT_TRUE(
      ready(original_, "/message").starts_with("PVC data-demo-3 was restored from namespace staging"));
  EXPECT_EQ(original_.restarts(), 0);
  EXPECT_EQ(cluster_id(original_), id);
}

TEST_F(RestoredCopy, AnOperatorUpgradeRecordsTheNamespaceAndRestartsNoBroker) {
  edit_object(original_, kube::kPersistentVolumeClaimKind, "data-demo-0",
              Json::parse(R"({"metadata":{"annotations":{"penstock.dev/namespace":null}}})"));
  const Json first_start = original_.kube.find(kube::kConfigMapKind, "kafka", "demo-first-start");
  original_.kube.put(kube::kConfigMapKind, Json::parse(replaced(first_start.dump(), "namespace=kafka", "")));
  original_.settle();
  const Json claim = original_.kube.find(kube::kPersistentVolumeClaimKind, "kafka", "data-demo-0");
  EXPECT_EQ(kube::annotation_of(claim, "penstock.dev/namespace"), "kafka");
  EXPECT_EQ(original_.kube.find(kube::kConfigMapKind, "kafka", "demo-first-start")["data"],
            first_start["data"]);
  EXPECT_EQ(original_.restarts(), 0);
}

}  // namespace
}  // namespace penstock::reconcile::restored_copy_test
