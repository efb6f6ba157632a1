#include "cli/consumer/batch_reader.h"

#include <gtest/gtest.h>

#include "kafka/record_batch_builder.h"

namespace penstock::consumer::batch_reader_test {
namespace {

using Offsets = std::vector<std::int64_t>;
using Acknowledgements = std::vector<Acknowledgement>;
using enum AcknowledgeType;

class Collector final : public RecordSink {
 public:
  bool wants_records() const override { return offsets.size() < limit; }
  bool is_finished() const override { return !wants_records(); }
  base::Result<> write(const ConsumedRecord& one) override {
    if (one.record.offset.value() == undecodable) return base::fail(base::Errc::kCorrupt, "undecodable");
    offsets.push_back(one.record.offset.value());
    deliveries.push_back(one.delivery_count.value_or(0));
    return {};
  }
  base::Result<> flush() override { return {}; }

  std::size_t limit = 100;
  std::int64_t undecodable = -1;
  Offsets offsets;
  Offsets deliveries;
};

class BatchReaderTest : public ::testing::Test {
 protected:
  static kafka::RecordBatchOptions options_of(std::int64_t offset, std::int64_t producer) {
    kafka::RecordBatchOptions options;
    options.base_offset = kafka::Offset(offset);
    options.leader_epoch = kafka::LeaderEpoch(7);
    if (producer < 0) return options;
    options.producer_id = kafka::ProducerId(producer);
    options.producer_epoch = kafka::ProducerEpoch(0);
    options.base_sequence = 0;
    options.is_transactional = true;
    return options;
  }
  void append(kafka::RecordBatchBuilder& builder) {
    const base::Bytes bytes = builder.build().value();
    log_.insert(log_.end(), bytes.begin(), bytes.end());
  }
  void add_batch(const Offsets& offsets, std::int64_t producer = -1) {
    kafka::RecordBatchBuilder builder(options_of(offsets.front(), producer));
    for (const std::int64_t offset : offsets)
      builder.append_at(kafka::Offset(offset), 1, std::nullopt, base::as_bytes("value"));
    append(builder);
  }
  void add_marker(std::int64_t offset, std::int64_t producer, kafka::ControlType type) {
    kafka::RecordBatchOptions options = options_of(offset, producer);
    options.is_control = true;
    kafka::RecordBatchBuilder builder(options);
    builder.append_control(1, type, base::Bytes(6));
    append(builder);
  }
  ReadResult read(std::int64_t from, kafka::AbortedTransactions aborted = {}) {
    return read_from({"t", 0, log_}, {from}, std::move(aborted), settings_, sink_);
  }
  ShareReadResult acquire(std::vector<AcquiredRange> ranges) {
    return read_acquired({"t", 0, log_}, std::move(ranges), settings_, sink_);
  }

  base::Bytes log_;
  Settings settings_;
  Collector sink_;
};

TEST_F(BatchReaderTest, ThePositionFollowsTheLastRecordThatTheSinkTook) {
  add_batch({0, 1, 2, 5, 6});
  sink_.limit = 2;
  const Position position = read(1).position;
  EXPECT_EQ(sink_.offsets, (Offsets{1, 2}));
  EXPECT_EQ(position.offset, 3);
  EXPECT_EQ(position.leader_epoch, 7);
}

TEST_F(BatchReaderTest, SkipsOnlyTheAbortedTransactionOfAProducer) {
  add_batch({0, 1}, 10);
  add_batch({2}, 11);
  add_marker(3, 10, kafka::ControlType::kAbort);
  add_batch({4}, 10);
  add_marker(5, 10, kafka::ControlType::kCommit);
  EXPECT_EQ(read(0, {{0, 10}}).position.offset, 6);
  EXPECT_EQ(sink_.offsets, (Offsets{2, 4}));
}

TEST_F(BatchReaderTest, AcknowledgesOnlyAcquiredOffsetsAndMarksThoseWithoutARecord) {
  add_batch({0, 1, 2, 4, 5});
  add_marker(6, 10, kafka::ControlType::kCommit);
  add_batch({9, 10});
  const ShareReadResult result = acquire({{1, 1, 3}, {3, 9, 1}});
  EXPECT_EQ(sink_.offsets, (Offsets{1, 4, 5, 9}));
  EXPECT_EQ(sink_.deliveries, (Offsets{3, 1, 1, 1}));
  EXPECT_EQ(
      result.acknowledgements,
      (Acknowledgements{{1, 1, kAccept}, {3, 3, kGap}, {4, 5, kAccept}, {6, 8, kGap}, {9, 9, kAccept}}));
}

TEST_F(BatchReaderTest, DoesNotAcknowledgeRecordsThatTheSinkDidNotTake) {
  add_batch({0, 1, 2});
  sink_.limit = 2;
  settings_.acknowledge_type = kRelease;
  EXPECT_EQ(acquire({{0, 2, 1}}).acknowledgements, (Acknowledgements{{0, 1, kRelease}}));
}

TEST_F(BatchReaderTest, ATruncatedBatchIsNotAGap) {
  add_batch({0});
  add_batch({1, 2});
  log_.pop_back();
  EXPECT_EQ(acquire({{0, 2, 1}}).acknowledgements, (Acknowledgements{{0, 0, kAccept}}));
}

TEST_F(BatchReaderTest, ACorruptBatchIsRejectedOnlyOnRequest) {
  add_batch({0});
  add_batch({1, 2});
  log_[log_.size() - 2] ^= 1;
  add_batch({3});
  const ShareReadResult stopped = acquire({{0, 3, 1}});
  EXPECT_EQ(stopped.acknowledgements, (Acknowledgements{{0, 0, kAccept}}));
  EXPECT_TRUE(stopped.error && stopped.error->what().contains("t-0 at offset 1"));
  settings_.rejects_on_error = true;
  const ShareReadResult continued = acquire({{0, 3, 1}});
  EXPECT_EQ(continued.acknowledgements,
            (Acknowledgements{{0, 0, kAccept}, {1, 2, kReject}, {3, 3, kAccept}}));
  EXPECT_FALSE(continued.error);
}

TEST_F(BatchReaderTest, ARecordThatTheSinkFailsOnIsNeverAccepted) {
  add_batch({0, 1, 2});
  sink_.undecodable = 1;
  EXPECT_EQ(read(0).position.offset, 1);
  const ShareReadResult stopped = acquire({{0, 2, 1}});
  EXPECT_EQ(stopped.acknowledgements, (Acknowledgements{{0, 0, kAccept}}));
  EXPECT_TRUE(stopped.error);
  settings_.rejects_on_error = true;
  const ShareReadResult continued = acquire({{0, 2, 1}});
  EXPECT_EQ(continued.acknowledgements,
            (Acknowledgements{{0, 0, kAccept}, {1, 1, kReject}, {2, 2, kAccept}}));
  EXPECT_FALSE(continued.error);
}

}  // namespace
}  // namespace penstock::consumer::batch_reader_test
