#include <gtest/gtest.h>

#include "broker/backup/commit_history.h"
#include "broker/backup/cut_order.h"
#include "broker/backup/markers.h"
#include "broker/backup/partition_scan.h"
#include "broker/backup/restored_batches.h"
#include "kafka/record_batch_builder.h"

namespace penstock::backup::time_cut_test {

constexpr std::int64_t kUntilMs = 10'000'000;

CommitMarker marker_at(std::int64_t after_ms, std::int64_t epoch = 0, bool has_own_epoch = false) {
  return {.producer_id = 7,
          .producer_epoch = epoch,
          .time_ms = kUntilMs + after_ms,
          .has_own_epoch = has_own_epoch};
}

// This builds one partition, with times that are relative to the cut.
class Log {
 public:
  Log& record(std::int64_t after_ms, std::int64_t producer = -1) {
    kafka::RecordBatchBuilder builder(next_options(producer));
    builder.append(kUntilMs + after_ms, std::nullopt, base::as_bytes("value"));
    bytes_.write_bytes(builder.build().value());
    return *this;
  }
  Log& commit(std::int64_t after_ms, std::int64_t producer) {
    bytes_.write_bytes(kafka::end_transaction_marker(next_options(producer), kUntilMs + after_ms, true, 0));
    return *this;
  }
  Log& gap(std::int64_t offsets) {
    end_ += offsets;
    return *this;
  }
  ScanResult scan() {
    PartitionScan partition({.records_until_ms = kUntilMs, .commits_until_ms = kUntilMs});
    EXPECT_TRUE(partition.add_chunk(bytes_.span()));
    return partition.finish(end_);
  }
  base::Bytes take() { return bytes_.take(); }

 private:
  kafka::RecordBatchOptions next_options(std::int64_t producer) {
    kafka::RecordBatchOptions options;
    options.base_offset = kafka::Offset(end_++);
    options.producer_id = kafka::ProducerId(producer);
    options.producer_epoch = kafka::ProducerEpoch(0);
    options.is_transactional = producer >= 0;
    return options;
  }

  base::ByteWriter bytes_;
  std::int64_t end_ = 0;
};

TEST(TransactionCut, ExcludesEveryMarkerOfAnEpochThatIsLateInOnePartition) {
  TransactionCut cut(kUntilMs);
  cut.add(0, marker_at(-5000, 1, true), false);
  cut.add(0, marker_at(-4000, 2, true), false);
  cut.add(1, marker_at(1, 2, true), false);
  cut.finish();
  EXPECT_TRUE(cut.includes(marker_at(-5000, 1)));
  EXPECT_FALSE(cut.includes(marker_at(-4000, 2)));
  EXPECT_EQ(cut.producers_cut_early(), 1);
}

TEST(TransactionCut, JoinsCloseMarkersOfOneEpochUnlessAPartitionHasBoth) {
  TransactionCut cut(kUntilMs);
  for (const auto& [partition, after_ms] : {std::pair(0U, -4), {1U, -3}, {0U, -1}, {1U, 1}})
    cut.add(partition, marker_at(after_ms), false);
  cut.add(1, marker_at(-1), false);
  cut.add(2, marker_at(1), false);
  cut.finish();
  EXPECT_TRUE(cut.includes(marker_at(-1)));

  TransactionCut split(kUntilMs);
  for (const auto& [partition, after_ms] : {std::pair(0U, -500), {1U, -499}, {0U, -1}, {1U, 1}})
    split.add(partition, marker_at(after_ms), false);
  split.finish();
  EXPECT_TRUE(split.includes(marker_at(-499)));
  EXPECT_FALSE(split.includes(marker_at(-1)));
  EXPECT_EQ(split.producers_in_doubt(), 0);
}

TEST(TransactionCut, ReportsAMarkerThatASlowLeaderMayHaveWritten) {
  TransactionCut cut(kUntilMs);
  cut.add(0, marker_at(-5), false);
  cut.add(1, marker_at(50), false);
  cut.finish();
  EXPECT_EQ(cut.producers_in_doubt(), 1);
}

TEST(TransactionCut, ExcludesATransactionThatFollowsALateOne) {
  TransactionCut cut(kUntilMs);
  cut.add(0, marker_at(100, 1, true), false);
  cut.add(0, marker_at(-100, 2, true), true);
  cut.finish();
  EXPECT_FALSE(cut.includes(marker_at(-100, 2)));
}

TEST(PartitionScan, AMarkerOverrulesAFastClock) {
  const ScanResult scan = Log().record(1'800'000, 7).commit(-10, 7).record(-5).record(5).record(-1).scan();
  EXPECT_EQ(scan.cut_offset, 3);
  EXPECT_EQ(scan.early_records_after, 1);
}

TEST(PartitionScan, CountsOnlyTheGapsBeforeTheCut) {
  EXPECT_EQ(Log().record(-9).gap(4).record(-5).record(5).gap(100).record(6).scan().removed_offsets, 4);
  EXPECT_EQ(Log().record(-9).record(-8, 7).record(-7).commit(1, 7).scan().first_late_commit, 1);
}

TEST(RestoredBatches, AnExcludedCommitBecomesAnAbort) {
  TransactionCut cut(kUntilMs);
  cut.finish();
  const base::Bytes trimmed = trim_chunk(Log().commit(0, 7).commit(1, 8).take(), 0, 2, &cut).value();
  std::vector<bool> commits;
  kafka::BatchCursor cursor(trimmed);
  for (auto next = cursor.next(); next && *next; next = cursor.next()) {
    EXPECT_TRUE((*next)->is_crc_valid());
    commits.push_back(read_marker(**next).value_or(EndOfTransaction{}).is_commit);
  }
  EXPECT_EQ(commits, (std::vector{true, false}));
}

TEST(CommitHistory, AThinnedSeriesGivesAnEarlierPositionAndSaysSo) {
  CommitSeries series{.group = "billing", .topic = "orders", .has_gap_before = false};
  for (std::int64_t i = 1; i <= 1000; ++i) series.commits.push_back({.offset = i, .marker = {.time_ms = i}});
  const std::int64_t bytes_max = 100 * memory_of(series.commits.front());
  EXPECT_LE(thin_commits(std::array{&series}, bytes_max), bytes_max);
  for (std::int64_t time_ms = 1; time_ms <= 1000; ++time_ms) {
    const PastPosition past = position_at(series, TransactionCut(time_ms));
    ASSERT_NE(past.commit, nullptr);
    EXPECT_TRUE(past.is_exact ? past.commit->offset == time_ms : past.commit->offset <= time_ms) << time_ms;
  }
  EXPECT_TRUE(position_at(series, TransactionCut(990)).is_exact);
  const History history{
      .series = {series}, .mirrored_topics = {{"orders", 5, true}}, .unfinished_topics = {"half"}};
  EXPECT_EQ(decode_history(encode_history(history)).value(), history);
}

TEST(CommitHistory, ACommitThatAMirrorMayHaveMadeIsNotExact) {
  CommitSeries series{.group = "billing",
                      .topic = "orders",
                      .has_gap_before = false,
                      .commits = {{.offset = 40, .marker = {.time_ms = kUntilMs - 10}},
                                  {.offset = 50, .marker = marker_at(10)}}};
  EXPECT_FALSE(position_at(series, TransactionCut(kUntilMs - 20)).is_exact);
  EXPECT_FALSE(position_at(series, TransactionCut(kUntilMs)).is_exact);
  EXPECT_TRUE(position_at(series, TransactionCut(kUntilMs + 10)).is_exact);
  series.commits.erase(series.commits.begin());
  EXPECT_TRUE(position_at(series, TransactionCut(kUntilMs)).is_exact);
}

TEST(CutOrder, RecognizesTheUsualNamesAndThoseOfTheUser) {
  const CutOrder order{.position_topics = {"cursors"}, .schema_topics = {"offset-types"}};
  for (const char* topic : {"connect-offsets", "mm2-offsets.a.internal", "a.checkpoints.internal", "cursors"})
    EXPECT_EQ(order.stage_of(topic), CutStage::kPositions) << topic;
  for (const char* topic : {"_schemas", "schema-changes.inventory", "dbhistory.shop", "offset-types"})
    EXPECT_EQ(order.stage_of(topic), CutStage::kSchemas) << topic;
  EXPECT_EQ(order.stage_of("orders"), CutStage::kRecords);
}

}  // namespace penstock::backup::time_cut_test
