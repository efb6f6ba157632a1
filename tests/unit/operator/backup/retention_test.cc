#include "tests/unit/operator/backup/backup_world.h"

namespace penstock::reconcile::retention_test {
namespace {

constexpr const char* kFirst = "demo-20260102-0100";
constexpr const char* kKeepOne = R"({"backups":{"schedule":"@hourly","keep":1}})";

void pin(BackupWorld& world, const char* name, bool is_pinned = true) {
  world.edit(kube::kKafkaBackupKind, name, is_pinned ? R"({"pinned":true})" : R"({"pinned":false})");
}

TEST(Retention, DeletesOnlyWhatBothRulesAllow) {
  BackupWorld world(R"({"backups":{"schedule":"0 1-4 * * *","keep":2,"keepFor":"3h30m"}})");
  world.settle();
  world.advance_hours(4);
  EXPECT_EQ(world.stored_names().size(), 4U);
  world.advance_minutes(29);
  EXPECT_EQ(world.stored_names().size(), 4U);
  world.advance_minutes(1);
  EXPECT_EQ(world.stored_names().size(), 3U);
  world.advance_hours(10);
  EXPECT_EQ(world.stored_names(), (Names{"demo-20260102-0300", "demo-20260102-0400"}));
}

TEST(Retention, DeletesNothingWithAnInvalidMinimumAge) {
  for (const char* keep_for : {R"("7d")", R"("")", R"("-1h")", "168", R"("99999999999999999999h")"}) {
    BackupWorld world(R"({"backups":{"schedule":"@hourly","keep":3}})");
    world.settle();
    world.advance_hours(3);
    world.change((std::string(R"({"backups":{"keep":1,"keepFor":)") + keep_for + "}}").c_str());
    world.advance_hours(1);
    EXPECT_EQ(world.reason("Ready"), "InvalidSpec") << keep_for;
    EXPECT_EQ(world.stored_names().size(), 3U) << keep_for;
  }
}

TEST(Retention, NeitherDeletesNorCountsAPinnedBackup) {
  BackupWorld world(kKeepOne);
  world.settle();
  world.advance_hours(1);
  pin(world, kFirst);
  world.advance_hours(2);
  EXPECT_EQ(world.stored_names(), (Names{kFirst, "demo-20260102-0300"}));
  EXPECT_EQ(world.bucket.pins, std::set<std::string>{kFirst});
  EXPECT_EQ(world.backup(kFirst)["status"]["pinned"], true);
  pin(world, "demo-20260102-0300");
  pin(world, kFirst, false);
  world.settle();
  EXPECT_EQ(world.bucket.pins, std::set<std::string>{"demo-20260102-0300"});
  EXPECT_EQ(world.stored_names().size(), 2U);
  world.advance_hours(1);
  EXPECT_EQ(world.stored_names(), (Names{"demo-20260102-0300", "demo-20260102-0400"}));
}

TEST(Retention, APinEndsADeletionThatHasRemovedNothing) {
  BackupWorld world(R"({"backups":{"schedule":"@hourly","keep":2}})");
  world.settle();
  world.advance_hours(2);
  world.bucket.job_failure = "StoreError";
  world.change(kKeepOne);
  ASSERT_EQ(world.backup(kFirst)["status"]["state"], "Deleting");
  pin(world, kFirst);
  world.bucket.job_failure.clear();
  world.advance_minutes(10);
  EXPECT_EQ(BackupWorld::reason_in(world.backup(kFirst)), "Completed");
  EXPECT_EQ(world.stored_names().size(), 2U);
}

TEST(Retention, ContinuesPastWhatTheStoreRefusesToDelete) {
  BackupWorld world(kKeepOne);
  world.bucket.do_work = [](Json& job) {
    if (job["action"] != "Delete") return "";
    job["warnings"] = Json::array({"The store refused to delete an object."});
    return job["backup"] == kFirst ? "StoreError" : "";
  };
  world.settle();
  world.advance_hours(4);
  EXPECT_EQ(world.stored_names(), (Names{kFirst, "demo-20260102-0400"}));
  EXPECT_TRUE(world.has_event("Warning", "BackupLeftBehind"));
  world.bucket.do_work = nullptr;
  world.advance_hours(1);
  EXPECT_EQ(world.stored_names(), Names{"demo-20260102-0500"});
}

TEST(Retention, APinOutranksTheDeletionPolicy) {
  BackupWorld world;
  world.add_backup("kept", "Delete");
  pin(world, "kept");
  world.settle();
  world.delete_backup("kept");
  world.settle();
  EXPECT_TRUE(world.backup("kept").is_null());
  EXPECT_EQ(world.stored_names(), Names{"kept"});
  EXPECT_TRUE(world.has_event("Warning", "BackupLeftBehind"));
}

}  // namespace
}  // namespace penstock::reconcile::retention_test
