// What retention drops, and what it leaves.
#include <gtest/gtest.h>

#include "broker/storage/log.h"
#include "tests/support/sim_disk.h"
#include "tests/support/watched_disk.h"
#include "tests/unit/broker/storage/batches.h"

namespace penstock::storage::retention_test {
namespace {

class RetentionTest : public ::testing::Test {
 protected:
  RetentionTest() {
    options_.disk = &watched_;
    options_.directory = "/data/orders-3";
    options_.config.segment_bytes = 1000;
    options_.config.retention_ms = -1;
    open();
  }
  void open() {
    log_.reset();
    auto opened = Log::open(options_);
    ASSERT_TRUE(opened) << opened.error().what();
    log_ = std::move(*opened);
  }
  void restart_cleanly() {
    ASSERT_TRUE(log_->close());
    options_.is_clean = true;
    options_.high_watermark = log_->high_watermark();
    options_.log_start_offset = log_->log_start_offset();
    open();
  }
  // Record n has timestamp 1000 + 100 n.
  void fill(int records) {
    for (int i = 0; i < records; ++i) append(*log_, batch({.timestamp = 1000 + 100 * i}));
    log_->set_high_watermark(log_->log_end_offset());
  }
  void configure(std::int64_t retention_ms, std::int64_t retention_bytes) {
    options_.config.retention_ms = retention_ms;
    options_.config.retention_bytes = retention_bytes;
    log_->set_config(options_.config);
  }
  // Two checks, with what the first one wants to know of the disk in between.
  std::size_t apply(std::int64_t now_ms) {
    std::size_t removed = 0;
    for (int check = 0; check < 2; ++check) {
      const auto dropped = log_->apply_retention(now_ms);
      EXPECT_TRUE(dropped) << dropped.error().what();
      removed += dropped.value_or(0);
      const auto done = log_->run_jobs();
      EXPECT_TRUE(done) << done.error().what();
    }
    return removed;
  }
  std::size_t files() const { return disk_.files().size(); }

  testing::SimDisk disk_;
  testing::WatchedDisk watched_{disk_};
  LogOptions options_;
  std::unique_ptr<Log> log_;
};

TEST_F(RetentionTest, RemovesByTimeSizeAndLogStart) {
  for (int i = 0; i < 30; ++i) append(*log_, batch({.timestamp = 1000 + 100 * i}));
  configure(500, -1);
  EXPECT_EQ(apply(1'000'000), 0U) << "nothing above the high watermark goes";
  log_->set_high_watermark(log_->log_end_offset());
  EXPECT_GT(apply(2500), 0U);
  const auto oldest = log_->view().offset_for_timestamp(0);
  ASSERT_TRUE(oldest && *oldest);
  EXPECT_GE((*oldest)->timestamp, 1000);
  EXPECT_EQ((*oldest)->offset, log_->log_start_offset());
  EXPECT_EQ(log_->view().offset_for_timestamp(3000).value()->offset, Offset{20});
  EXPECT_FALSE(log_->view().offset_for_timestamp(3901).value());
  configure(-1, 1500);
  EXPECT_GT(apply(0), 0U);
  EXPECT_GE(log_->size_bytes(), 1500);
  EXPECT_LT(log_->size_bytes(), 2500);
}

TEST_F(RetentionTest, WhatLiesBelowTheLogStartDoesNotCountAsSizeASecondTime) {
  fill(60);
  const std::int64_t half = log_->size_bytes() / 2;
  configure(-1, half);
  // A follower hears where its leader's log begins before it looks at its own size.
  ASSERT_TRUE(log_->increment_log_start_offset(Offset{30}, DeletionReason::kDeleteRecords));
  EXPECT_GT(apply(0), 0U);
  EXPECT_GE(log_->size_bytes(), half);
  EXPECT_EQ(log_->log_start_offset(), Offset{30});
}

TEST_F(RetentionTest, WhatIsNotCommittedDoesNotCountAsSize) {
  fill(30);
  const std::int64_t committed = log_->size_bytes();
  for (int i = 0; i < 33; ++i) append(*log_, batch({}));
  configure(-1, committed);
  for (const int high_watermark : {30, 3}) {
    log_->set_high_watermark(Offset{high_watermark});
    EXPECT_EQ(apply(0), 0U);
  }
  // The next leader does not have it.
  ASSERT_TRUE(log_->truncate_to(Offset{30}, DeletionReason::kDivergence));
  EXPECT_EQ(log_->size_bytes(), committed);
}

TEST_F(RetentionTest, AfterARestartTheDiskIsAskedHowOldSegmentsAre) {
  fill(60);
  restart_cleanly();
  configure(500, -1);
  EXPECT_GT(apply(1000 + 100 * 40), 5U);
  EXPECT_GT(log_->log_start_offset(), Offset{25});
  EXPECT_LE(log_->log_start_offset(), Offset{35});
}

TEST_F(RetentionTest, ARecordAppendedAfterACleanRestartCountsAsNewInTheNextRunToo) {
  append(*log_, batch({.timestamp = 1000}));
  restart_cleanly();
  append(*log_, batch({.timestamp = 9000}));
  log_->set_high_watermark(log_->log_end_offset());
  ASSERT_TRUE(log_->roll(9000));
  restart_cleanly();
  const auto found = log_->view().offset_for_timestamp(9000);
  ASSERT_TRUE(found && *found);
  EXPECT_EQ((*found)->offset, Offset{1});
  configure(500, -1);
  EXPECT_EQ(apply(9100), 0U);
  EXPECT_EQ(apply(9600), 1U);
}

TEST_F(RetentionTest, TheCallerNeverWaitsForTheDisk) {
  fill(600);
  restart_cleanly();
  fill(600);
  for (const int limit : {1'000'000, 100, 0}) {
    configure(limit, limit);
    bool is_calling = false;
    watched_.watch([&](std::string_view call, const std::string& path) -> base::Result<> {
      // A new active segment is the one file that is made where records are appended.
      const bool is_allowed = !is_calling || call == "open";
      EXPECT_TRUE(is_allowed) << call << " " << path;
      return {};
    });
    for (int round = 0; round < 5; ++round) {
      is_calling = true;
      const auto dropped = log_->apply_retention(100'000);
      is_calling = false;
      ASSERT_TRUE(dropped);
      ASSERT_TRUE(log_->run_jobs());
    }
  }
  EXPECT_EQ(log_->segment_count(), 1U);
  EXPECT_EQ(log_->log_start_offset(), Offset{1200});
  EXPECT_LT(files(), 7U) << "their files are gone";
}

TEST_F(RetentionTest, ADamagedBatchInAnOldSegmentDoesNotKeepOthersFromGoing) {
  fill(60);
  restart_cleanly();
  const std::string first = "/data/orders-3/00000000000000000000";
  disk_.corrupt(first + ".log", 8, 0x70);  // The batch's length.
  ASSERT_TRUE(disk_.remove(first + ".timeindex"));
  configure(500, -1);
  watched_.set_modified_ms(10'000);
  EXPECT_EQ(apply(10'100), 0U) << "nobody can tell how old it is, but it was written just now";
  watched_.set_modified_ms(2000);
  restart_cleanly();
  EXPECT_GT(apply(10'100), 5U);
}

TEST_F(RetentionTest, ASegmentWhoseAgeCannotBeReadStays) {
  fill(60);
  restart_cleanly();
  configure(500, -1);
  watched_.watch([&](std::string_view call, const std::string& path) -> base::Result<> {
    if (call == "open" && path.ends_with(".timeindex"))
      return base::fail(base::Errc::kLimitExceeded, "open: too many open files");
    return {};
  });
  EXPECT_EQ(apply(1'000'000), 0U);
  watched_.watch(nullptr);
  EXPECT_GT(apply(1'000'000), 5U);
}

TEST_F(RetentionTest, WhatIsAppendedWhileAJobLooksHowOldTheLogIsStays) {
  configure(500, -1);
  append(*log_, batch({.timestamp = kafka::kNoTimestamp}));
  log_->set_high_watermark(log_->log_end_offset());
  watched_.set_modified_ms(1000);
  watched_.watch([&](std::string_view call, const std::string&) -> base::Result<> {
    if (call != "modified_ms") return {};
    append(*log_, batch({.timestamp = kafka::kNoTimestamp}));
    log_->set_high_watermark(log_->log_end_offset());
    return {};
  });
  EXPECT_EQ(log_->apply_retention(9100).value(), 0U);
  ASSERT_TRUE(log_->run_jobs());
  watched_.watch(nullptr);
  watched_.set_modified_ms(9000);
  EXPECT_EQ(apply(9100), 0U);
  EXPECT_EQ(apply(9600), 1U);
}

TEST_F(RetentionTest, ACrashWhileSegmentsAreRemovedLeavesNoHole) {
  fill(200);
  ASSERT_TRUE(log_->run_jobs());
  ASSERT_TRUE(log_->flush());
  options_.recovery_point = options_.high_watermark = log_->log_end_offset();
  configure(-1, 5000);
  // Two checks, whose jobs run in the other order; the second is killed half way.
  ASSERT_TRUE(log_->increment_log_start_offset(Offset{50}, DeletionReason::kDeleteRecords));
  ASSERT_TRUE(log_->apply_retention(0));
  auto first = log_->take_jobs();
  configure(-1, 2000);
  ASSERT_TRUE(log_->apply_retention(0));
  int left = 20;
  watched_.watch([&](std::string_view, const std::string&) -> base::Result<> {
    if (--left < 0) return base::fail(base::Errc::kIo, "killed");
    return {};
  });
  EXPECT_FALSE(log_->run_jobs());
  watched_.watch(nullptr);
  options_.is_clean = false;
  options_.log_start_offset = Offset{0};  // As of the last checkpoint.
  open();
  EXPECT_GT(log_->log_start_offset(), Offset{0});
  const auto offsets = base_offsets(read_all(*log_, log_->log_start_offset()));
  ASSERT_FALSE(offsets.empty());
  for (std::size_t i = 0; i < offsets.size(); ++i)
    ASSERT_EQ(offsets[i], offsets.front() + static_cast<std::int64_t>(i));
  EXPECT_EQ(offsets.back(), 199);
}

TEST_F(RetentionTest, ALogThatBeginsAnewBelowItsRemovedSegmentsKeepsWhatItIsGiven) {
  fill(60);
  configure(-1, 2000);
  EXPECT_GT(log_->apply_retention(0).value(), 0U);
  auto late = log_->take_jobs();
  ASSERT_TRUE(log_->truncate_fully_and_start_at(Offset{0}, DeletionReason::kLeaderLogStart));
  append(*log_, batch({}));
  for (BackgroundJob& job : late) ASSERT_TRUE(job.run());
  ASSERT_TRUE(log_->run_jobs());
  ASSERT_TRUE(log_->flush());
  options_.is_clean = false;
  options_.log_start_offset = options_.high_watermark = Offset{0};
  open();
  EXPECT_EQ(log_->log_end_offset(), Offset{1});
  EXPECT_EQ(log_->segment_count(), 1U);
}

}  // namespace
}  // namespace penstock::storage::retention_test
