#include "operator/resources/schema/validation.h"
#include "tests/unit/operator/backup/backup_world.h"

namespace penstock::reconcile::topic_restore_test {
namespace {

class TopicRestore : public ::testing::Test {
 protected:
  void SetUp() override {
    world.add_backup("nightly");
    world.settle();
    world.bucket.requests.clear();
  }
  static Json manifest(const char* spec_patch) {
    Json restore = Json::parse(R"({"apiVersion":"penstock.dev/v1alpha1","kind":"KafkaRestore",
        "metadata":{"name":"orders","namespace":"kafka"},
        "spec":{"clusterRef":{"name":"demo"},"backup":"nightly","topics":[{"name":"orders"}]}})");
    restore["spec"].merge_patch(Json::parse(spec_patch));
    return restore;
  }
  void apply(const char* spec_patch = "{}") {
    world.kube.put(kube::kKafkaRestoreKind, manifest(spec_patch));
    world.settle();
  }
  Json restore() const { return world.kube.find(kube::kKafkaRestoreKind, "kafka", "orders"); }
  std::string reason(const char* condition = "Ready") const {
    return BackupWorld::reason_in(restore(), condition);
  }

  BackupWorld world{R"({"replicas":3})"};
};

TEST_F(TopicRestore, RunsOnceAndReportsProgress) {
  world.bucket.holds_jobs = true;
  apply(R"({"topics":[{"name":"orders","as":"copy"},{"name":"payments"}],"groups":["billing","a,b"],
            "until":"2027-01-02T10:41:00.250+01:00"})");
  EXPECT_EQ(restore()["status"]["job"]["partitionsTotal"], 3);
  world.bucket.holds_jobs = false;
  world.settle();
  EXPECT_EQ(reason(), "Completed");
  EXPECT_TRUE(kube::text_at(kube::find_condition(restore(), "Ready"), "/message").contains("state.dir"));
  world.restart();
  world.advance_hours(1);
  world.kube.erase(kube::kKafkaRestoreKind, "kafka", "orders");
  world.settle();
  EXPECT_EQ(Json(world.bucket.requests), Json::parse(R"([{"action":"RestoreTopics","backup":"nightly",
      "topics":"orders:copy,payments","groups":"billing,a%2Cb","untilMs":"1798882860250"}])"));
}

TEST_F(TopicRestore, RestoresNothingWithAnInvalidTime) {
  for (const char* patch :
       {R"({"until":"2027-02-30T09:41:00Z"})", R"({"until":"infinite-future"})", R"({"until":5})"}) {
    apply(patch);
    EXPECT_EQ(reason("Stalled"), "InvalidSpec") << patch;
    world.kube.erase(kube::kKafkaRestoreKind, "kafka", "orders");
  }
  EXPECT_TRUE(world.bucket.requests.empty());
}

TEST_F(TopicRestore, OnlyTheSuspensionOfRetentionCanChange) {
  const Json before = manifest(R"({"suspendRetention":true,"until":"2027-01-02T09:41:00Z"})");
  const Json released = manifest(R"({"until":"2027-01-02T09:41:00Z"})");
  EXPECT_TRUE(resources::validate(released, &before).empty());
  EXPECT_TRUE(resources::validate(before, &released).empty());
  EXPECT_FALSE(resources::validate(manifest("{}"), &released).empty());
}

TEST_F(TopicRestore, ReportsThatResumedRetentionCannotBeSuspendedAgain) {
  apply(R"({"suspendRetention":true})");
  for (const bool is_suspended : {false, true, false}) {
    world.edit(kube::kKafkaRestoreKind, "orders", Json{{"suspendRetention", is_suspended}}.dump().c_str());
    world.settle();
    EXPECT_EQ(reason(), is_suspended ? "RetentionNotSuspended" : "Completed");
  }
}

TEST_F(TopicRestore, ResumesAfterItsBrokerRestarts) {
  world.bucket.holds_jobs = true;
  apply();
  world.kube.erase(kube::kPodKind, "kafka", restore()["status"]["job"]["pod"]);
  world.bucket.holds_jobs = false;
  world.settle();
  world.advance_minutes(1);
  EXPECT_EQ(reason(), "Completed");
  ASSERT_EQ(world.bucket.requests.size(), 2U);
  EXPECT_EQ(world.bucket.requests[0], world.bucket.requests[1]);
}

TEST_F(TopicRestore, CompletesWhicheverWriteTheOperatorDiesAt) {
  for (int write = 1; write <= 4; ++write) {
    for (const bool is_done : {false, true}) {
      world.admin.defaults.erase("penstock.completed.restores");
      world.kube.put(kube::kKafkaRestoreKind, manifest("{}"));
      world.kube.fail_after_writes(write, is_done);
      world.settle();
      world.kube.heal();
      world.restart();
      world.settle();
      EXPECT_EQ(reason(), "Completed") << write;
      world.kube.erase(kube::kKafkaRestoreKind, "kafka", "orders");
    }
  }
}

TEST_F(TopicRestore, RunsAgainOnlyWithTheAnnotationEvenIfAnEarlierReleaseCompletedIt) {
  apply();
  Json earlier = restore();
  earlier["status"].erase("recorded");
  world.kube.put(kube::kKafkaRestoreKind, earlier);
  Json full;
  for (int i = 0; i < 500; ++i) full[std::to_string(i)] = "2025-01-01T00:00:00Z";
  world.admin.defaults["penstock.completed.restores"] = full.dump();
  world.settle();
  EXPECT_EQ(Json::parse(world.admin.defaults["penstock.completed.restores"]).size(), 500U);
  world.kube.erase(kube::kKafkaRestoreKind, "kafka", "orders");
  apply();
  EXPECT_EQ(reason(), "Adopted");
  EXPECT_TRUE(restore()["status"]["warnings"].dump().contains("orders has been deleted"));
  EXPECT_EQ(world.bucket.requests.size(), 1U);

  world.kube.erase(kube::kKafkaRestoreKind, "kafka", "orders");
  Json again = manifest("{}");
  again["metadata"]["annotations"]["penstock.dev/adopt"] = "false";
  world.kube.put(kube::kKafkaRestoreKind, again);
  world.settle();
  EXPECT_EQ(reason(), "Completed");
  EXPECT_EQ(world.bucket.requests.size(), 2U);
}

TEST_F(TopicRestore, RunsOnceMoreForABackupThatWasDeliberatelyTakenAgain) {
  apply();
  world.delete_backup("nightly");
  world.bucket.stores[kOwnLocation].clear();
  world.advance_hours(1);
  world.add_backup("nightly");
  Json backup = world.backup("nightly");
  backup["metadata"]["annotations"]["penstock.dev/adopt"] = "false";
  world.kube.put(kube::kKafkaBackupKind, backup);
  world.settle();
  for (const char* expected : {"Completed", "Adopted"}) {
    world.kube.erase(kube::kKafkaRestoreKind, "kafka", "orders");
    apply();
    EXPECT_EQ(reason(), expected);
  }
}

TEST_F(TopicRestore, StaysFailedAfterAnEdit) {
  apply(R"({"backup":"missing","suspendRetention":true})");
  world.edit(kube::kKafkaRestoreKind, "orders", R"({"suspendRetention":false})");
  world.settle();
  EXPECT_EQ(reason(), "BackupNotFound");
}

TEST_F(TopicRestore, TakesAnIdleBroker) {
  world.bucket.holds_jobs = true;
  for (const char* pod : {"demo-0", "demo-2"}) {
    world.bucket.serve(kube::text_at(world.kube.find(kube::kPodKind, "kafka", pod), "/status/podIP"), "POST",
                       "/v1/backup-jobs", R"({"action":"Verify","backup":"nightly"})");
  }
  apply();
  EXPECT_EQ(restore()["status"]["job"]["pod"], "demo-1");
}

TEST_F(TopicRestore, RetriesOnlyWhatCanSucceedAndAtMostTwentyTimes) {
  for (const auto& [failure, attempts] :
       {std::pair("TopicExists", 1U), {"GroupNotEmpty", 20U}, {"StoreError", 20U}}) {
    world.bucket.job_failure = failure;
    const std::size_t earlier = world.bucket.requests.size();
    apply();
    for (int i = 0; i < 22; ++i) world.advance_minutes(5);
    EXPECT_EQ(restore()["status"]["state"], "Failed");
    EXPECT_EQ(reason("Stalled"), failure);
    EXPECT_EQ(world.bucket.requests.size() - earlier, attempts);
    world.kube.erase(kube::kKafkaRestoreKind, "kafka", "orders");
  }
}

TEST_F(TopicRestore, KeepsItsBackupFromExpiring) {
  world.change(R"({"backups":{"schedule":"@hourly","keep":1}})");
  world.advance_hours(1);
  // It stays Pending, because its cluster does not exist yet.
  apply(R"({"clusterRef":{"name":"drill"},"prefix":"kafka/demo","backup":"demo-20260102-0100"})");
  world.advance_hours(2);
  EXPECT_EQ(world.stored_names(), (Names{"demo-20260102-0100", "demo-20260102-0300", "nightly"}));
  world.kube.erase(kube::kKafkaRestoreKind, "kafka", "orders");
  world.settle();
  EXPECT_EQ(world.stored_names(), (Names{"demo-20260102-0300", "nightly"}));
}

TEST_F(TopicRestore, ReleasesRetentionOfItsTopicsOnRequest) {
  apply(
      R"({"topics":[{"name":"orders","as":"copy"},{"name":"deleted"},{"name":"again"},{"name":"other"}],"suspendRetention":true})");
  Json later = manifest(R"({"topics":[{"name":"again"}],"suspendRetention":true})");
  later["metadata"]["name"] = "later";
  world.kube.put(kube::kKafkaRestoreKind, later);
  for (const char* name : {"copy", "again", "other"})
    world.admin.topics[name] = {
        .id = name,
        .partitions = 1,
        .replication_factor = 3,
        .configs = {{"penstock.restore.source", "restore/nightly/id/orders/all/completed/held"}}};
  world.admin.topics["other"].configs["penstock.restore.source"] =
      "restore/weekly/id/nightly/all/completed/held";
  world.admin.topics["other"].configs["penstock.retention.hold"] = "true";
  EXPECT_EQ(world.bucket.requests.at(0)["suspendRetention"], "true");
  EXPECT_EQ(world.bucket.released, Names());
  world.edit(kube::kKafkaRestoreKind, "orders", R"({"suspendRetention":false})");
  world.settle();
  world.advance_hours(1);
  EXPECT_EQ(world.bucket.released, Names{"copy"});
  EXPECT_TRUE(restore()["status"]["warnings"].dump().contains("release-retention --topic other "));
  EXPECT_EQ(reason(), "Completed");
  EXPECT_EQ(restore()["status"]["suspendRetention"], false);
}

TEST_F(TopicRestore, ReleasesNothingIfItsTopicsAreGone) {
  apply(R"({"suspendRetention":true})");
  world.edit(kube::kKafkaRestoreKind, "orders", R"({"suspendRetention":false})");
  world.settle();
  EXPECT_EQ(world.bucket.released, Names());
  EXPECT_EQ(restore()["status"]["suspendRetention"], false);
}

TEST_F(TopicRestore, AKafkaTopicWaitsAndThenAdoptsTheTopic) {
  world.bucket.holds_jobs = true;
  apply();
  world.add_topic("orders",
                  R"({"clusterRef":{"name":"demo"},"configPolicy":"Exclusive","config":{"retention.ms":5}})");
  world.settle();
  EXPECT_EQ(BackupWorld::reason_in(world.topic("orders")), "Restoring");
  EXPECT_FALSE(world.admin.topics.contains("orders"));

  Configs configs = {{"penstock.read.only", "restore"},
                     {"penstock.restore.source", "a"},
                     {"penstock.retention.hold", "true"}};
  world.admin.topics["orders"] = {.id = "id", .partitions = 1, .replication_factor = 3, .configs = configs};
  world.settle();
  EXPECT_EQ(world.admin.topics["orders"].configs, configs);

  configs.erase("penstock.read.only");
  world.admin.topics["orders"].configs = configs;
  world.settle();
  configs["retention.ms"] = "5";
  EXPECT_EQ(world.admin.topics["orders"].configs, configs);
  EXPECT_TRUE(kube::is_condition_true(world.topic("orders"), "Ready"));
  EXPECT_EQ(world.find_unsettled(), Names());
}

}  // namespace
}  // namespace penstock::reconcile::topic_restore_test
