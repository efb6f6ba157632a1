#include "broker/mirror/partition_copy.h"

#include <functional>
#include <map>

#include <gtest/gtest.h>

#include "base/aio/bulk_share.h"
#include "broker/replication/restored_append.h"
#include "kafka/record_batch_builder.h"

namespace penstock::mirror {
namespace {

using Need = PartitionCopy::Need;
constexpr std::int64_t kDeleteRetentionMs = 1000;

base::Bytes batch_of(std::int64_t first, std::int64_t count, std::string_view value = "v",
                     std::int64_t producer = -1) {
  kafka::RecordBatchOptions options;
  options.base_offset = kafka::Offset(first);
  options.producer_id = kafka::ProducerId(producer);
  kafka::RecordBatchBuilder builder(options);
  for (std::int64_t i = 0; i < count; ++i) builder.append(1, std::nullopt, base::as_bytes(value));
  return builder.build().value();
}

base::Bytes joined(base::Bytes first, const base::Bytes& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

// Returns the first batch that the step appends.
kafka::RecordBatchView appended(const PartitionCopy::Step& step) {
  return kafka::RecordBatchView::parse(base::ByteSpan(step.appends.at(0)).subspan(kafka::kBatchHeaderBytes))
      .value();
}

// The copy has the offsets 0 to 9, of which the last batch starts at 8.
class PartitionCopyTest : public ::testing::Test {
 protected:
  PartitionCopyTest() {
    copy_.set_rules({.delete_retention_ms = kDeleteRetentionMs});
    read_local_log();
  }
  void read_local_log() { copy_.on_local_log(LocalLog::of(0, 10, batch_of(8, 2)).value()); }
  PartitionCopy::Step fetch(const base::Bytes& records, std::int64_t high_watermark,
                            std::int64_t log_start = 0) {
    return copy_.on_fetched({{}, high_watermark, log_start, records, now_ms_, now_ms_, true, broker_});
  }
  PartitionCopy::Step fetch_after_gap(const base::Bytes& records, std::int64_t high_watermark) {
    EXPECT_EQ(fetch(records, high_watermark).discarded_bytes, std::ssize(records));
    return fetch(records, high_watermark);
  }
  void reject(std::int64_t source_start) {
    copy_.on_fetched({.error = kafka::ErrorCode::kOffsetOutOfRange});
    ASSERT_EQ(copy_.need(), Need::kSourceStart);
    copy_.on_source_start(source_start);
  }
  std::string stop_reason() const { return copy_.need() == Need::kStop ? copy_.stop_reason().reason : ""; }

  PartitionCopy copy_;
  std::int64_t now_ms_ = 1;
  kafka::NodeId broker_{1};
};

TEST_F(PartitionCopyTest, StopsAtAControlBatchThatEndsBeforeItStarts) {
  kafka::RecordBatchBuilder builder({.base_offset = kafka::Offset(10), .is_control = true});
  builder.append(1, base::as_bytes("another vendor's key"), base::as_bytes("v"));
  base::Bytes batch = builder.build().value();
  base::store_be(batch.data() + kafka::kBatchLastOffsetDeltaAt, std::int32_t{-5});
  kafka::rewrite_crc(batch);
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(fetch(joined(batch_of(8, 2), batch), 20).appends.empty());
  EXPECT_EQ(stop_reason(), "SourceCorrupt");
}

TEST_F(PartitionCopyTest, ComparesTheLastRecordsAndShiftsProducerIds) {
  EXPECT_EQ(copy_.fetch_offset(), 8);
  base::Bytes records = joined(joined(batch_of(8, 2), batch_of(10, 3, "v", 7)), batch_of(13, 1));
  records.pop_back();
  const PartitionCopy::Step step = fetch(records, 14);
  EXPECT_FALSE(step.is_unverified);
  EXPECT_EQ(appended(step).base_offset().value(), 10);
  EXPECT_EQ(appended(step).producer_id().value(), 7 + replication::kProducerIdShift);
  EXPECT_TRUE(appended(step).is_crc_valid());
  EXPECT_EQ(copy_.fetch_offset(), 13);
}

TEST_F(PartitionCopyTest, AppendsOneSliceOrOneLargerBatchAtATime) {
  const std::string third(aio::BulkShare::kSliceBytes / 3, 'v');
  base::Bytes records = batch_of(8, 2);
  for (std::int64_t offset = 10; offset < 14; ++offset) records = joined(records, batch_of(offset, 1, third));
  PartitionCopy::Step step = fetch(joined(records, batch_of(14, 4, third)), 18);

  std::vector<std::int64_t> ends;
  kafka::Offset log_end(10);
  for (base::Bytes& run : step.appends) {
    kafka::BatchCursor cursor(
        replication::prepare_restored_append(run, log_end, kafka::LeaderEpoch(0)).value());
    for (auto next = cursor.next(); next && *next; next = cursor.next()) {
      EXPECT_EQ((*next)->base_offset().value(), log_end.value());
      log_end = (*next)->next_offset();
    }
    ends.push_back(log_end.value());
  }
  EXPECT_EQ(ends, (std::vector<std::int64_t>{12, 14, 18}));
}

TEST_F(PartitionCopyTest, StopsAtOtherRecords) {
  EXPECT_TRUE(fetch(joined(batch_of(8, 2, "rewritten"), batch_of(10, 1)), 11).appends.empty());
  EXPECT_EQ(stop_reason(), "Diverged");
}

TEST_F(PartitionCopyTest, StopsAtABatchThatSpansItsEnd) {
  EXPECT_TRUE(fetch(batch_of(8, 5), 13).appends.empty());
  EXPECT_EQ(stop_reason(), "Diverged");
}

TEST_F(PartitionCopyTest, WaitsForANewLeadersHighWatermark) {
  for (int i = 0; i < 10; ++i) fetch({}, 5);
  EXPECT_EQ(stop_reason(), "");
  EXPECT_EQ(fetch(joined(batch_of(8, 2), batch_of(10, 1)), 11).appends.size(), 1);
}

TEST_F(PartitionCopyTest, StopsWhenTheSourceStaysShorter) {
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(stop_reason(), "");
    read_local_log();
    fetch({}, 8);
    EXPECT_EQ(copy_.fetch_offset(), 10);
    reject(0);
  }
  EXPECT_EQ(stop_reason(), "Diverged");
}

TEST_F(PartitionCopyTest, FollowsTheLogStartExactly) {
  EXPECT_EQ(fetch(batch_of(8, 2), 10, 3).log_start, 3);
  EXPECT_EQ(fetch({}, 10, 3).log_start, std::nullopt);
}

TEST_F(PartitionCopyTest, KeepsItsRecordsWhenRetentionOvertakesIt) {
  reject(11);
  EXPECT_EQ(stop_reason(), "SourceDataLost");
}

TEST_F(PartitionCopyTest, ContinuesWhenRetentionReachesItsEnd) {
  reject(10);
  EXPECT_EQ(fetch(batch_of(10, 1), 11, 10).log_start, 10);
}

TEST_F(PartitionCopyTest, SkipsLostRecordsOnRequest) {
  copy_.set_rules({.accepts_data_loss = true});
  reject(50);
  const PartitionCopy::Step step = fetch({}, 50, 50);
  EXPECT_EQ(appended(step).next_offset().value(), 50);
  EXPECT_EQ(step.log_start, 50);
}

TEST_F(PartitionCopyTest, SkipsRecordsThatNoApplicationNeeds) {
  copy_.set_rules({.skips_deleted_records = true});
  reject(50);
  EXPECT_EQ(fetch(batch_of(50, 1), 51, 50).log_start, 50);
  EXPECT_EQ(copy_.fetch_offset(), 51);
}

TEST_F(PartitionCopyTest, AbortsATransactionWhoseMarkerItSkips) {
  copy_.set_rules({.accepts_data_loss = true});
  copy_.on_local_log({.start = 0, .end = 10, .open = {{.producer_id = 7, .first_offset = 8}}});
  reject(50);
  const PartitionCopy::Step step = fetch({}, 50, 50);
  EXPECT_TRUE(appended(step).is_control());
  EXPECT_EQ(appended(step).producer_id().value(), 7 + replication::kProducerIdShift);
  EXPECT_EQ(copy_.fetch_offset(), 50);
}

TEST_F(PartitionCopyTest, AbortsATransactionThatCompactionHasRemovedWithItsMarker) {
  for (const bool is_removed : {true, false}) {
    copy_ = {};
    copy_.set_rules({.accepts_data_loss = true});
    copy_.on_local_log({.start = 0, .end = 10, .open = {{.producer_id = 7, .first_offset = 8}}});
    fetch_after_gap(batch_of(20, 1), 21);
    ASSERT_EQ(copy_.fetch_offset(), 8);
    fetch(joined(batch_of(8, 2, "v", is_removed ? -1 : 7), batch_of(20, 1)), 21);
    PartitionCopy::Step step = fetch(batch_of(20, 1), 21);
    if (step.appends.empty()) step = fetch(batch_of(20, 1), 21);
    EXPECT_EQ(appended(step).is_control(), is_removed);
  }
}

TEST_F(PartitionCopyTest, FollowsOnlyTheLogStartWithoutDiskSpace) {
  const base::Bytes records = joined(batch_of(8, 2), batch_of(10, 1));
  const PartitionCopy::Step step = copy_.on_fetched({{}, 11, 5, records, 1, 1, false});
  EXPECT_TRUE(step.appends.empty());
  EXPECT_EQ(step.log_start, 5);
}

TEST_F(PartitionCopyTest, AcceptsAGapOnlyWhileNoTombstoneCanHaveExpired) {
  fetch(batch_of(8, 2), 10);
  now_ms_ += kDeleteRetentionMs / 2 - 1;
  EXPECT_EQ(fetch_after_gap(batch_of(20, 1), 100).appends.size(), 1);
  ++now_ms_;
  EXPECT_EQ(fetch(batch_of(21, 1), 100).appends.size(), 1);
  EXPECT_TRUE(fetch_after_gap(batch_of(30, 1), 100).appends.empty());
  EXPECT_EQ(stop_reason(), "SourceDataLost");
}

// The source has the even offsets below 40, and every response takes longer than delete.retention.ms.
class SlowFirstCopyTest : public PartitionCopyTest {
 protected:
  // Compaction removes a value and its tombstone just before the request with the given number.
  void run(int compacts_at, std::int64_t value, std::int64_t tombstone) {
    copy_ = {};
    copy_.set_rules({.delete_retention_ms = kDeleteRetentionMs});
    copied_.clear();
    for (std::int64_t offset = 0; offset < 40; offset += 2)
      source_[offset] = batch_of(offset, 1, std::string(20'000, 'v'));
    for (int request = 0; copy_.local_end() < 39 && copy_.need() != Need::kStop; ++request) {
      ASSERT_LT(request, 500);
      if (request == compacts_at) ASSERT_EQ(source_.erase(value) + source_.erase(tombstone), 2);
      if (copy_.need() == Need::kLocalLog)
        copy_.on_local_log(
            LocalLog::of(0, copy_.local_end(), copied_.empty() ? base::Bytes() : copied_.rbegin()->second)
                .value());
      base::Bytes records;
      auto next = source_.lower_bound(copy_.fetch_offset());
      for (int count = 0; count <= request % 5 && next != source_.end(); ++count)
        records = joined(std::move(records), next++->second);
      const std::int64_t end_before = copy_.local_end();
      now_ms_ += kDeleteRetentionMs;
      if (fetch(records, 39).surveyed_bytes > 0) on_surveyed_();
      copied_.insert(source_.lower_bound(end_before), source_.lower_bound(copy_.local_end()));
    }
  }

  std::map<std::int64_t, base::Bytes> source_, copied_;
  std::function<void()> on_surveyed_ = [] {};
};

TEST_F(SlowFirstCopyTest, CompletesIfTheSourceIsIdle) {
  run(-1, 0, 0);
  EXPECT_EQ(stop_reason(), "");
  EXPECT_EQ(copied_.size(), 20);
}

TEST_F(SlowFirstCopyTest, ResumesASurveyAfterEachPause) {
  on_surveyed_ = [this] { copy_.restart(); };
  run(-1, 0, 0);
  EXPECT_EQ(copied_.size(), 20);
}

TEST_F(SlowFirstCopyTest, RepeatsASurveyOnAnotherReplica) {
  int surveys = 0;
  on_surveyed_ = [&] {
    if (copy_.need() != Need::kLocalLog) return;
    ++surveys;
    broker_ = kafka::NodeId(2);
  };
  run(-1, 0, 0);
  EXPECT_EQ(surveys, 2);
  EXPECT_EQ(copied_.size(), 20);
}

TEST_F(SlowFirstCopyTest, StopsExactlyIfItHasAValueWhoseTombstoneIsGone) {
  int stops = 0;
  for (const std::int64_t value : {0, 10, 28}) {
    for (int request = 0; request < 40; ++request) {
      run(request, value, 30);
      const bool lacks_tombstone = copied_.contains(value) && !copied_.contains(30);
      ASSERT_EQ(stop_reason(), lacks_tombstone ? "SourceDataLost" : "") << value << " at " << request;
      if (lacks_tombstone) ASSERT_LE(copy_.local_end(), 30);
      stops += lacks_tombstone ? 1 : 0;
    }
  }
  EXPECT_GT(stops, 10);
}

TEST_F(PartitionCopyTest, PassesAnOffsetOnlyForALaterBatch) {
  fetch(batch_of(8, 2), 15);
  base::Bytes partial = batch_of(14, 1);
  partial.pop_back();
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(fetch({}, 15).appends.empty());
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(fetch(partial, 15).appends.empty());
  EXPECT_EQ(copy_.fetch_offset(), 10);
  fetch_after_gap(batch_of(14, 1), 15);
  EXPECT_EQ(copy_.fetch_offset(), 15);
}

TEST_F(PartitionCopyTest, CopiesTheEmptyBatchThatEndsACompactedLog) {
  fetch(batch_of(8, 2), 15);
  kafka::RecordBatchOptions options;
  options.base_offset = kafka::Offset(13);
  fetch_after_gap(kafka::empty_batch(options, kafka::Offset(14), 1), 15);
  EXPECT_EQ(copy_.fetch_offset(), 15);
}

TEST_F(PartitionCopyTest, DoesNotBelieveAGapThatOnlyOneResponseShows) {
  fetch(batch_of(8, 2), 30);
  EXPECT_TRUE(fetch(batch_of(15, 1), 30).appends.empty());
  EXPECT_TRUE(fetch(batch_of(20, 1), 30).appends.empty());
  EXPECT_EQ(appended(fetch(batch_of(10, 1), 30)).base_offset().value(), 10);
  EXPECT_TRUE(fetch(batch_of(20, 1), 30).appends.empty());
}

TEST_F(PartitionCopyTest, APartialBatchConfirmsTheGapBeforeIt) {
  base::Bytes records = joined(batch_of(8, 2), batch_of(20, 1));
  records.pop_back();
  fetch(records, 30);
  EXPECT_EQ(fetch(batch_of(20, 1), 30).appends.size(), 1);
}

TEST_F(PartitionCopyTest, StillComparesAfterEmptyResponses) {
  for (int i = 0; i < 100; ++i) ASSERT_FALSE(fetch({}, 15).is_unverified);
  fetch(batch_of(8, 2, "rewritten"), 15);
  EXPECT_EQ(stop_reason(), "Diverged");
}

TEST_F(PartitionCopyTest, AcceptedDataLossEndsAtTheSourcesLogStart) {
  copy_.set_rules({.accepts_data_loss = true});
  reject(50);
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(fetch({}, 60, 50).appends.empty());
  EXPECT_EQ(copy_.fetch_offset(), 50);
}

TEST_F(PartitionCopyTest, AnUnknownHighWatermarkDoesNotShowThatTheCopyIsComplete) {
  fetch(batch_of(8, 2), 10);
  now_ms_ += kDeleteRetentionMs;
  fetch({}, -1);
  read_local_log();
  fetch(joined(batch_of(8, 2), batch_of(20, 1)), 21);
  EXPECT_EQ(stop_reason(), "SourceDataLost");
}

TEST_F(PartitionCopyTest, CopiesUpToAnOldMessageFormat) {
  base::Bytes old = batch_of(11, 1);
  old[kafka::kBatchMagicAt] = 1;
  old.resize(40);
  EXPECT_EQ(fetch(joined(joined(batch_of(8, 2), batch_of(10, 1)), old), 12).appends.size(), 1);
  fetch(old, 12);
  EXPECT_EQ(stop_reason(), "UnsupportedFormat");
}

TEST_F(PartitionCopyTest, DoesNotRepairTheChecksumOfACorruptBatch) {
  fetch(batch_of(8, 2), 11);
  base::Bytes corrupt = batch_of(10, 1, "v", 7);
  ++corrupt.back();
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(fetch(corrupt, 11).appends.empty());
  EXPECT_EQ(stop_reason(), "SourceCorrupt");
}

TEST_F(PartitionCopyTest, ReplacesAForeignControlBatch) {
  kafka::RecordBatchOptions options;
  options.base_offset = kafka::Offset(10);
  options.producer_id = kafka::ProducerId(7);
  options.is_control = true;
  kafka::RecordBatchBuilder fence(options);
  fence.append_control(1, kafka::ControlType::kLeaderChange, {});
  const PartitionCopy::Step step = fetch(joined(batch_of(8, 2), fence.build().value()), 11);
  EXPECT_FALSE(appended(step).is_control());
  EXPECT_EQ(copy_.fetch_offset(), 11);
}

}  // namespace
}  // namespace penstock::mirror
