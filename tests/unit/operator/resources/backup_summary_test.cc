#include "operator/resources/backup/backup_summary.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/backup/backup_rows.h"

namespace penstock::resources::backup_summary_test {
namespace {

using kube::Json;
using List = BackupSummary::List;

TEST(BackupSummary, KeepsTheNewestRowsAndCountsAll) {
  BackupSummary summary;
  for (int i = 0; i < 3000; ++i)
    summary.add(List::kBackups, row_of_stored_backup({{"name", "nightly"}, {"timeMs", i * 7 % 3000}}));
  summary.add(List::kBackups, row_of_stored_backup({{"name", "broken"}, {"error", "bad checksum"}}));
  const Json json = summary.to_json();
  EXPECT_EQ(json["backupCount"], 3001);
  ASSERT_EQ(json["backups"].size(), BackupSummary::kRowsMax);
  EXPECT_EQ(json["backups"][0]["state"], "Unreadable");
  EXPECT_EQ(json["backups"][1]["timeMs"], 2999);
  EXPECT_EQ(json["backups"].back()["timeMs"], 2001);
}

TEST(BackupSummary, FitsIntoAConfigMapWithoutGaps) {
  Json job = {{"action", "Restore"}};
  for (int i = 0; i < 50; ++i) job["warnings"].push_back(std::string(5000, 'x'));
  BackupSummary summary;
  for (int i = 1; i <= 200; ++i) {
    job["startTimeMs"] = i;
    summary.add(List::kRestores, row_of_restore_job(job));
  }
  summary.add(List::kRestores, row_of_restore_job({{"startTimeMs", 0}}));
  const Json rows = summary.to_json()["restores"];
  EXPECT_LT(rows.dump().size(), BackupSummary::kListBytesMax + 1000);
  EXPECT_EQ(rows.back()["timeMs"], 201 - rows.size());
  EXPECT_EQ(rows[0]["notes"].back(), "39 more notes are not shown.");
}

TEST(BackupSummary, ShowsTheRestoreOfTheClusterWithoutItsProgress) {
  const Json status =
      Json::parse(R"({"restore": {"state": "Running", "backup": "nightly", "message": "3 of 9",
      "account": [{"item": "Group/billing", "state": "Missing", "message": "It has members"},
                  {"item": "Users", "state": "Included"}]}})");
  EXPECT_EQ(BackupSummary().to_json(Json::object(), status)["restores"],
            Json::parse(R"([{"name": "spec.restoreFrom", "wholeCluster": true, "backup": "nightly",
                "state": "Running", "notes": ["Missing Group/billing: It has members"]}])"));
}

}  // namespace
}  // namespace penstock::resources::backup_summary_test
