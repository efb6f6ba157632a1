// A node whose metadata log has a directory of its own, and what may be found in its place.
#include "broker/server/format/metadata_directory.h"

#include <gtest/gtest.h>

#include "broker/server/format/storage_format.h"
#include "tests/support/sim_disk.h"

namespace penstock::server::metadata_directory_test {
namespace {

class MetadataDirectory : public ::testing::Test {
 protected:
  void format(const std::vector<std::string>& directories, int node = 1,
              const std::string& cluster = "ours") {
    FormatPlan plan;
    plan.cluster_id = cluster;
    plan.node = kafka::NodeId(node);
    plan.directories = directories;
    plan.metadata_directory = directories.back();
    plan.is_standalone = true;
    plan.is_ignoring_formatted = true;
    ASSERT_TRUE(format_directories(disk_, random_, 0, plan));
  }
  // What the start is refused with; empty when it is not.
  std::string refusal(const std::string& metadata = "/meta") {
    const auto checked = check_metadata_directory(disk_, "/data", metadata);
    return checked ? "" : checked.error().what();
  }

  base::SeededRandom random_{1};
  penstock::testing::SimDisk disk_;
};

TEST_F(MetadataDirectory, MayBeTheOneOfTheLogsOrOneOfItsOwn) {
  EXPECT_EQ(refusal(), "");  // Nothing is formatted: that is said elsewhere.
  format({"/data", "/meta"});
  EXPECT_EQ(refusal(), "");
  disk_ = penstock::testing::SimDisk();
  format({"/data"});
  EXPECT_EQ(refusal("/data"), "");
}

TEST_F(MetadataDirectory, IsNoEmptyOneInItsPlace) {
  format({"/data", "/meta"});
  ASSERT_TRUE(disk_.remove_all("/meta"));
  const std::string text = refusal();
  EXPECT_NE(text.find("/meta is not formatted"), std::string::npos) << text;
  EXPECT_NE(text.find("--cluster-id ours --no-initial-controllers --ignore-formatted"), std::string::npos);
  EXPECT_FALSE(disk_.exists("/meta"));
}

TEST_F(MetadataDirectory, IsNeverMissingAfterAnInterruptedFormat) {
  FormatPlan plan;
  plan.cluster_id = "ours";
  plan.node = kafka::NodeId(1);
  plan.directories = {"/data", "/meta"};
  plan.metadata_directory = "/meta";
  plan.is_standalone = true;
  int interruptions = 0;
  for (std::int64_t capacity = 0; capacity < 65'536; capacity += 16, ++interruptions) {
    disk_ = penstock::testing::SimDisk();
    disk_.set_capacity(capacity);
    if (format_directories(disk_, random_, 0, plan)) break;
    ASSERT_EQ(refusal(), "") << "with a capacity of " << capacity;
  }
  EXPECT_GT(interruptions, 1);
  EXPECT_TRUE(disk_.exists("/data/meta.properties"));
}

TEST_F(MetadataDirectory, IsThatOfTheSameNode) {
  format({"/data"});
  for (const auto& [node, cluster] : {std::pair(2, "ours"), std::pair(1, "theirs")}) {
    ASSERT_TRUE(disk_.remove_all("/meta"));
    format({"/meta"}, node, cluster);
    EXPECT_NE(refusal().find("/meta was formatted for node " + std::to_string(node)), std::string::npos);
  }
}

TEST_F(MetadataDirectory, HasTheOnlyMetadataLogOfTheNode) {
  format({"/data"});
  format({"/data", "/meta"});
  const std::string text = refusal();
  EXPECT_NE(text.find("/data/__cluster_metadata-0"), std::string::npos) << text;
  ASSERT_TRUE(disk_.remove_all("/data/__cluster_metadata-0"));
  EXPECT_EQ(refusal(), "");
}

}  // namespace
}  // namespace penstock::server::metadata_directory_test
