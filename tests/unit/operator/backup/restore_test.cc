#include "operator/resources/schema/validation.h"
#include "tests/unit/operator/backup/backup_world.h"

namespace penstock::reconcile::restore_test {
namespace {

class Restore : public ::testing::Test {
 protected:
  Restore() { world.bucket.stores["s3://bucket/prod/demo/"]["nightly"] = {{"timeMs", 86'400'000}}; }

  bool may_become(const char* spec_patch) const {
    const Json before = world.cluster();
    Json after = before;
    after["spec"].merge_patch(Json::parse(spec_patch));
    return resources::validate(after, &before).empty();
  }

  BackupWorld world{R"({"replicas":3,"restoreFrom":{"backup":"nightly","prefix":"prod/demo"}})"};
};

TEST_F(Restore, WaitsForAllBrokersAndHoldsBackTopicsAndUsers) {
  world.add_topic("orders", R"({"clusterRef":{"name":"demo"}})");
  world.kube.put(kube::kKafkaUserKind, Json::parse(R"({"metadata":{"name":"app","namespace":"kafka"},
      "spec":{"clusterRef":{"name":"demo"},"authentication":{"type":"External"}}})"));
  const auto user = [this] { return world.kube.find(kube::kKafkaUserKind, "kafka", "app"); };
  world.pods_not_ready = {"demo-2"};
  world.bucket.holds_jobs = true;
  world.settle();
  EXPECT_TRUE(world.bucket.requests.empty());
  world.pods_not_ready.clear();
  world.settle();
  EXPECT_EQ(world.reason("Ready"), "Restoring");
  EXPECT_EQ(world.reason("Available"), "Restoring");
  EXPECT_EQ(world.cluster()["status"]["restore"]["job"]["partitionsDone"], 1);
  EXPECT_TRUE(world.admin.topics.empty());
  EXPECT_EQ(BackupWorld::reason_in(user()), "ClusterNotReady");

  world.kube.erase(kube::kPodKind, "kafka", "demo-0");
  world.restart();
  world.bucket.holds_jobs = false;
  world.settle();
  world.advance_minutes(1);
  EXPECT_EQ(world.cluster()["status"]["restore"]["backupTime"], "1970-01-02T00:00:00Z");
  for (const Json& resource : {world.cluster(), world.topic("orders"), user()})
    EXPECT_TRUE(kube::is_condition_true(resource, "Ready")) << resource["status"];
}

TEST_F(Restore, CanBeRemovedAfterwardsWithoutARestartButNotChanged) {
  world.settle();
  const Names pods = world.pod_uids();
  EXPECT_FALSE(may_become(R"({"restoreFrom":{"backup":"other"}})"));
  EXPECT_TRUE(may_become(R"({"restoreFrom":null})"));
  world.change(R"({"restoreFrom":null})");
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_EQ(world.pod_uids(), pods);
  EXPECT_FALSE(may_become(R"({"restoreFrom":{"backup":"weekly","prefix":"prod/demo"}})"));
  const char* reverted =
      R"({"restoreFrom":{"backup":"nightly","prefix":"prod/demo","suspendRetention":true}})";
  EXPECT_TRUE(may_become(reverted));
  world.bucket.requests.clear();
  world.change(reverted);
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_TRUE(world.bucket.requests.empty());
  EXPECT_EQ(world.pod_uids(), pods);
}

TEST_F(Restore, IsNotRepeatedOverItsVolumesAfterTheBackupIsDeleted) {
  world.settle();
  EXPECT_FALSE(world.cluster()["status"]["restore"].contains("warnings"));
  world.delete_cluster();
  world.settle();
  world.bucket.stores.clear();
  world.add_demo(R"({"replicas":3,"restoreFrom":{"backup":"nightly","prefix":"prod/demo"}})");
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready")) << world.cluster()["status"];
  EXPECT_TRUE(
      kube::text_at(world.cluster(), "/status/restore/warnings/0").contains("nothing was restored now"));
  EXPECT_EQ(world.bucket.requests.size(), 1U);
}

TEST_F(Restore, LeavesItsStatusOffARecreatedKafkaCluster) {
  world.kube.keeps_history = true;
  world.bucket.holds_jobs = true;
  world.settle();
  const std::size_t running = world.kube.history().size() - 1;
  world.delete_cluster();
  world.add_demo(R"({"replicas":3,"restoreFrom":{"backup":"nightly","prefix":"prod/demo"}})");
  world.bucket.holds_jobs = false;
  world.pass_on_old_view(running);
  EXPECT_FALSE(world.cluster().contains("status")) << world.cluster()["status"];
}

TEST_F(Restore, CannotSuspendRetentionOnceItHasStarted) {
  const char* suspend = R"({"restoreFrom":{"suspendRetention":true}})";
  EXPECT_TRUE(may_become(suspend));
  world.change(R"({"restoreFrom":{"backup":"typo"}})");
  EXPECT_TRUE(may_become(suspend));
  world.bucket.holds_jobs = true;
  world.change(R"({"restoreFrom":{"backup":"nightly"}})");
  EXPECT_FALSE(may_become(suspend));
  world.change(R"({"restoreFrom":null})");
  EXPECT_FALSE(
      may_become(R"({"restoreFrom":{"backup":"nightly","prefix":"prod/demo","suspendRetention":true}})"));
}

TEST_F(Restore, KeepsSuspendingRetentionIfItsSourceIsAddedAgain) {
  const char* source = R"({"restoreFrom":{"backup":"nightly","prefix":"prod/demo","suspendRetention":true}})";
  world.bucket.holds_jobs = true;
  world.change(source);
  world.change(R"({"restoreFrom":null})");
  EXPECT_TRUE(may_become(source));
}

TEST_F(Restore, WarnsIfRetentionWasSuspendedBeforeTheStatusShowedTheStart) {
  world.bucket.holds_jobs = true;
  world.settle();
  world.bucket.holds_jobs = false;
  world.change(R"({"restoreFrom":{"suspendRetention":true}})");
  EXPECT_TRUE(kube::text_at(world.cluster(), "/status/restore/warnings/0").contains("enabled too late"));
}

class RestoreWithChangedSource : public Restore, public ::testing::WithParamInterface<bool> {};

TEST_P(RestoreWithChangedSource, ReportsTheSourceThatItHasRead) {
  world.bucket.stores["s3://bucket/staging/demo/"]["nightly"] = Json::object();
  world.bucket.holds_jobs = true;
  world.settle();
  if (const bool is_status_lost = GetParam(); is_status_lost) {
    Json cluster = world.cluster();
    cluster["status"].erase("restore");
    world.kube.put(kube::kKafkaClusterKind, cluster);
  }
  world.bucket.holds_jobs = false;
  world.change(R"({"restoreFrom":{"prefix":"staging/demo"}})");
  const Json restore = world.cluster()["status"]["restore"];
  EXPECT_EQ(restore["state"], "Completed");
  EXPECT_EQ(restore["prefix"], "prod/demo/");
  EXPECT_TRUE(kube::text_at(restore, "/warnings/0").contains("holds backup nightly from prod/demo/"))
      << restore;
}

INSTANTIATE_TEST_SUITE_P(LostStatus, RestoreWithChangedSource, ::testing::Bool());

TEST_F(Restore, SaysWhatAnEndpointAndAPrefixMustLookLike) {
  world.change(R"({"objectStorage":{"endpoint":"minio.test:9000"}})");
  EXPECT_TRUE(world.message("Ready").contains("endpoint must start with https:// or http://"));
  world.change(R"({"objectStorage":{"endpoint":null,"prefix":"/new"}})");
  EXPECT_TRUE(world.message("Ready").contains("spec.objectStorage: prefix must not start with a slash"));
  world.change(R"({"objectStorage":{"prefix":null},"restoreFrom":{"prefix":"/prod/demo"}})");
  EXPECT_TRUE(world.message("Ready").contains("spec.restoreFrom: prefix must not start with a slash"));
}

TEST_F(Restore, NamesAMissingBackupAndLetsItBeCorrected) {
  world.change(R"({"restoreFrom":{"backup":"typo"}})");
  EXPECT_EQ(world.reason("Stalled"), "RestoreFailed");
  EXPECT_EQ(world.cluster()["status"]["restore"]["reason"], "BackupNotFound");
  EXPECT_TRUE(may_become(R"({"restoreFrom":{"backup":"nightly"}})"));
  world.change(R"({"restoreFrom":{"backup":"nightly"}})");
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
}

TEST_F(Restore, LeavesAPartlyRestoredClusterNotReady) {
  world.bucket.job_failure = "BackupCorrupt";
  world.settle();
  world.change(R"({"restoreFrom":null})");
  EXPECT_EQ(world.reason("Stalled"), "RestoreIncomplete");
  world.bucket.job_failure.clear();
  world.change(R"({"restoreFrom":{"backup":"nightly","prefix":"prod/demo"}})");
  world.advance_minutes(5);
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
}

TEST_F(Restore, RefusesAnOverlappingPrefixAndSaysWhatToChange) {
  for (const char* prefix : {"kafka", "kafka/demo/old/", "kafka/demo"}) {
    world.change(Json{{"restoreFrom", {{"prefix", prefix}}}}.dump().c_str());
    EXPECT_EQ(world.reason("Stalled"), "InvalidSpec") << prefix;
    EXPECT_TRUE(world.pod_uids().empty());
  }
  EXPECT_TRUE(world.message("Ready").ends_with("prefix to an unused prefix, such as kafka/demo-restored/"));
  world.bucket.stores[kOwnLocation]["nightly"] = Json::object();
  world.change(R"({"objectStorage":{"prefix":"kafka/demo-restored/"}})");
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
}

TEST_F(Restore, ReleasesRetentionOnceNothingSuspendsIt) {
  world.change(R"({"restoreFrom":{"suspendRetention":true}})");
  world.kube.put(kube::kKafkaRestoreKind, Json::parse(R"({"metadata":{"name":"orders","namespace":"kafka"},
      "spec":{"clusterRef":{"name":"demo"},"backup":"own","topics":[{"name":"orders"}],"suspendRetention":true}})"));
  world.bucket.stores[kOwnLocation]["own"] = {{"name", "own"}};
  world.settle();
  world.change(R"({"restoreFrom":{"suspendRetention":false}})");
  EXPECT_EQ(world.bucket.released, Names());
  EXPECT_TRUE(world.has_event("Warning", "RetentionSuspended"));
  world.kube.erase(kube::kKafkaRestoreKind, "kafka", "orders");
  world.settle();
  world.advance_hours(1);
  EXPECT_EQ(world.bucket.released, Names{"all"});
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
}

TEST_F(Restore, KeepsRetentionSuspendedAgainstAKafkaTopic) {
  world.change(R"({"restoreFrom":{"suspendRetention":true}})");
  EXPECT_EQ(world.bucket.requests.at(0)["suspendRetention"], true);
  world.admin.topics["orders"] = {
      .id = "id", .partitions = 1, .replication_factor = 3, .configs = {{"retention.ms", "-1"}}};
  world.add_topic("orders", R"({"clusterRef":{"name":"demo"},"config":{"retention.ms":1000}})");
  world.settle();
  EXPECT_EQ(world.admin.topics["orders"].configs["retention.ms"], "-1");
  world.change(R"({"restoreFrom":null})");
  EXPECT_EQ(world.admin.topics["orders"].configs["retention.ms"], "1000");
}

}  // namespace
}  // namespace penstock::reconcile::restore_test
