// A broker that reads a trimmed metadata partition must know what one knows that has read all of it.
#include <vector>

#include <gtest/gtest.h>

#include "base/random.h"
#include "broker/remote/metadata_records.h"
#include "broker/remote/restatement_plan.h"
#include "tests/unit/broker/remote/fixture.h"

namespace penstock::remote::restatement_test {
namespace {

using namespace fixture;
using enum SegmentState;

class RestatementTest : public ::testing::TestWithParam<int> {
 protected:
  RestatementTest() { full_.set_loaded(); }

  void append(const MetadataRecord& record) {
    log_.push_back(encode_record(record).value());
    ASSERT_TRUE(full_.replay(Offset(std::ssize(log_) - 1), log_.back()));
  }

  // Starts an upload, or moves one to its next state.
  void change_something() {
    if (started_.empty() || random_.below(3) == 0) {
      const auto start = static_cast<std::int64_t>(random_.below(100'000));
      SegmentMetadata& segment = started_.emplace_back(segment_of(started_.size(), start, start + 100));
      segment.partition.partition = kafka::PartitionId(static_cast<std::int32_t>(random_.below(3)));
      return append(segment);
    }
    const SegmentMetadata& segment = started_[random_.below(started_.size())];
    if (random_.below(500) == 0) return append(PartitionDeletion{.partition = segment.partition});
    const SegmentMetadata* known = full_.segments_to_read(segment.partition).value()->find(segment.id);
    if (known == nullptr) return;
    SegmentState next = known->state == kDeleteStarted ? kDeleteFinished : kDeleteStarted;
    if (known->state == kCopyStarted && random_.below(5) != 0) next = kCopyFinished;
    append(update_of(segment, next, kBroker, kNowMs + std::ssize(log_)));
  }

  void expect_same_from(std::size_t start) const {
    MetadataCache trimmed;
    trimmed.set_loaded();
    for (std::size_t i = start; i < log_.size(); ++i)
      ASSERT_TRUE(trimmed.replay(Offset(static_cast<std::int64_t>(i)), log_[i]));
    ASSERT_EQ(trimmed.partitions(), full_.partitions());
    for (const TopicIdPartition& partition : full_.partitions()) {
      EXPECT_TRUE(trimmed.segments_to_read(partition).value()->all() ==
                  full_.segments_to_read(partition).value()->all());
      EXPECT_EQ(trimmed.is_marked_for_deletion(partition), full_.is_marked_for_deletion(partition));
    }
  }

  base::Result<Restatement> plan(const RestatementPosition& after) const {
    return plan_restatement(full_, after, kBroker, kNowMs);
  }

  base::SeededRandom random_{static_cast<std::uint64_t>(GetParam())};
  std::vector<SegmentMetadata> started_;
  std::vector<base::Bytes> log_;
  MetadataCache full_;
};

TEST_P(RestatementTest, APassBetweenOtherChangesMakesTheEarlierRecordsUnnecessary) {
  for (int pass = 0; pass < 3; ++pass) {
    for (int i = 0; i < 1000; ++i) change_something();
    const std::size_t start = log_.size();
    for (Restatement batch = plan({}).value(); !batch.records.empty(); batch = plan(batch.next).value()) {
      const std::int64_t before = full_.segment_count();
      for (const MetadataRecord& record : batch.records) append(record);
      EXPECT_EQ(full_.segment_count(), before);
      for (int i = 0; i < 50; ++i) change_something();
    }
    expect_same_from(start);
    expect_same_from(0);
  }
}

TEST_P(RestatementTest, OverlappingSegmentsShareABatchOfBoundedSize) {
  const std::int64_t overlap = GetParam();
  for (std::int64_t i = 0; i < 1000; ++i) append(segment_of(i, 10 * i, 10 * i + 10 + overlap));
  EXPECT_EQ(plan({}).value().records.size(), overlap == 0 ? kRestatedSegments : kRestatedSegmentsMax);
}

// Kafka would look up a segment that is finished again for the offsets behind its end too.
TEST(Restatement, AnEnclosedSegmentIsNotFinishedAgain) {
  MetadataCache cache;
  cache.set_loaded();
  std::int64_t offset = 0;
  for (const SegmentMetadata& segment :
       {segment_of(1, 20, 50), segment_of(2, 60, 70, {{1, 60}}), segment_of(3, 70, 90),
        segment_of(4, 0, 100, {{0, 0}, {2, 80}}), segment_of(5, 100, 200, {{2, 100}})}) {
    ASSERT_TRUE(cache.replay(Offset(offset++), encode_record(segment).value()));
    const SegmentUpdate update = update_of(segment, kCopyFinished, kBroker, kNowMs);
    ASSERT_TRUE(cache.replay(Offset(offset++), encode_record(update).value()));
  }
  const Restatement plan = plan_restatement(cache, {}, kBroker, kNowMs).value();
  SegmentIds finished;
  for (const MetadataRecord& record : plan.records) {
    if (const auto* update = std::get_if<SegmentUpdate>(&record)) finished.insert(update->id);
  }
  // Segments 2 and 3 hold records of another history, which segment 4 lacks.
  EXPECT_EQ(finished, (SegmentIds{id_of(2), id_of(3), id_of(4), id_of(5)}));
  EXPECT_EQ(plan.records.size(), 5 + finished.size());
}

INSTANTIATE_TEST_SUITE_P(Seeds, RestatementTest, ::testing::Range(0, 3));

TEST(Restatement, MetadataThatIsNotCompletelyKnownIsNotRestated) {
  MetadataCache cache;
  EXPECT_FALSE(plan_restatement(cache, {}, kBroker, kNowMs));
  cache.set_loaded();
  EXPECT_TRUE(plan_restatement(cache, {}, kBroker, kNowMs));
  EXPECT_FALSE(cache.replay(Offset(0), base::as_bytes("junk")));
  EXPECT_FALSE(plan_restatement(cache, {}, kBroker, kNowMs));
}

TEST(Restatement, APartitionThatWasJustTrimmedIsNotRestatedAgain) {
  for (const std::int64_t segments : {0, 1, 1000, 1'000'000}) {
    EXPECT_FALSE(should_restate(3 * segments, segments));
    EXPECT_TRUE(should_restate(4 * segments + 100, segments));
  }
}

}  // namespace
}  // namespace penstock::remote::restatement_test
