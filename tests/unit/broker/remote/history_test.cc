// Random histories of one partition with failed uploads and deletions, leader changes and unclean elections.
#include <map>

#include <gtest/gtest.h>

#include "broker/remote/deletion_plan.h"
#include "broker/remote/retention_plan.h"
#include "broker/remote/upload_plan.h"
#include "tests/unit/broker/remote/fixture.h"

namespace penstock::remote::history_test {
namespace {

using namespace fixture;

constexpr std::int64_t kRetentionBytes = 200;

class TieringHistoryTest : public ::testing::TestWithParam<int> {
 protected:
  std::int64_t below(std::int64_t bound) { return static_cast<std::int64_t>(random_.below(bound)); }
  Lineage& lineage() { return log_.lineage; }

  // Each replica rolls at its own offsets.
  void add_local_segments(Offset end) {
    while (lineage().log_end < end) {
      if (log_.segments.back().size_bytes > 0 && below(12) == 0)
        log_.segments.push_back({lineage().log_end, lineage().log_end, 0, kNowMs});
      log_.segments.back().end = ++lineage().log_end;
      ++log_.segments.back().size_bytes;
    }
    log_.high_watermark = log_.last_stable = end;
    log_.committed_bytes = end - log_.segments.front().start;
  }

  void produce() {
    lineage().epochs.assign(epoch_, lineage().log_end);
    records_.resize(records_.size() + 1 + below(10), epoch_);
    add_local_segments(Offset(std::ssize(records_)));
  }

  // The new leader has other local segments. After an unclean election it lacks some of the last records.
  void elect() {
    const Offset tiered_end = RemoteLog(segments_, lineage()).tiered_end();
    const Offset start = lineage().log_start + below(tiered_end - lineage().log_start + 1);
    const Offset end = below(3) == 0 ? start + below(lineage().log_end - start + 1) : lineage().log_end;
    records_.resize(end.value());
    lineage().epochs.truncate_from_end(end);
    lineage().epochs.assign(++epoch_, end);
    lineage().local_start = lineage().log_end = start;
    log_.segments = {{start, start, 0, kNowMs}};
    add_local_segments(end);
    evidence_.failed_uploads.clear();
  }

  void upload() {
    const auto index = plan_upload(segments_, log_, config_, evidence_.now_ms);
    if (!index || !*index) return;
    const SegmentMetadata segment =
        start_upload(log_, **index, {kOrders, kBroker, evidence_.now_ms}, random_);
    ASSERT_TRUE(segments_.add(segment));
    for (Offset at = segment.start; at < segment.end; ++at) bucket_[segment.id][at] = records_[at.value()];
    const std::int64_t fate = below(8);
    if (fate == 0) evidence_.failed_uploads.insert(segment.id);
    if (fate > 1) move_to(segments_, segment, SegmentState::kCopyFinished);
  }

  void apply_retention() {
    const Offset until = plan_local_retention(segments_, log_, config_, evidence_.now_ms).drop_until;
    while (log_.segments.size() > 1 && log_.segments.front().end <= until)
      log_.segments.erase(log_.segments.begin());
    lineage().local_start = until;
    add_local_segments(lineage().log_end);
    const auto advance = plan_log_start(segments_, log_, config_, evidence_.now_ms).value();
    if (!advance) return;
    EXPECT_EQ(advance->reason, LogStartAdvance::Reason::kRetentionSize);
    EXPECT_GE(lineage().log_end - advance->log_start, kRetentionBytes);
    raise_log_start(lineage(), advance->log_start);
  }

  void delete_segments(const std::vector<SegmentDeletion>& deletions, bool may_fail) {
    for (const SegmentDeletion& deletion : deletions) {
      const SegmentMetadata segment = *segments_.find(deletion.id);
      ASSERT_TRUE(move_to(segments_, segment, SegmentState::kDeleteStarted));
      if (may_fail && below(4) == 0) continue;
      bucket_.erase(segment.id);
      ASSERT_TRUE(move_to(segments_, segment, SegmentState::kDeleteFinished));
    }
  }

  void expect_readable() {
    const RemoteLog remote(segments_, lineage());
    for (Offset at = lineage().log_start; at < lineage().local_start;) {
      const auto range = remote.find(at);
      ASSERT_TRUE(range) << range.error().what();
      for (; at < range->end; ++at) ASSERT_EQ(bucket_.at(range->segment->id).at(at), records_[at.value()]);
    }
  }

  base::SeededRandom random_{static_cast<std::uint64_t>(GetParam())};
  const TieringConfig config_{.retention_bytes = kRetentionBytes, .local_retention_bytes = 20};
  LeaderEpoch epoch_{0};
  // A record is identified by its offset and its leader epoch.
  std::vector<LeaderEpoch> records_;
  std::map<base::Uuid, std::map<Offset, LeaderEpoch>> bucket_;
  PartitionSegments segments_;
  LocalLog log_ = log_of({0, 0});
  DeletionEvidence evidence_{.now_ms = kNowMs};
};

TEST_P(TieringHistoryTest, NothingIsLostAndNothingAccumulates) {
  for (int step = 0; step < 1500 && !HasFailure(); ++step) {
    evidence_.now_ms += kUploadAbandonedAfterMs / 10;
    produce();
    if (below(30) == 0) elect();
    for (std::int64_t uploads = below(4); uploads > 0; --uploads) upload();
    if (below(2) == 0) apply_retention();
    if (below(2) == 0) evidence_.durable_log_start = lineage().log_start;
    delete_segments(plan_deletions(segments_, lineage(), evidence_).value(), true);
    expect_readable();
    EXPECT_LT(segments_.all().size(), 150U);
  }
  EXPECT_GT(lineage().log_start, Offset(20 * kRetentionBytes));
  evidence_.now_ms += kUploadAbandonedAfterMs;
  delete_segments(plan_partition_removal(segments_, evidence_), false);
  EXPECT_TRUE(bucket_.empty());
  EXPECT_TRUE(segments_.all().empty());
  EXPECT_EQ(segments_.pending_cleanups(), 0U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, TieringHistoryTest, ::testing::Range(0, 8));

}  // namespace
}  // namespace penstock::remote::history_test
