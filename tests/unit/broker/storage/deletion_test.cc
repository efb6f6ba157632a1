// Tests the gate through which a log removes records.
#include "broker/storage/deletion.h"

#include <gtest/gtest.h>

#include "base/log.h"
#include "base/metrics.h"
#include "broker/storage/segment_writer.h"
#include "tests/support/sim_disk.h"
#include "tests/unit/broker/storage/batches.h"

namespace penstock::storage::deletion_test {
namespace {

std::int64_t count_of(std::string_view name, std::string_view reason) {
  const std::string text = base::metrics_text();
  const std::string sample = std::string(name) + "{reason=\"" + std::string(reason) + "\"} ";
  const std::size_t at = text.find(sample);
  return at == std::string::npos ? 0 : std::stoll(text.substr(at + sample.size()));
}

class DeletionTest : public ::testing::Test {
 protected:
  void open(bool is_compacted) {
    log_.reset();
    LogOptions options{.disk = &disk_, .directory = "/data/orders-0", .is_clean = true};
    options.config = {.segment_bytes = 400, .retention_ms = -1, .is_compacted = is_compacted};
    auto opened = Log::open(std::move(options));
    ASSERT_TRUE(opened) << opened.error().what();
    log_ = std::move(*opened);
    while (log_->log_end_offset() < Offset{8}) append(*log_, batch({}));
    log_->set_high_watermark(Offset{6});
  }
  // Replaces a segment with an empty one.
  base::Result<> compact(std::size_t i) {
    const SegmentPtr old = log_->view().segment(i);
    TRY_ASSIGN(SegmentWriter writer, SegmentWriter::create(*old, log_->config()));
    TRY_ASSIGN(const SegmentPtr written, writer.finish());
    TRY_ASSIGN(BackgroundJob job, log_->replace({&old, 1}, written, DeletionReason::kCompaction));
    return job.run();
  }

  penstock::testing::SimDisk disk_;
  std::unique_ptr<Log> log_;
};

TEST(DeletionLog, ManyDeletionsInOneTopicDoNotHideThoseInAnother) {
  const auto admit = [](const std::string& partition) {
    const std::string directory = "/var/lib/penstock/data/" + partition;
    return admit_deletion(
        {.reason = DeletionReason::kReplicaRemoved, .kind = DeletionKind::kAll, .directory = directory}, {});
  };
  base::set_log_level(base::LogLevel::kInfo);
  ::testing::internal::CaptureStderr();
  for (int i = 0; i < 100; ++i) EXPECT_TRUE(admit("prod.clicks-" + std::to_string(i)));
  EXPECT_TRUE(admit("prod.payments-0"));
  const std::string logged = ::testing::internal::GetCapturedStderr();
  EXPECT_TRUE(logged.contains("prod.payments-0"));
}

TEST_F(DeletionTest, AReasonThatDoesNotHoldDeletesNothing) {
  open(false);
  const base::Bytes before = read_all(*log_, Offset{0});
  const std::int64_t refused = count_of("penstock_log_deletions_refused_total", "compaction");
  EXPECT_FALSE(compact(0));
  for (const DeletionReason reason : {DeletionReason::kRetentionTime, DeletionReason::kRetentionSize,
                                      DeletionReason::kSnapshot, DeletionReason::kDivergence})
    EXPECT_FALSE(log_->increment_log_start_offset(Offset{2}, reason));
  EXPECT_FALSE(log_->increment_log_start_offset(Offset{7}, DeletionReason::kDeleteRecords));
  EXPECT_FALSE(log_->truncate_to(Offset{2}, DeletionReason::kDeleteRecords));
  EXPECT_FALSE(log_->truncate_fully_and_start_at(Offset{20}, DeletionReason::kRetentionTime));
  EXPECT_EQ(log_->log_start_offset(), Offset{0});
  EXPECT_EQ(read_all(*log_, Offset{0}), before);
  EXPECT_EQ(count_of("penstock_log_deletions_refused_total", "compaction"), refused + 1);
}

TEST_F(DeletionTest, RetentionIsCountedByTheLimitThatWasExceeded) {
  open(false);
  const std::int64_t by_size = count_of("penstock_log_deletions_total", "retention_size");
  const std::int64_t by_time = count_of("penstock_log_deletions_total", "retention_time");
  log_->set_config({.retention_ms = -1, .retention_bytes = 500});
  EXPECT_EQ(log_->apply_retention(5'000), 1U);
  log_->set_config({.retention_ms = 1});
  EXPECT_EQ(log_->apply_retention(5'000), 2U);
  EXPECT_EQ(count_of("penstock_log_deletions_total", "retention_size"), by_size + 1);
  EXPECT_EQ(count_of("penstock_log_deletions_total", "retention_time"), by_time + 1);
}

TEST_F(DeletionTest, CompactionWaitsForTheHighWatermarkAndForRepairs) {
  open(true);
  log_->set_high_watermark(Offset{3});
  EXPECT_EQ(compact(1).error().code(), base::Errc::kOutOfRange);
  ASSERT_TRUE(compact(0));
  const std::string lost = log_->view().segment(2)->path();
  ASSERT_TRUE(log_->close());
  ASSERT_TRUE(disk_.remove(lost));
  open(true);
  EXPECT_EQ(compact(1).error().code(), base::Errc::kCorrupt);
}

}  // namespace
}  // namespace penstock::storage::deletion_test
