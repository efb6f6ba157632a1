// A tiered log, whose local log start is above its log start.
#include <gtest/gtest.h>

#include "broker/storage/log.h"
#include "broker/storage/tiered_start.h"
#include "tests/support/sim_disk.h"
#include "tests/support/watched_disk.h"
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

  // Returns the state at offset 30, and leaves an open log that has only the first ten records.
  TieredStart fall_behind() {
    EXPECT_TRUE(log_->run_jobs());
    TieredStart start{Offset{0}, Offset{30}, log_->epochs(),
                      base::read_file(disk_, "/data/orders-0/00000000000000000030.snapshot", 1 << 20).value(),
                      true};
    EXPECT_TRUE(log_->truncate_to(Offset{10}, DeletionReason::kDivergence));
    EXPECT_TRUE(log_->flush());
    EXPECT_TRUE(log_->run_jobs());
    return start;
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

TEST_F(LocalStartTest, AConfigFromThePastDoesNotRaiseTheLogStart) {
  drop(20);
  options_.config.is_tiered = false;
  options_.is_config_current = false;
  open();
  EXPECT_EQ(starts(), are(0, 20));
  EXPECT_EQ(log_->epoch_at(Offset{5}), LeaderEpoch{0});
  log_->forget_remote_offsets();
  EXPECT_EQ(starts(), are(20, 20));
  EXPECT_EQ(log_->epoch_at(Offset{5}), std::nullopt);
}

TEST_F(LocalStartTest, TheEpochsBelowTheLogStartStayUntilItIsCheckpointed) {
  drop(30);
  ASSERT_TRUE(log_->increment_log_start_offset(Offset{15}, DeletionReason::kDeleteRecords));
  ASSERT_TRUE(log_->run_jobs());
  open();
  EXPECT_EQ(starts(), are(0, 30));
  EXPECT_EQ(log_->epoch_at(Offset{5}), LeaderEpoch{0});
  ASSERT_TRUE(log_->increment_log_start_offset(Offset{15}, DeletionReason::kDeleteRecords));
  log_->note_log_start_saved(Offset{25});
  EXPECT_EQ(log_->epochs().entries().front().start, Offset{15});
}

TEST_F(LocalStartTest, ALogContinuesBehindARemoteSegmentWithItsEpochsAndProducers) {
  TieredStart start = fall_behind();
  TieredStart corrupt = start;
  corrupt.producer_snapshot.back() ^= 1;
  EXPECT_EQ(log_->begin_after_remote(corrupt).error().code(), base::Errc::kCorrupt);
  EXPECT_EQ(log_->log_end_offset(), Offset{10});
  ASSERT_TRUE(log_->begin_after_remote(start));
  ASSERT_TRUE(log_->finish_truncation());
  EXPECT_EQ(starts(), are(0, 30));
  EXPECT_EQ(log_->high_watermark(), Offset{30});
  EXPECT_EQ(log_->epoch_at(Offset{15}), LeaderEpoch{1});
  EXPECT_EQ(log_->producer_count(), 3U);
  EXPECT_EQ(log_->begin_after_remote(start).error().code(), base::Errc::kConflict);
}

TEST_F(LocalStartTest, ALogBehindARemoteSegmentIsGaplessOnlyIfTheLeaderProvesIt) {
  TieredStart start = fall_behind();
  ASSERT_TRUE(log_->view().is_gapless);
  start.is_gapless = false;
  ASSERT_TRUE(log_->begin_after_remote(start));
  ASSERT_TRUE(log_->finish_truncation());
  EXPECT_FALSE(log_->view().is_gapless);
  open();
  EXPECT_FALSE(log_->view().is_gapless);
}

// The checkpoints are those from before the restart in every case.
TEST_F(LocalStartTest, APowerLossDuringARestartBehindARemoteSegmentLeavesAConsistentLog) {
  const TieredStart start = fall_behind();
  log_.reset();
  bool has_finished = false;
  for (int calls_max = 0; !has_finished; ++calls_max) {
    const auto disk = disk_.copy(testing::SimDisk::MadeOf::kBlocks);
    testing::WatchedDisk watched(*disk);
    options_.disk = &watched;
    open();
    watched.watch([left = calls_max](std::string_view, const std::string&) mutable -> base::Result<> {
      if (left-- > 0) return {};
      return base::fail(base::Errc::kIo, "the power is off");
    });
    has_finished = log_->begin_after_remote(start) && log_->finish_truncation();
    log_.reset();
    watched.watch(nullptr);
    base::SeededRandom random(static_cast<std::uint64_t>(calls_max));
    disk->crash(random);
    open();
    EXPECT_EQ(log_->log_start_offset(), Offset{0}) << calls_max;
    if (has_finished || log_->log_end_offset() > Offset{10}) {
      EXPECT_EQ(starts(), are(0, 30)) << calls_max;
      EXPECT_EQ(log_->epoch_at(Offset{25}), LeaderEpoch{2}) << calls_max;
      EXPECT_EQ(log_->producer_count(), 3U) << calls_max;
    } else {
      EXPECT_LE(log_->latest_epoch(), LeaderEpoch{0}) << calls_max;
    }
    log_.reset();
  }
}

}  // namespace
}  // namespace penstock::storage::local_start_test
