#include "broker/mirror/safe_offsets.h"

#include <gtest/gtest.h>

namespace penstock::mirror::safe_offsets_test {
namespace {

// A job reads the topic `in`, whose copy is complete, and writes the topic `out`.
class SafeOffsetsTest : public ::testing::Test {
 protected:
  // Returns the job's safe offset, or -1.
  std::int64_t observe(std::int64_t committed, std::int64_t out_end, std::int64_t out_copied) {
    const PartitionOffsets in{.source_start = 0, .source_end = 1000, .local_stable = 1000};
    const PartitionOffsets out{.source_start = 0, .source_end = out_end, .local_stable = out_copied};
    safe_.observe({{.group = "job", .offsets = {{{"in", 0}, {committed}}}}}, {{"in", {in}}, {"out", {out}}});
    const auto* found = safe_.find("job", {"in", 0});
    return found == nullptr ? -1 : found->offset;
  }

  SafeOffsets safe_;
};

TEST_F(SafeOffsetsTest, WaitForTheRecordsOfEveryTopic) {
  EXPECT_EQ(observe(10, 10, 10), 10);
  EXPECT_EQ(observe(100, 100, 12), 10);
  EXPECT_EQ(observe(100, 100, 99), 10);
  EXPECT_EQ(observe(100, 100, 100), 100);
}

TEST_F(SafeOffsetsTest, AdvanceAlthoughTheCopyNeverCatchesUp) {
  EXPECT_EQ(observe(100, 100, 0), -1);
  EXPECT_EQ(observe(200, 200, 50), -1);
  EXPECT_EQ(observe(300, 300, 150), 100);
  EXPECT_EQ(observe(400, 400, 250), 100);
  EXPECT_EQ(observe(500, 500, 350), 300);
}

TEST_F(SafeOffsetsTest, NeedEveryEndToBeKnown) {
  EXPECT_EQ(observe(100, -1, 100), -1);
  EXPECT_EQ(observe(200, -1, 100), -1);
  EXPECT_EQ(observe(300, 300, -1), -1);
  EXPECT_EQ(observe(400, 400, 300), 100);
}

TEST_F(SafeOffsetsTest, NameATopicThatStandsStillButNotOneThatIsBehind) {
  for (int i = 0; i < 100; ++i) observe(i, 1000 + i, i);
  EXPECT_TRUE(safe_.stuck_topics().empty());
  for (int i = 0; i < 100; ++i) observe(100 + i, 1100 + i, 100);
  EXPECT_EQ(safe_.stuck_topics(), std::vector<std::string>{"out"});
  observe(200, 1200, 1200);
  EXPECT_TRUE(safe_.stuck_topics().empty());
}

TEST_F(SafeOffsetsTest, FollowARewindAtOnce) {
  EXPECT_EQ(observe(100, 100, 100), 100);
  EXPECT_EQ(observe(150, 150, 100), 100);
  EXPECT_EQ(observe(5, 160, 100), 5);
  EXPECT_EQ(observe(120, 270, 150), 5);
}

}  // namespace
}  // namespace penstock::mirror::safe_offsets_test
