// The conformance test compares the records with Kafka's. These tests cover bad input and the replay.
#include "broker/remote/metadata_cache.h"

#include <gtest/gtest.h>

#include "broker/remote/metadata_records.h"
#include "tests/unit/broker/remote/fixture.h"

namespace penstock::remote::metadata_cache_test {
namespace {

using namespace fixture;
using enum SegmentState;

class MetadataCacheTest : public ::testing::Test {
 protected:
  void replay(const MetadataRecord& record) { ASSERT_TRUE(cache_.replay(++offset_, *encode_record(record))); }
  void replay(const SegmentMetadata& segment, SegmentState state) {
    replay(update_of(segment, state, kBroker, kNowMs));
  }

  MetadataCache cache_;
  Offset offset_{-1};
};

TEST(MetadataRecords, MalformedRecordsAreRejected) {
  const base::Bytes valid = *encode_record(segment_of(1, 0, 10));
  for (std::size_t size = 0; size < valid.size(); ++size)
    EXPECT_FALSE(decode_record(base::ByteSpan(valid).first(size))) << size;
  base::Bytes longer = valid;
  longer.push_back(0);
  EXPECT_FALSE(decode_record(longer));
  for (std::size_t header = 0; header < 3; ++header) {
    base::Bytes other = valid;
    other[header] = 3;
    EXPECT_EQ(decode_record(other).error().code(), base::Errc::kUnsupported);
  }
}

TEST(MetadataRecords, ImpossibleSegmentsAreRejected) {
  std::vector<SegmentMetadata> segments(7, segment_of(1, 5, 10));
  segments[0].end = Offset(5);
  segments[1].start = Offset(-1);
  segments[2].size_bytes = -1;
  segments[3].epochs.clear();
  segments[4].epochs.push_back({LeaderEpoch(1), Offset(4)});
  segments[5].state = static_cast<SegmentState>(4);
  segments[6].partition.topic = "../backups/orders";
  for (const SegmentMetadata& segment : segments)
    EXPECT_EQ(decode_record(*encode_record(segment)).error().code(), base::Errc::kCorrupt);
}

TEST(PartitionSegments, OnlyKafkasTransitionsApply) {
  const SegmentMetadata segment = segment_of(1, 0, 10);
  const std::set<std::pair<SegmentState, SegmentState>> allowed = {
      {kCopyStarted, kCopyFinished},   {kCopyStarted, kDeleteStarted},   {kCopyFinished, kCopyFinished},
      {kCopyFinished, kDeleteStarted}, {kDeleteStarted, kDeleteStarted}, {kDeleteStarted, kDeleteFinished}};
  for (const SegmentState from : {kCopyStarted, kCopyFinished, kDeleteStarted}) {
    for (const SegmentState to : {kCopyStarted, kCopyFinished, kDeleteStarted, kDeleteFinished}) {
      PartitionSegments segments;
      segments.add(segment);
      move_to(segments, segment, from);
      EXPECT_EQ(segments.add(segment), from == kCopyStarted);
      const bool is_allowed = allowed.contains({from, to});
      EXPECT_EQ(move_to(segments, segment, to), is_allowed);
      EXPECT_EQ(segments.finished().size(), (is_allowed ? to : from) == kCopyFinished ? 1U : 0U);
    }
  }
}

TEST_F(MetadataCacheTest, NothingIsKnownUntilItIsLoaded) {
  replay(segment_of(1, 0, 10));
  EXPECT_EQ(cache_.segments_to_read(kOrders).error().code(), base::Errc::kUnavailable);
  EXPECT_EQ(cache_.segments_to_change(kOrders).error().code(), base::Errc::kUnavailable);
  cache_.set_loaded();
  EXPECT_EQ((*cache_.segments_to_change(kOrders))->all().size(), 1U);
  TopicIdPartition recreated = kOrders;
  recreated.topic_id = {8, 12};
  EXPECT_TRUE((*cache_.segments_to_read(recreated))->all().empty());
}

TEST_F(MetadataCacheTest, AnUnreadableRecordStopsChangesButNotReads) {
  cache_.set_loaded();
  EXPECT_FALSE(cache_.replay(++offset_, base::as_bytes("junk")));
  replay(segment_of(1, 0, 10));
  EXPECT_EQ((*cache_.segments_to_read(kOrders))->all().size(), 1U);
  EXPECT_TRUE(cache_.segments_to_change(kOrders).error().what().contains("offset 0"));
}

TEST_F(MetadataCacheTest, NothingRemainsOfDeletedSegmentsAndTopics) {
  for (int i = 0; i < 100; ++i) {
    SegmentMetadata segment = segment_of(i, 10L * i, 10L * i + 10, {{i, 10L * i}});
    segment.partition.topic_id = id_of(i);
    replay(segment);
    EXPECT_EQ(cache_.partitions(), std::vector{segment.partition});
    for (const SegmentState state : {kCopyFinished, kDeleteStarted, kDeleteFinished, kCopyFinished})
      replay(segment, state);
  }
  EXPECT_TRUE(cache_.partitions().empty());
  EXPECT_TRUE(cache_.replay(Offset(0), *encode_record(segment_of(1, 0, 10))));
  EXPECT_TRUE(cache_.partitions().empty()) << "an offset is replayed once";
  replay(segment_of(1, 0, 10));
  replay(PartitionDeletion{.partition = kOrders});
  EXPECT_EQ(cache_.partitions().size(), 1U);
  EXPECT_TRUE(cache_.is_marked_for_deletion(kOrders));
  replay(PartitionDeletion{.partition = kOrders, .state = PartitionDeletionState::kFinished});
  replay(PartitionDeletion{.partition = kOrders});
  EXPECT_FALSE(cache_.is_marked_for_deletion(kOrders));
  EXPECT_TRUE(cache_.partitions().empty());
}

}  // namespace
}  // namespace penstock::remote::metadata_cache_test
