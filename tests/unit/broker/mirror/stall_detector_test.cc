#include "broker/mirror/stall_detector.h"

#include <gtest/gtest.h>

namespace penstock::mirror {
namespace {

class StallDetectorTest : public ::testing::Test {
 protected:
  // Returns the message of the stall, ten seconds after the previous check.
  std::string check() {
    now_ += base::seconds(10);
    detector_.observe({{"orders", offsets_}}, now_);
    return detector_.stall_of("orders").value_or(Problem{}).message;
  }
  std::string check_after_timeout() {
    EXPECT_EQ(check(), "");
    EXPECT_EQ(check(), "");
    return check();
  }

  StallDetector detector_{base::seconds(20)};
  TopicOffsets offsets_ = TopicOffsets(8, {.source_start = 0, .source_end = 5, .local_end = 5});
  base::MonoTime now_{};
};

TEST_F(StallDetectorTest, ReportsAPartitionOnlyWhileItIsBehindWithoutProgress) {
  EXPECT_EQ(check_after_timeout(), "");
  offsets_[3].source_end = 100;
  EXPECT_TRUE(check_after_timeout().contains("partition 3 makes no progress at offset 5"));
  ++offsets_[3].local_end;
  EXPECT_EQ(check(), "");
}

TEST_F(StallDetectorTest, ReportsUnknownOffsets) {
  offsets_[1].source_end = -1;
  EXPECT_TRUE(check_after_timeout().contains("leader in the source"));
}

TEST_F(StallDetectorTest, ReportsALogStartThatDoesNotFollow) {
  offsets_[1].source_start = 2;
  offsets_[1].local_start = 0;
  EXPECT_NE(check_after_timeout(), "");
}

TEST_F(StallDetectorTest, DoesNotReportPartitionsThatWaitForTheirTurn) {
  for (PartitionOffsets& partition : offsets_) partition.source_end = 100;
  for (std::size_t turn = 0; turn < 40; ++turn) {
    EXPECT_EQ(check(), "");
    ++offsets_[turn % offsets_.size()].local_end;
  }
}

TEST_F(StallDetectorTest, ABusyPartitionDoesNotHideAStalledOne) {
  offsets_[0].source_end = offsets_[1].source_end = 100;
  for (int i = 0; i < 3; ++i, ++offsets_[0].local_end) check();
  EXPECT_TRUE(check().contains("partition 1"));
}

}  // namespace
}  // namespace penstock::mirror
