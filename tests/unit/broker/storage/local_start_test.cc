// A tiered log, whose local log start is above its log start.
#include <gtest/gtest.h>

#include "broker/storage/log.h"
#include "tests/support/sim_disk.h"
#include "tests/unit/broker/storage/batches.h"

namespace penstock::storage::local_start_test {
namespace {

// The log has three sealed segments of ten records. Segment n has leader epoch n and producer n.
class LocalStartTest : public ::testing::Test {
 protected:
  void SetUp() override {
    options_.disk = &disk_;
    options_.directory = "/data/orders-0";
    options_.config = {.retention_ms = -1, .is_tiered = true};
    open();
    for (int i = 0; i < 3; ++i) add_segment(i);
    ASSERT_TRUE(log_->flush());
  }
  void add_segment(int number) {
    append(*log_, batch({.records = 10, .producer_id = number}), {.epoch = LeaderEpoch{number}});
    ASSERT_TRUE(log_->roll(0));
    log_->set_high_watermark(log_->log_end_offset());
  }
  void open() {
    log_.reset();
    auto opened = Log::open(options_);
    ASSERT_TRUE(opened) << opened.error().what();
    log_ = std::move(*opened);
  }
  std::size_t drop(std::int64_t until) {
    const auto dropped = log_->drop_tiered_segments(Offset{until});
    EXPECT_TRUE(dropped);
    EXPECT_TRUE(log_->run_jobs());
    return dropped.value_or(0);
  }
  std::pair<std::int64_t, std::int64_t> starts() const {
    return {log_->log_start_offset().value(), log_->local_start_offset().value()};
  }
  static std::pair<std::int64_t, std::int64_t> are(std::int64_t log, std::int64_t local) {
    return {log, local};
  }

  testing::SimDisk disk_;
  LogOptions options_;
  std::unique_ptr<Log> log_;
};

TEST_F(LocalStartTest, DroppingTieredSegmentsKeepsTheLogStartAndItsHistory) {
  EXPECT_EQ(drop(25), 2U);
  EXPECT_EQ(starts(), are(0, 20));
  EXPECT_FALSE(disk_.exists("/data/orders-0/00000000000000000010.log"));
  EXPECT_EQ(log_->epoch_at(Offset{5}), LeaderEpoch{0});
  EXPECT_EQ(log_->producer_count(), 3U);
  EXPECT_EQ(log_->read({.from = Offset{19}}).error().code(), base::Errc::kOutOfRange);
  EXPECT_EQ(log_->view().read({.from = Offset{19}}).error().code(), base::Errc::kOutOfRange);
  EXPECT_EQ(base_offsets(read_all(*log_, Offset{20})), std::vector<std::int64_t>{20});
}

TEST_F(LocalStartTest, OnlyFlushedAndCommittedSegmentsOfATieredLogAreDropped) {
  log_->set_high_watermark(Offset{15});
  EXPECT_FALSE(log_->drop_tiered_segments(Offset{20}));
  add_segment(3);
  log_->set_config({});
  EXPECT_FALSE(log_->drop_tiered_segments(Offset{20}));
  EXPECT_EQ(starts(), are(0, 0));
  log_->set_config(options_.config);
  EXPECT_EQ(drop(40), 3U);
  ASSERT_TRUE(log_->flush());
  EXPECT_EQ(drop(40), 1U);
}

TEST_F(LocalStartTest, BothStartsSurviveARestartWithoutAHighWatermarkCheckpoint) {
  ASSERT_TRUE(log_->increment_log_start_offset(Offset{5}, DeletionReason::kDeleteRecords));
  drop(20);
  options_.log_start_offset = log_->log_start_offset();
  options_.recovery_point = log_->recovery_point();
  open();
  EXPECT_EQ(starts(), are(5, 20));
  EXPECT_EQ(log_->high_watermark(), Offset{20});
  EXPECT_EQ(log_->epoch_at(Offset{5}), LeaderEpoch{0});
  EXPECT_EQ(log_->producer_count(), 3U);
  options_.config.is_tiered = false;
  open();
  EXPECT_EQ(starts(), are(20, 20));
}

TEST_F(LocalStartTest, RetentionWaitsUntilTheRemoteRecordsHaveExpired) {
  drop(10);
  options_.config.retention_bytes = 0;
  log_->set_config(options_.config);
  EXPECT_EQ(log_->apply_retention(0).value_or(99), 0U);
  ASSERT_TRUE(log_->increment_log_start_offset(Offset{10}, DeletionReason::kRetentionSize));
  EXPECT_EQ(log_->apply_retention(0).value_or(99), 2U);
  EXPECT_EQ(starts(), are(30, 30));
}

TEST_F(LocalStartTest, ATruncationIntoRemoteStorageDoesNotRaiseTheLogStart) {
  drop(20);
  ASSERT_TRUE(log_->truncate_to(Offset{20}, DeletionReason::kDivergence));
  EXPECT_EQ(starts(), are(0, 20));
  EXPECT_EQ(log_->producer_count(), 2U);
  ASSERT_TRUE(log_->truncate_to(Offset{15}, DeletionReason::kDivergence));
  EXPECT_EQ(starts(), are(0, 0));
  EXPECT_EQ(log_->log_end_offset(), Offset{0});
}

}  // namespace
}  // namespace penstock::storage::local_start_test
