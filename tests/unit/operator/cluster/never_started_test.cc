// A cluster that has never started takes the operator's corrected image. Every other cluster keeps its own.
#include "operator/controller/live_objects.h"
#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::never_started_test {
namespace {

using Images = std::set<std::string>;

constexpr const char* kWrong = "localhost/penstock:0.1.0";
constexpr const char* kCorrected = "registry.example.com/penstock:0.1.0";
constexpr const char* kPullFails = R"({"state":{"waiting":{"reason":"ImagePullBackOff"}},"restartCount":0})";

void set_container_status(World& world, const std::string& name, const char* text) {
  Json pod = world.kube.find(kube::kPodKind, "kafka", name);
  Json status = Json::parse(text);
  status["name"] = "broker";
  pod["status"]["containerStatuses"] = Json::array({status});
  world.kube.put(kube::kPodKind, pod);
}

void create_stuck_cluster(World& world, const char* spec_patch = "{}", const char* status = kPullFails) {
  world.are_pods_ready = false;
  world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"}})");
  world.edit(kube::kKafkaClusterKind, "demo", spec_patch);
  world.settle();
  for (const Json& pod : world.kube.all(kube::kPodKind))
    set_container_status(world, kube::name_of(pod), status);
  world.settle();
}

void correct_image(World& world) {
  world.restart();
  world.default_image = kCorrected;
  world.settle();
}

// Returns the images of all pods and pod templates.
Images images(const World& world) {
  Images found;
  for (const Json& pod : world.kube.all(kube::kPodKind)) found.insert(broker_image(pod));
  for (const Json& set : world.kube.all(kube::kStatefulSetKind))
    found.insert(broker_image(kube::value_at(set, "/spec/template")));
  return found;
}

TEST(NeverStarted, StuckPodsAreReplacedWithTheCorrectedImage) {
  for (const char* status : {kPullFails, R"({"state":{"waiting":{"reason":"ErrImageNeverPull"}}})",
                             R"({"state":{"waiting":{"reason":"CrashLoopBackOff"}},"restartCount":4,
            "lastState":{"terminated":{"reason":"StartError","exitCode":128}}})"}) {
    SCOPED_TRACE(status);
    World world;
    create_stuck_cluster(world, "{}", status);
    ASSERT_EQ(images(world), Images{kWrong});
    correct_image(world);
    EXPECT_EQ(images(world), Images{kCorrected});
    world.are_pods_ready = true;
    world.settle();
    EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  }
}

TEST(NeverStarted, AlsoWithNodeTlsAVersionOrPools) {
  for (const char* spec : {"{}", R"({"version":"0.1.0"})",
                           R"({"pools":[{"name":"quorum","roles":["Controller"],"replicas":3}]})"}) {
    SCOPED_TRACE(spec);
    World world;
    world.guards_new_clusters = true;
    create_stuck_cluster(world, spec);
    ASSERT_EQ(images(world), Images{kWrong});
    correct_image(world);
    EXPECT_EQ(images(world), Images{kCorrected});
  }
}

// An admission policy that allows only some registries rejects the pods.
TEST(NeverStarted, AlsoWhenNoPodCouldBeCreated) {
  for (const char* spec : {"{}", R"({"version":"0.1.0"})"}) {
    World world;
    world.are_pods_made = false;
    create_stuck_cluster(world, spec);
    correct_image(world);
    EXPECT_EQ(images(world), Images{kCorrected}) << spec;
  }
}

TEST(NeverStarted, TheCorrectionSurvivesACrashAtEveryWrite) {
  World reference;
  create_stuck_cluster(reference);
  const int before = reference.kube.writes();
  correct_image(reference);
  const int writes = reference.kube.writes() - before;
  ASSERT_GT(writes, 3);
  for (int k = 1; k <= writes; ++k) {
    World world;
    create_stuck_cluster(world);
    world.die_at(k, writes, true);
    correct_image(world);
    world.kube.heal();
    correct_image(world);
    EXPECT_EQ(images(world), Images{kCorrected}) << "crash at write " << k;
  }
}

TEST(NeverStarted, AnExplicitImageStays) {
  World world;
  create_stuck_cluster(world, R"({"image":"other:1"})");
  correct_image(world);
  EXPECT_EQ(images(world), Images{"other:1"});
}

// The registry is down while all pods of a cluster with data are rescheduled.
TEST(NeverStarted, AClusterThatHasRunKeepsItsImage) {
  World world;
  world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"}})");
  world.settle();
  world.are_pods_ready = false;
  for (const char* pod : {"demo-0", "demo-1", "demo-2"}) set_container_status(world, pod, kPullFails);
  correct_image(world);
  EXPECT_EQ(images(world), Images{kWrong});
}

TEST(NeverStarted, OneBrokerThatMayHaveRunKeepsTheImage) {
  for (
      const char* status :
      {R"({"state":{"running":{}}})", R"({"state":{"terminated":{"reason":"Error"}}})",
       R"({"state":{"waiting":{"reason":"CrashLoopBackOff"}},"lastState":{"terminated":{"reason":"Error"}}})",
       R"({"state":{"waiting":{"reason":"ImagePullBackOff"}},"restartCount":1})"}) {
    World world;
    create_stuck_cluster(world);
    set_container_status(world, "demo-1", status);
    correct_image(world);
    EXPECT_EQ(images(world), Images{kWrong}) << status;
  }
}

TEST(NeverStarted, EachRecordOfAStartKeepsTheImage) {
  struct Record {
    kube::Kind kind;
    const char* name;
    const char* patch;
  };
  for (const Record& record :
       {Record{kube::kConfigMapKind, "demo-first-start",
               R"({"data":{"first-start.properties":"formatted=1"}})"},
        Record{kube::kConfigMapKind, "demo-first-start", R"({"data":{"first-start.properties":"?"}})"},
        Record{kube::kPersistentVolumeClaimKind, "data-demo-2",
               R"({"metadata":{"annotations":{"penstock.dev/formatted":"true"}}})"},
        Record{kube::kKafkaClusterKind, "demo", R"({"status":{"voters":[0,1,2]}})"}}) {
    World world;
    create_stuck_cluster(world);
    Json object = world.kube.find(record.kind, "kafka", record.name);
    object.merge_patch(Json::parse(record.patch));
    world.kube.put(record.kind, object);
    correct_image(world);
    EXPECT_EQ(images(world), Images{kWrong}) << record.patch;
  }
}

}  // namespace
}  // namespace penstock::reconcile::never_started_test
