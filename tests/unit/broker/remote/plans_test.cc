// Look-ups and decisions. A test that is named after an issue covers a failure of another implementation.
#include <map>

#include <gtest/gtest.h>

#include "broker/remote/deletion_plan.h"
#include "broker/remote/object_names.h"
#include "broker/remote/remote_log.h"
#include "broker/remote/retention_plan.h"
#include "broker/remote/upload_plan.h"
#include "tests/unit/broker/remote/fixture.h"

namespace penstock::remote::plans_test {
namespace {

using namespace fixture;
using enum SegmentDeletion::Reason;
using Deletions = std::map<std::uint64_t, SegmentDeletion::Reason>;

class TieringTest : public ::testing::Test {
 protected:
  // Segment n holds the offsets from 100 n.
  void upload_hundreds(int count) {
    for (std::int64_t i = 0; i < count; ++i) add_finished(segments_, segment_of(i, 100 * i, 100 * i + 100));
  }
  RemoteLog remote() const { return {segments_, log_.lineage}; }
  std::int64_t next_upload() const {
    const auto index = plan_upload(segments_, log_, config_, now_ms_).value();
    return index ? log_.segments[*index].start.value() : -1;
  }
  std::int64_t next_log_start() const {
    const auto advance = plan_log_start(segments_, log_, config_, now_ms_).value();
    return (advance ? advance->log_start : log_.lineage.log_start).value();
  }
  std::int64_t drop_until() const {
    return plan_local_retention(segments_, log_, config_, now_ms_).drop_until.value();
  }
  void advance_durably(std::int64_t start) {
    raise_log_start(log_.lineage, Offset(start));
    evidence_.durable_log_start = Offset(start);
  }
  static Deletions by_number(const base::Result<std::vector<SegmentDeletion>>& plan) {
    Deletions deletions;
    for (const SegmentDeletion& each : plan.value()) deletions[each.id.least_significant] = each.reason;
    return deletions;
  }
  Deletions deletions() const { return by_number(plan_deletions(segments_, log_.lineage, evidence_)); }

  PartitionSegments segments_;
  LocalLog log_;
  TieringConfig config_;
  std::int64_t now_ms_ = kNowMs;
  DeletionEvidence evidence_{.now_ms = kNowMs};
};

TEST_F(TieringTest, ASegmentCountsOnlyAsFarAsItsEpochsAgree) {
  // An unclean election began epoch 2 at offset 150, where the uploader had epochs 0 and 1.
  add_finished(segments_, segment_of(1, 0, 200, {{0, 0}, {1, 180}}));
  add_finished(segments_, segment_of(2, 200, 300, {{1, 200}}));
  log_ = log_of({120, 250, 400, 410}, {{0, 0}, {2, 150}});
  EXPECT_EQ(remote().find(Offset(10))->end, Offset(150));
  EXPECT_FALSE(remote().find(Offset(150)));
  EXPECT_FALSE(remote().find(Offset(200)));
  EXPECT_EQ(remote().tiered_end(), Offset(150));
  EXPECT_EQ(next_upload(), 120);
  add_finished(segments_, segment_of(3, 120, 250, {{0, 120}, {2, 150}}));
  EXPECT_EQ(remote().find(Offset(200))->segment->id, id_of(3));
  EXPECT_EQ(next_upload(), 250);
}

TEST_F(TieringTest, AnEpochWithoutRecordsInKafkasMetadataIsIgnored) {
  add_finished(segments_, segment_of(1, 0, 100, {{0, 0}, {1, 50}, {2, 50}}));
  log_ = log_of({100, 110}, {{0, 0}, {2, 50}});
  EXPECT_EQ(remote().find(Offset(0))->end, Offset(100));
}

TEST_F(TieringTest, ALookUpByTimeVisitsCandidatesInOffsetOrder) {
  for (const auto& [number, timestamp] : {std::pair(0, 10), {1, 50}, {2, 20}, {3, 60}, {4, 70}}) {
    SegmentMetadata segment = segment_of(number, 100L * number, 100L * number + 100);
    segment.max_timestamp_ms = timestamp;
    add_finished(segments_, segment);
  }
  log_ = log_of({400, 500, 510}, {{0, 150}});
  EXPECT_EQ(remote().find_by_time(5, Offset(0))->value().from, Offset(150));
  EXPECT_EQ(remote().find_by_time(30, Offset(200))->value().from, Offset(300));
  EXPECT_FALSE(remote().find_by_time(65, Offset(0))->has_value());
}

TEST_F(TieringTest, Redpanda9959ALookUpOfAMissingSegmentFailsInsteadOfFindingNothing) {
  add_finished(segments_, segment_of(0, 0, 100));
  log_ = log_of({200, 210});
  EXPECT_EQ(remote().find(Offset(100)).error().code(), base::Errc::kNotFound);
  EXPECT_EQ(remote().find_by_time(kNowMs + 1, Offset(0)).error().code(), base::Errc::kNotFound);
  EXPECT_EQ(next_log_start(), 0);
}

TEST_F(TieringTest, OnlySealedStableAndIntactSegmentsAreUploaded) {
  log_ = log_of({0, 100, 200, 250});
  log_.last_stable = Offset(99);
  EXPECT_EQ(next_upload(), -1);
  log_.last_stable = Offset(250);
  EXPECT_EQ(next_upload(), 0);
  log_.segments[0].needs_repair = true;
  EXPECT_FALSE(plan_upload(segments_, log_, config_, now_ms_));
  upload_hundreds(1);
  config_.is_copy_disabled = true;
  EXPECT_EQ(next_upload(), -1);
  config_.is_copy_disabled = false;
  EXPECT_EQ(next_upload(), 100);
  add_finished(segments_, segment_of(1, 100, 200));
  EXPECT_EQ(next_upload(), -1);
}

TEST_F(TieringTest, AGapInRemoteStorageIsFilledBeforeItsLocalCopyGoes) {
  add_finished(segments_, segment_of(0, 0, 100));
  add_finished(segments_, segment_of(2, 200, 300));
  log_ = log_of({0, 100, 200, 300, 310});
  config_.local_retention_bytes = 0;
  EXPECT_EQ(next_upload(), 100);
  EXPECT_EQ(drop_until(), 100);
}

TEST_F(TieringTest, CopyLagDelaysAnUploadByTimeOrSize) {
  log_ = log_of({0, 100, 150});
  config_ = {.copy_lag_ms = 1000, .copy_lag_bytes = 51};
  EXPECT_EQ(next_upload(), -1);
  config_.copy_lag_bytes = 50;
  EXPECT_EQ(next_upload(), 0);
  config_.copy_lag_bytes = -1;
  now_ms_ = kNowMs + 999;
  EXPECT_EQ(next_upload(), -1);
  now_ms_ = kNowMs + 1000;
  EXPECT_EQ(next_upload(), 0);
  now_ms_ = kNowMs - 1;
  EXPECT_EQ(next_upload(), 0);
}

TEST_F(TieringTest, Redpanda9597ARetriedUploadHasNewObjectNames) {
  log_ = log_of({0, 100, 110});
  base::SeededRandom random(1);
  const UploadAttempt attempt{kOrders, kBroker, kNowMs};
  const SegmentMetadata failed = start_upload(log_, 0, attempt, random);
  const SegmentMetadata retried = start_upload(log_, 0, attempt, random);
  for (const ObjectKind kind : kObjectKinds) EXPECT_NE(object_name(failed, kind), object_name(retried, kind));
  segments_.add(failed);
  add_finished(segments_, retried);
  evidence_.failed_uploads = {failed.id, retried.id};
  EXPECT_EQ(deletions(), (Deletions{{failed.id.least_significant, kFailedUpload}}));
}

TEST_F(TieringTest, FailedUploadsDoNotPileUpWhileTheObjectStoreIsDown) {
  log_ = log_of({0, 100, 110});
  for (std::size_t i = 0; i < kPendingCleanupsMax; ++i) {
    EXPECT_EQ(next_upload(), 0);
    segments_.add(segment_of(i, 0, 100));
    move_to(segments_, segment_of(i, 0, 100), SegmentState::kDeleteStarted);
  }
  EXPECT_EQ(plan_upload(segments_, log_, config_, now_ms_).error().code(), base::Errc::kLimitExceeded);
  EXPECT_EQ(deletions().at(0), kResumed);
  move_to(segments_, segment_of(0, 0, 100), SegmentState::kDeleteFinished);
  EXPECT_EQ(next_upload(), 0);
}

TEST_F(TieringTest, Kafka20732RecordsInBothTiersCountOnce) {
  upload_hundreds(5);
  log_ = log_of({200, 300, 400, 500, 550});
  config_.retention_bytes = 451;
  EXPECT_EQ(next_log_start(), 0);
  config_.retention_bytes = 450;
  EXPECT_EQ(next_log_start(), 100);
  config_.retention_bytes = 0;
  EXPECT_EQ(next_log_start(), 200);
}

TEST_F(TieringTest, Kafka17062FailedUploadsDoNotCountTowardRetentionBytes) {
  upload_hundreds(2);
  for (int i = 10; i < 20; ++i) {
    SegmentMetadata failed = segment_of(i, 100, 200);
    failed.size_bytes = 1000;
    segments_.add(failed);
    if (i % 2 == 0) move_to(segments_, failed, SegmentState::kDeleteStarted);
  }
  log_ = log_of({200, 250});
  config_.retention_bytes = 151;
  EXPECT_EQ(next_log_start(), 0);
}

TEST_F(TieringTest, Kafka16890And16511OverlappingSegmentsStayReadableAndDoNotLeak) {
  SegmentMetadata first = segment_of(1, 5, 51, {{5, 5}, {7, 15}});
  first.max_timestamp_ms = kNowMs - 2000;
  add_finished(segments_, first);
  add_finished(segments_, segment_of(2, 14, 151, {{5, 14}, {7, 15}, {9, 100}}));
  add_finished(segments_, segment_of(3, 14, 40, {{5, 14}, {7, 15}}));
  log_ = log_of({151, 160}, {{5, 5}, {7, 15}, {9, 100}});
  config_.retention_ms = 1000;
  ASSERT_EQ(next_log_start(), 51);
  advance_durably(51);
  EXPECT_EQ(deletions(), (Deletions{{1, kBelowLogStart}, {3, kBelowLogStart}}));
  EXPECT_EQ(remote().find(Offset(51))->segment->id, id_of(2));
  EXPECT_EQ(next_log_start(), 51);
  now_ms_ += 1001;
  ASSERT_EQ(next_log_start(), 151);
  advance_durably(151);
  EXPECT_EQ(deletions().size(), 3U);
}

TEST_F(TieringTest, Kafka15352And16146NothingIsDeletedUntilTheLogStartIsDurable) {
  add_finished(segments_, segment_of(0, 0, 100));
  add_finished(segments_, segment_of(1, 100, 200, {{1, 100}}));
  log_ = log_of({200, 250}, {{0, 0}, {1, 100}});
  config_.retention_bytes = 150;
  ASSERT_EQ(next_log_start(), 100);
  EXPECT_EQ(deletions(), Deletions{});
  raise_log_start(log_.lineage, Offset(100));
  EXPECT_EQ(deletions(), Deletions{});
  evidence_.durable_log_start = Offset(100);
  EXPECT_EQ(deletions(), (Deletions{{0, kBelowLogStart}}));
}

TEST_F(TieringTest, ALeaderThatMissedADeletionAdvancesToTheFirstStoredOffset) {
  add_finished(segments_, segment_of(1, 100, 200));
  log_ = log_of({200, 250});
  EXPECT_EQ(plan_log_start(segments_, log_, config_, now_ms_).value(),
            (LogStartAdvance{Offset(100), LogStartAdvance::Reason::kNotStored}));
}

TEST_F(TieringTest, AnInterruptedDeletionLeavesNoGap) {
  const auto count = static_cast<std::int64_t>(kDeletionsMax) + 1;
  for (std::int64_t i = 0; i < count; ++i)
    add_finished(segments_, segment_of(count - i, 10 * i, 10 * i + 10));
  log_ = log_of({10 * count, 10 * count + 5}, {{0, 10 * count}});
  evidence_.durable_log_start = log_.lineage.log_start;
  for (const auto& plan : {plan_deletions(segments_, log_.lineage, evidence_).value(),
                           plan_partition_removal(segments_, evidence_)}) {
    ASSERT_EQ(plan.size(), kDeletionsMax);
    for (std::int64_t i = 0; i < std::ssize(plan); ++i)
      ASSERT_EQ(segments_.find(plan[i].id)->start, Offset(10 * i));
  }
}

TEST_F(TieringTest, ALostEpochCheckpointStopsRetentionAndDeletion) {
  upload_hundreds(2);
  log_ = log_of({200, 250}, {{4, 200}});
  log_.lineage.log_start = Offset(0);
  EXPECT_EQ(plan_log_start(segments_, log_, config_, now_ms_).error().code(), base::Errc::kCorrupt);
  EXPECT_EQ(plan_deletions(segments_, log_.lineage, evidence_).error().code(), base::Errc::kCorrupt);
}

TEST_F(TieringTest, ExtremeRetentionAndMissingTimestampsDeleteNothing) {
  SegmentMetadata segment = segment_of(0, 0, 100);
  segment.max_timestamp_ms = kafka::kNoTimestamp;
  add_finished(segments_, segment);
  log_ = log_of({100, 110});
  config_ = {.retention_ms = INT64_MAX, .retention_bytes = INT64_MAX};
  EXPECT_EQ(next_log_start(), 0);
  config_.retention_ms = 1000;
  EXPECT_EQ(next_log_start(), 0);
  now_ms_ += 1001;
  EXPECT_EQ(next_log_start(), 100);
}

TEST_F(TieringTest, AnotherHistoryIsDeletedOnlyAfterTheLogStartPassesItsEpochs) {
  add_finished(segments_, segment_of(1, 500, 600, {{1, 500}}));
  add_finished(segments_, segment_of(2, 0, 50, {{9, 0}}));
  log_ = log_of({0, 300}, {{0, 0}, {2, 100}});
  EXPECT_EQ(deletions(), Deletions{});
  advance_durably(100);
  // Epoch 9 is that of a later leader, which this broker has not heard of.
  EXPECT_EQ(deletions(), (Deletions{{1, kUnreferencedEpochs}}));
}

TEST_F(TieringTest, AnotherBrokersUploadIsDeletedOnlyWhenOldAndSuperseded) {
  segments_.add(segment_of(1, 0, 100));
  add_finished(segments_, segment_of(2, 0, 60));
  log_ = log_of({0, 60, 120, 130});
  evidence_.now_ms += kUploadAbandonedAfterMs;
  EXPECT_EQ(deletions(), Deletions{});
  add_finished(segments_, segment_of(3, 60, 120));
  EXPECT_EQ(deletions(), (Deletions{{1, kAbandonedUpload}}));
  evidence_.now_ms -= 1;
  EXPECT_EQ(deletions(), Deletions{});
}

TEST_F(TieringTest, AnEnclosedSegmentIsDeletedOnlyIfTheLargerOneAgreesWithTheLog) {
  add_finished(segments_, segment_of(0, 0, 5));
  add_finished(segments_, segment_of(1, 5, 10));
  const SegmentMetadata larger = segment_of(2, 0, 20, {{0, 0}, {1, 15}});
  segments_.add(larger);
  log_ = log_of({20, 30}, {{0, 0}, {1, 15}});
  EXPECT_EQ(deletions(), Deletions{}) << "the larger one is not finished";
  move_to(segments_, larger, SegmentState::kCopyFinished);
  EXPECT_EQ(deletions(), (Deletions{{1, kEnclosed}}));
  log_ = log_of({10, 30}, {{0, 0}, {2, 12}});
  EXPECT_EQ(deletions(), Deletions{}) << "the larger one belongs to another history";
}

TEST_F(TieringTest, ARunningUploadOutlivesItsTopicUntilItIsAbandoned) {
  upload_hundreds(1);
  segments_.add(segment_of(1, 100, 200));
  EXPECT_EQ(by_number(plan_partition_removal(segments_, evidence_)), (Deletions{{0, kPartitionRemoved}}));
  evidence_.now_ms += kUploadAbandonedAfterMs;
  EXPECT_EQ(plan_partition_removal(segments_, evidence_).size(), 2U);
}

TEST_F(TieringTest, APlanHasABoundedNumberOfDeletions) {
  upload_hundreds(kDeletionsMax + 1);
  EXPECT_EQ(plan_partition_removal(segments_, evidence_).size(), kDeletionsMax);
}

TEST_F(TieringTest, LocalRetentionDropsOnlyFinishedUploads) {
  upload_hundreds(2);
  segments_.add(segment_of(2, 200, 300));
  log_ = log_of({0, 100, 200, 300, 350});
  EXPECT_EQ(drop_until(), 0);
  config_.local_retention_bytes = 250;
  EXPECT_EQ(drop_until(), 100);
  config_ = {.local_retention_ms = 1000};
  EXPECT_EQ(drop_until(), 0);
  now_ms_ += 1001;
  EXPECT_EQ(drop_until(), 200);
  EXPECT_FALSE(plan_local_retention(segments_, log_, config_, now_ms_).should_roll);
  move_to(segments_, segment_of(2, 200, 300), SegmentState::kCopyFinished);
  EXPECT_EQ(drop_until(), 300);
  EXPECT_TRUE(plan_local_retention(segments_, log_, config_, now_ms_).should_roll);
  log_.high_watermark = Offset(150);
  EXPECT_EQ(drop_until(), 100);
}

TEST_F(TieringTest, Kafka20609FutureTimestampsDoNotPinLocalSegments) {
  upload_hundreds(1);
  log_ = log_of({0, 100, 110});
  config_.local_retention_ms = 1000;
  log_.segments[0].newest_ms = INT64_MAX;
  log_.segments[0].modified_ms = kNowMs - 1000;
  EXPECT_EQ(drop_until(), 0);
  now_ms_ += 1;
  EXPECT_EQ(drop_until(), 100);
}

}  // namespace
}  // namespace penstock::remote::plans_test
