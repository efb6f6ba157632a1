#include "operator/local/housekeeping.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/aio/sim_scheduler.h"
#include "operator/local/stateful_set.h"

namespace penstock::local::housekeeping_test {
namespace {

constexpr const char* kSet = R"({"metadata":{"name":"a"},"spec":{"replicas":1,
    "selector":{"matchLabels":{"app":"a"}},
    "template":{"metadata":{"labels":{"app":"a"}},"spec":{"containers":[{"name":"c","command":["true"]}]}},
    "volumeClaimTemplates":[{"metadata":{"name":"data"},
        "spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}]}})";
const ObjectKey kClaim{"persistentvolumeclaims", "default", "data-a-0"};
const ObjectKey kPod{"pods", "default", "a-0"};

class ClaimsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::filesystem::remove_all(paths_.home);
    ASSERT_TRUE(objects_.create(kind("namespaces"), "", {{"metadata", {{"name", "default"}}}}, {}));
    ASSERT_TRUE(objects_.create(kind("statefulsets.apps"), "default", Json::parse(kSet), {}));
    pass();
  }
  void TearDown() override { std::filesystem::remove_all(paths_.home); }

  const Kind& kind(const std::string& resource) { return *kinds_.find_resource(resource); }
  void pass() {
    for (int i = 0; i < 3; ++i) {
      reconcile_stateful_sets(objects_);
      claims_.reconcile();
      scheduler_.run_for(base::seconds(1));
    }
  }
  void start_pod() {
    Json pod = *store_.get(kPod);
    pod["status"]["phase"] = "Running";
    WriteOptions status;
    status.subresource = "status";
    ASSERT_TRUE(objects_.update(kind("pods"), "default", "a-0", std::move(pod), status));
  }
  base::Result<PodPlan> plan() {
    const auto resolve = [](const std::string&, const std::string&, const std::string&) {
      return std::string();
    };
    return plan_pod(*store_.get(kPod), store_, paths_, resolve);
  }
  std::string record() const { return paths_.volume_of("default", "data-a-0") + "/record"; }

  const HostPaths paths_{::testing::TempDir() + "/housekeeping-" + std::to_string(getpid()), "/bin"};
  base::ManualClock clock_;
  base::SeededRandom random_{1};
  Store store_;
  Kinds kinds_;
  Objects objects_{store_, kinds_, clock_, random_};
  aio::SimScheduler scheduler_{1};
  aio::SimReactor reactor_{scheduler_};
  Claims claims_{reactor_, objects_, paths_};
};

TEST_F(ClaimsTest, AnExpansionCompletesAtOnce) {
  Json claim = *store_.get(kClaim);
  claim["spec"]["resources"]["requests"]["storage"] = "2Gi";
  ASSERT_TRUE(objects_.update(kind("persistentvolumeclaims"), "default", "data-a-0", std::move(claim), {}));
  pass();
  EXPECT_EQ(text_at(*store_.get(kClaim), "/status/capacity/storage"), "2Gi");
}

// `kubectl delete pvc data-a-0 --wait=false`, then `kubectl delete pod a-0`.
TEST_F(ClaimsTest, ADeletedOneGoesWithItsPodAndTheNextPodHasANewOne) {
  start_pod();
  std::ofstream(record()) << "x";
  const std::string before = uid_of(*store_.get(kClaim));
  ASSERT_TRUE(objects_.remove(kind("persistentvolumeclaims"), "default", "data-a-0", {}));
  pass();
  ASSERT_TRUE(store_.get(kClaim));
  EXPECT_TRUE(is_being_deleted(*store_.get(kClaim)));
  EXPECT_TRUE(std::filesystem::exists(record())) << "its pod runs";
  EXPECT_TRUE(plan()) << "also for a penstock-local that takes it up";
  objects_.forget(kPod);
  reconcile_stateful_sets(objects_);
  ASSERT_TRUE(store_.get(kPod));
  const auto planned = plan();
  ASSERT_FALSE(planned);
  EXPECT_EQ(planned.error().what(), "persistentvolumeclaim \"data-a-0\" is being deleted");
  pass();
  ASSERT_TRUE(store_.get(kClaim));
  EXPECT_NE(uid_of(*store_.get(kClaim)), before);
  EXPECT_FALSE(is_being_deleted(*store_.get(kClaim)));
  EXPECT_FALSE(std::filesystem::exists(record()));
  EXPECT_TRUE(plan());
}

TEST_F(ClaimsTest, ADeletedOneStaysUntilTheBlockingPoolHasDeletedItsDirectory) {
  std::ofstream(record()) << "x";
  ASSERT_TRUE(objects_.remove(kind("persistentvolumeclaims"), "default", "data-a-0", {}));
  claims_.reconcile();
  EXPECT_TRUE(store_.get(kClaim));
  EXPECT_TRUE(std::filesystem::exists(record()));
  scheduler_.run_for(base::seconds(1));
  EXPECT_FALSE(store_.get(kClaim));
  EXPECT_FALSE(std::filesystem::exists(record()));
}

TEST_F(ClaimsTest, APodWaitsForTheDeletionEvenIfTheUserRemovesTheFinalizer) {
  ASSERT_TRUE(objects_.remove(kind("persistentvolumeclaims"), "default", "data-a-0", {}));
  claims_.reconcile();
  objects_.forget(kClaim);
  objects_.forget(kPod);
  reconcile_stateful_sets(objects_);
  claims_.reconcile();
  EXPECT_EQ(plan().error().what(), "persistentvolumeclaim \"data-a-0\" is not bound");
  scheduler_.run_for(base::seconds(1));
  EXPECT_TRUE(plan());
  EXPECT_TRUE(std::filesystem::exists(paths_.volume_of("default", "data-a-0")));
}

TEST_F(ClaimsTest, ASavedManifestIsBoundOnlyAfterTheDeletion) {
  Json saved = *store_.get(kClaim);
  saved["metadata"].erase("resourceVersion");
  ASSERT_TRUE(objects_.remove(kind("persistentvolumeclaims"), "default", "data-a-0", {}));
  claims_.reconcile();
  objects_.forget(kClaim);
  ASSERT_TRUE(objects_.create(kind("persistentvolumeclaims"), "default", saved, {}));
  claims_.reconcile();
  EXPECT_FALSE(plan());
  scheduler_.run_for(base::seconds(1));
  EXPECT_TRUE(plan());
  EXPECT_EQ(value_at(*store_.get(kClaim), "/metadata/finalizers").size(), 1U);
}

TEST_F(ClaimsTest, FilesAreDeletedIfTheFinalizerIsRemovedWhileAnotherDeletionRuns) {
  ASSERT_TRUE(
      objects_.create(kind("persistentvolumeclaims"), "default",
                      {{"metadata", {{"name", "b"}}}, {"spec", value_at(*store_.get(kClaim), "/spec")}}, {}));
  pass();
  std::ofstream(record()) << "x";
  for (const char* name : {"b", "data-a-0"}) {
    ASSERT_TRUE(objects_.remove(kind("persistentvolumeclaims"), "default", name, {}));
    claims_.reconcile();
  }
  objects_.forget(kClaim);
  scheduler_.run_for(base::seconds(1));
  EXPECT_FALSE(std::filesystem::exists(record()));
}

}  // namespace
}  // namespace penstock::local::housekeeping_test
