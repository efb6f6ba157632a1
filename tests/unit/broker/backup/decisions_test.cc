#include <gtest/gtest.h>

#include "broker/backup/chunking.h"
#include "broker/backup/job.h"
#include "broker/backup/offset_replay.h"
#include "broker/backup/restored_batches.h"
#include "broker/backup/topic_entries.h"
#include "broker/replication/restored_append.h"
#include "kafka/record_batch_builder.h"

namespace penstock::backup::decisions_test {

kafka::RecordBatchOptions options_at(std::int64_t offset, std::int64_t producer = -1) {
  kafka::RecordBatchOptions options;
  options.base_offset = kafka::Offset(offset);
  options.producer_id = kafka::ProducerId(producer);
  options.is_transactional = producer >= 0;
  if (producer >= 0) options.producer_epoch = kafka::ProducerEpoch(0);
  if (producer >= 0) options.base_sequence = 0;
  return options;
}

base::Bytes batches_at(std::initializer_list<std::int64_t> offsets, std::int64_t producer = -1) {
  base::ByteWriter all;
  for (const std::int64_t offset : offsets) {
    kafka::RecordBatchBuilder builder(options_at(offset, producer));
    builder.append(1, std::nullopt, base::as_bytes("value"));
    all.write_bytes(builder.build().value());
  }
  return all.take();
}

TEST(Chunking, ReusesOnlyChunksThatTheLogStillHas) {
  const auto chunk = [](std::int64_t start, std::int64_t bytes) {
    return Chunk{start, start + 10, {}, {"", bytes, ""}};
  };
  const ChunkIndex chunks = {chunk(10, kChunkBytesMin), chunk(20, kChunkBytesMin), chunk(30, 1)};
  const PartitionEntry previous{.start_offset = 10, .end_offset = 40, .index = {}};
  EXPECT_EQ(reusable_chunks(previous, chunks, 10, 50), (ChunkIndex{chunks[0], chunks[1]}));
  EXPECT_EQ(reusable_chunks(previous, chunks, 20, 50), ChunkIndex{chunks[1]});
  EXPECT_TRUE(reusable_chunks(previous, chunks, 5, 50).empty());
  EXPECT_TRUE(reusable_chunks(previous, chunks, 10, 39).empty());
}

TEST(RestoredBatches, KeepTheirOffsetsAndGetOtherProducerIds) {
  base::Bytes chunk = batches_at({5, 7, std::int64_t{1} << 33}, 3);
  const auto runs = prepare_chunk(chunk).value();
  ASSERT_EQ(runs.size(), 2U);
  EXPECT_EQ(runs[0].end_offset, 8);
  const auto first = kafka::RecordBatchView::parse(runs[0].batches).value();
  EXPECT_EQ(first.producer_id().value(), kProducerIdShift + 3);
  EXPECT_TRUE(first.is_crc_valid());
  chunk.pop_back();
  EXPECT_FALSE(prepare_chunk(chunk));
}

TEST(RestoredAppend, SkipsWhatTheLogHasAndRefusesToLeaveAHole) {
  base::Bytes records = replication::make_restored_append(kafka::Offset(3), batches_at({5, 9}));
  const auto prepare = [&](std::int64_t log_end) {
    return replication::prepare_restored_append(records, kafka::Offset(log_end), kafka::LeaderEpoch(4));
  };
  EXPECT_EQ(prepare(2).error().code(), base::Errc::kOutOfRange);
  EXPECT_EQ(kafka::RecordBatchView::parse(prepare(3).value())->base_offset(), kafka::Offset(5));
  EXPECT_EQ(kafka::RecordBatchView::parse(prepare(6).value())->base_offset(), kafka::Offset(9));
  EXPECT_EQ(kafka::RecordBatchView::parse(prepare(6).value())->leader_epoch(), kafka::LeaderEpoch(4));
  EXPECT_TRUE(prepare(10).value().empty());
  records = batches_at({5, 9});
  EXPECT_EQ(prepare(5).error().code(), base::Errc::kCorrupt);
}

class Offsets : public ::testing::Test {
 protected:
  void replay(const base::Bytes& batch) {
    ++position;
    ASSERT_TRUE(offsets.replay(kafka::RecordBatchView::parse(batch).value()));
  }
  void commit(std::optional<std::int64_t> offset, std::int64_t producer = -1) {
    kafka::OffsetCommitValue value;
    value.offset = offset.value_or(0);
    auto record = coordinator::offset_record({"group", "events", 0}, value).value();
    if (!offset) record.value.reset();
    kafka::RecordBatchBuilder builder(options_at(position, producer));
    builder.append(1, record.key, record.value);
    replay(builder.build().value());
  }
  void end(std::int64_t producer, bool is_commit) {
    kafka::RecordBatchOptions options = options_at(position, producer);
    options.is_control = true;
    options.base_sequence = kafka::kNoSequence;
    replay(kafka::end_transaction_marker(options, 1, is_commit, 0));
  }
  std::int64_t committed() const {
    const auto groups = offsets.groups({{.name = "events", .id = "id"}});
    return groups.empty() ? -1 : groups.front().offsets.front().offset;
  }

  OffsetReplay offsets;
  std::int64_t position = 0;
};

TEST_F(Offsets, CountOnlyCommittedTransactions) {
  commit(1);
  commit(2, 7);
  EXPECT_EQ(committed(), 1);
  end(7, false);
  end(7, true);
  EXPECT_EQ(committed(), 1);
  commit(3, 7);
  end(7, true);
  EXPECT_EQ(committed(), 3);
}

TEST_F(Offsets, FollowTheOrderOfTheirRecords) {
  commit(1, 7);
  commit(2);
  end(7, true);
  EXPECT_EQ(committed(), 2);
  commit(3, 7);
  commit(std::nullopt);
  end(7, true);
  EXPECT_EQ(committed(), -1);
}

TEST(RestoredConfigs, DeleteNoMoreThanTheSourceDid) {
  const TopicEntry topic{.name = "events",
                         .id = "id",
                         .configs = {{"retention.bytes", "9"}},
                         .inherited = {{"cleanup.policy", "delete"}, {"retention.ms", "5"}}};
  // An older backup does not say what max.message.bytes was.
  const base::Properties defaults = {
      {"cleanup.policy", "delete"}, {"retention.ms", "1"}, {"max.message.bytes", "7"}};
  EXPECT_EQ(restored_configs(topic, defaults).configs,
            (Configs{{"retention.bytes", "9"}, {"retention.ms", "5"}}));
}

TEST(RestoredConfigs, KeepEveryInheritedValue) {
  const TopicEntry topic{.name = "events", .id = "id", .inherited = {{"min.insync.replicas", "2"}}};
  const base::Properties defaults = {
      {"min.insync.replicas", "1"}, {"max.message.bytes", "7"}, {"preallocate", "false"}};
  EXPECT_EQ(restored_configs(topic, defaults).configs,
            (Configs{{"max.message.bytes", "1048588"}, {"min.insync.replicas", "2"}}));
}

TEST(RestoredConfigs, DoNotContradictEachOther) {
  const TopicEntry topic{.name = "events",
                         .id = "id",
                         .configs = {{"remote.storage.enable", "true"},
                                     {"local.retention.ms", "9"},
                                     {"remote.copy.lag.ms", "8"}},
                         .inherited = {{"retention.ms", "5"}}};
  const RestoredConfigs restored = restored_configs(topic, {{"retention.ms", "100"}});
  EXPECT_EQ(restored.configs.at("local.retention.ms"), "-2");
  EXPECT_EQ(restored.configs.at("remote.copy.lag.ms"), "5");
}

TEST(RestoredBatches, AreTrimmedToTheLogStartAndTheTimeCut) {
  kafka::RecordBatchOptions options = options_at(10, -1);
  options.compression = kafka::Compression::kLz4;
  kafka::RecordBatchBuilder builder(options);
  for (const std::int64_t timestamp : {900, 5, 7, 20, 6})
    builder.append(timestamp, std::nullopt, base::as_bytes("value"));
  base::Bytes chunk = batches_at({3});
  std::ranges::copy(builder.build().value(), std::back_inserter(chunk));
  std::ranges::copy(batches_at({15}), std::back_inserter(chunk));
  EXPECT_EQ(trim_chunk(chunk, 0, INT64_MAX, nullptr).value(), chunk);
  const base::Bytes trimmed = trim_chunk(chunk, 11, 13, nullptr).value();
  const auto batch = kafka::RecordBatchView::parse(trimmed).value();
  EXPECT_EQ(batch.size_bytes(), trimmed.size());
  EXPECT_EQ(batch.count(), 2);
  EXPECT_EQ(batch.last_offset().value(), 12);
  EXPECT_EQ(batch.max_timestamp(), 7);
}

TEST(RestoredAppend, FillsTheGapInFrontOfItsBatches) {
  const auto fillers = [](std::int64_t log_end, std::int64_t first) {
    return replication::gap_fillers(kafka::Offset(log_end), batches_at({first}), kafka::LeaderEpoch(1));
  };
  EXPECT_TRUE(fillers(5, 5).empty());
  const std::vector<base::Bytes> two = fillers(0, 3'000'000'000);
  ASSERT_EQ(two.size(), 2U);
  EXPECT_EQ(kafka::RecordBatchView::parse(two.back())->next_offset().value(), 3'000'000'000);
  EXPECT_EQ(fillers(0, std::int64_t{1} << 60).size(), 64U);
}

TEST(JobRequests, NameTheTopicsOfARestore) {
  const auto restore = [](const char* topics) {
    return parse_job_request(
        {{"action", "RestoreTopics"}, {"backup", "b"}, {"topics", topics}, {"groups", "a%2Cb,c"}}, "main/");
  };
  EXPECT_EQ(restore("a:b,c")->topics, (std::vector<TopicChoice>{{"a", "b"}, {"c", "c"}}));
  EXPECT_EQ(restore("a")->groups, (std::vector<std::string>{"a,b", "c"}));
  for (const char* invalid : {"", "a,", "a:", ":b", "a:b:c", "a:c,c", "a:__consumer_offsets"})
    EXPECT_FALSE(restore(invalid)) << invalid;
}

TEST(JobRequests, RejectARestoreThatCouldWriteUnderItsSource) {
  const auto restore = [](const char* source, const char* own) {
    return parse_job_request({{"action", "Restore"}, {"backup", "b"}, {"prefix", source}}, own).has_value();
  };
  EXPECT_TRUE(restore("main", "main2/"));
  EXPECT_TRUE(restore("", "drill/"));
  EXPECT_FALSE(restore("main/", "main/"));
  EXPECT_FALSE(restore("main", "main/copy/"));
  EXPECT_FALSE(restore("", ""));
  EXPECT_FALSE(restore("../main", "drill/"));
  EXPECT_FALSE(parse_job_request({{"action", "Delete"}, {"backup", "b"}, {"prefix", "other"}}, "main/"));
}

}  // namespace penstock::backup::decisions_test
