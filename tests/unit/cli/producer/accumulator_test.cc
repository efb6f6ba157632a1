#include "cli/producer/accumulator.h"

#include <gtest/gtest.h>

#include "cli/producer/batch_sender.h"
#include "kafka/hashing.h"

namespace penstock::producer::accumulator_test {
namespace {

using base::milliseconds;
using kafka::ErrorCode;
using Appended = Accumulator::Appended;

constexpr std::int32_t kBroker = 1;

class AccumulatorTest : public ::testing::Test {
 protected:
  void open(BatchingOptions options, const std::vector<std::int32_t>& leaders = {kBroker}) {
    accumulator_.emplace(options, random_, [this](const ProducerBatch& batch, ErrorCode error) {
      (error == ErrorCode::kNone ? acknowledged_ : failed_) += std::ssize(batch.stamps);
    });
    accumulator_->set_leaders(leaders);
    accumulator_->set_producer_id(kafka::ProducerId(7), kafka::ProducerEpoch(0));
  }
  Appended append(int records = 1, std::size_t bytes = 1024, std::optional<base::ByteSpan> key = {}) {
    const base::Bytes value(bytes, 'x');
    Appended last = Appended::kYes;
    for (int i = 0; i < records; ++i) last = accumulator_->append({.key = key, .value = value}, 0, now_);
    return last;
  }
  std::vector<ProducerBatch*> drain(std::int32_t broker = kBroker) {
    return accumulator_->drain(broker, now_);
  }
  ProducerBatch& one() { return *drain().at(0); }
  void complete(ProducerBatch& batch, ErrorCode error = ErrorCode::kNone) {
    accumulator_->complete(batch, error, now_);
  }
  // Has one record of each partition acknowledged, after which it can have several batches in flight.
  void introduce(const std::vector<std::int32_t>& partitions = {0}) {
    for (const std::int32_t partition : partitions) {
      accumulator_->append({.partition = partition}, 0, now_);
      now_ += milliseconds(5);
      complete(one());
    }
    acknowledged_ = 0;
  }
  // Returns the batch's producer epoch and base sequence.
  static std::pair<int, int> state_of(const ProducerBatch& batch) {
    return {base::load_be<std::int16_t>(batch.bytes->data() + kafka::kBatchProducerEpochAt),
            base::load_be<std::int32_t>(batch.bytes->data() + kafka::kBatchBaseSequenceAt)};
  }

  base::SeededRandom random_{1};
  std::optional<Accumulator> accumulator_;
  base::MonoTime now_{};
  std::int64_t acknowledged_ = 0;
  std::int64_t failed_ = 0;
};

TEST_F(AccumulatorTest, ABatchIsSentWhenItIsFullHasLingeredOrIsFlushed) {
  open({});
  introduce();
  append(15);
  EXPECT_TRUE(drain().empty());
  append();
  EXPECT_EQ(one().stamps.size(), 15U);
  EXPECT_EQ(accumulator_->due(kBroker), now_ + milliseconds(5));
  now_ += milliseconds(5);
  EXPECT_EQ(state_of(one()), std::pair(0, 16));
  append();
  accumulator_->flush();
  EXPECT_EQ(one().stamps.size(), 1U);
}

TEST_F(AccumulatorTest, ARequestHasOneBatchOfEachPartitionOfItsBroker) {
  open({}, {kBroker, 2, kBroker, -1});
  introduce({0, 2});
  append(3000);
  const auto batches = drain();
  ASSERT_EQ(batches.size(), 2U);
  EXPECT_EQ(batches[0]->partition, 0);
  EXPECT_EQ(batches[1]->partition, 2);
  EXPECT_EQ(drain(2).size(), 1U);
  EXPECT_FALSE(accumulator_->needs_leader()) << "records without a key avoid a partition without a leader";
  for (int i = 1; i < 5; ++i) EXPECT_EQ(drain().size(), 2U);
  EXPECT_TRUE(drain().empty()) << "five batches of each partition are in flight";
  complete(*batches[1]);
  EXPECT_EQ(one().partition, 2);
}

TEST_F(AccumulatorTest, RecordsWithoutAKeyStickToAPartition) {
  open({}, std::vector<std::int32_t>(50, kBroker));
  append(15);
  accumulator_->flush();
  EXPECT_EQ(drain().size(), 1U);
  append(300);
  EXPECT_GT(drain().size(), 5U);
}

TEST_F(AccumulatorTest, AKeyHasJavasPartitionEvenWithoutALeader) {
  open({}, std::vector<std::int32_t>(5, -1));
  const base::ByteSpan key = base::as_bytes("order-1");
  append(1, 10, key);
  EXPECT_TRUE(accumulator_->needs_leader());
  accumulator_->set_leaders(std::vector<std::int32_t>(5, kBroker));
  accumulator_->flush();
  EXPECT_EQ(one().partition, kafka::partition_for_key(key, 5));
}

TEST_F(AccumulatorTest, TheRequestSizeLimitStarvesNoPartition) {
  open({.request_bytes_max = 20'000}, {kBroker, kBroker});
  introduce({0, 1});
  append(600);
  for (const int partition : {0, 1, 0}) {
    const auto batches = drain();
    ASSERT_EQ(batches.size(), 1U);
    EXPECT_EQ(batches[0]->partition, partition);
  }
  EXPECT_EQ(append(1, 20'000), Appended::kTooLarge);
}

TEST_F(AccumulatorTest, AFullBufferEndsTheLingerAndTakesRecordsAfterAnAcknowledgement) {
  open({.buffer_bytes = 10'000});
  EXPECT_EQ(append(1, 10'000), Appended::kTooLarge);
  EXPECT_EQ(append(2, 9'000), Appended::kBufferFull);
  complete(one());
  EXPECT_TRUE(accumulator_->is_empty());
  EXPECT_EQ(append(1, 9'000), Appended::kYes);
}

TEST_F(AccumulatorTest, RetriesKeepTheirOrderAndTheirSequenceNumbers) {
  open({.batch_bytes = 0});
  introduce();
  append(3);
  ProducerBatch& first = one();
  ProducerBatch& second = one();
  complete(first, ErrorCode::kNotEnoughReplicas);
  now_ += milliseconds(100);
  EXPECT_TRUE(drain().empty()) << "the second batch is still in flight";
  complete(second, ErrorCode::kOutOfOrderSequenceNumber);
  for (const int sequence : {1, 2, 3}) EXPECT_EQ(state_of(one()), std::pair(0, sequence));
  complete(first, ErrorCode::kDuplicateSequenceNumber);
  EXPECT_EQ(acknowledged_, 1);
  EXPECT_EQ(failed_, 0);
}

TEST_F(AccumulatorTest, ARefusedBatchStartsANewEpoch) {
  open({.batch_bytes = 0});
  introduce();
  append(2);
  ProducerBatch& first = one();
  ProducerBatch& second = one();
  complete(first, ErrorCode::kMessageTooLarge);
  complete(second, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(failed_, 1);
  EXPECT_EQ(state_of(one()), std::pair(1, 0));
}

TEST_F(AccumulatorTest, TheLastEpochIsFollowedByANewProducerId) {
  open({.batch_bytes = 0});
  while (!accumulator_->needs_producer_id()) {
    append(1, 1);
    complete(one(), ErrorCode::kInvalidRecord);
  }
  EXPECT_EQ(failed_, INT16_MAX);
  append();
  EXPECT_TRUE(drain().empty());
  accumulator_->set_producer_id(kafka::ProducerId(8), kafka::ProducerEpoch(0));
  EXPECT_EQ(state_of(one()), std::pair(0, 0));
}

TEST_F(AccumulatorTest, RetriesAndTheDeliveryTimeoutAreBounded) {
  open({.batch_bytes = 0, .retries_max = 1, .is_idempotent = false});
  append(2);
  complete(one(), ErrorCode::kNetworkException);
  EXPECT_TRUE(drain().empty());
  now_ += milliseconds(100);
  complete(one(), ErrorCode::kNetworkException);
  EXPECT_EQ(failed_, 1);
  now_ += base::seconds(120);
  accumulator_->expire(now_);
  EXPECT_EQ(failed_, 2);
  EXPECT_TRUE(accumulator_->is_empty());
}

TEST_F(AccumulatorTest, BatchSizeAppliesToCompressedBytes) {
  open({.compression = kafka::Compression::kLz4});
  std::size_t records = 0;
  for (int i = 0; i < 150; ++i) {
    while (accumulator_->due(kBroker) > now_) append();
    ProducerBatch& batch = one();
    records = batch.stamps.size();
    EXPECT_LE(batch.bytes->size(), 16384U);
    complete(batch);
  }
  EXPECT_GT(records, 45U);
}

TEST_F(AccumulatorTest, NoBatchCanOvertakeTheFirstOfItsPartition) {
  open({.batch_bytes = 0});
  append(3);
  ProducerBatch& first = one();
  EXPECT_TRUE(drain().empty());
  complete(first);
  for (const int sequence : {1, 2}) EXPECT_EQ(state_of(one()), std::pair(0, sequence));
}

TEST_F(AccumulatorTest, TheBrokerStillRecognizesTheOldestBatchThatMayBeRetried) {
  open({.batch_bytes = 0});
  introduce();
  append(6);
  ProducerBatch& oldest = one();
  for (int i = 0; i < 4; ++i) complete(one());
  EXPECT_TRUE(drain().empty());
  complete(oldest);
  EXPECT_EQ(state_of(one()), std::pair(0, 6));
}

TEST_F(AccumulatorTest, ARecreatedTopicMayHaveFewerPartitions) {
  open({}, {kBroker, kBroker, kBroker});
  accumulator_->append({.partition = 2}, 0, now_);
  accumulator_->set_leaders({kBroker});
  accumulator_->expire(now_);
  EXPECT_EQ(failed_, 1);
  for (const char* key : {"a", "b", "c", "d", "e"}) append(1, 1, base::as_bytes(key));
  accumulator_->flush();
  EXPECT_EQ(one().stamps.size(), 5U);
}

TEST_F(AccumulatorTest, LargeBatchesOfManyPartitionsShareTheBuffer) {
  open({.batch_bytes = 1 << 19, .reserved_bytes_min = 1000, .buffer_bytes = 1 << 20},
       std::vector<std::int32_t>(500, kBroker));
  for (std::int32_t partition = 0; partition < 500; ++partition)
    ASSERT_EQ(accumulator_->append({.partition = partition}, 0, now_), Appended::kYes);
  EXPECT_EQ(accumulator_->append({.partition = 500}, 0, now_), Appended::kNoSuchPartition);
  const base::Bytes value(10'000, 'x');
  int count = 0;
  while (accumulator_->append({.value = value, .partition = count % 4}, 0, now_) == Appended::kYes) ++count;
  EXPECT_EQ(count, 55) << "a growing batch counts against the buffer";
  EXPECT_EQ(accumulator_->pending().size(), 555U);
}

TEST(PropertyForLibrdkafka, NamesWhatTheBatchProducerLacks) {
  EXPECT_EQ(*property_for_librdkafka({{"acks", "1"}, {"linger.ms", "0"}, {"group.id", "g"}}), std::nullopt);
  EXPECT_EQ(*property_for_librdkafka({{"acks", "0"}}), "acks=0");
  for (const char* name : {"transactional.id", "partitioner.class", "batch.num.messages", "sasl.username"})
    EXPECT_EQ(*property_for_librdkafka({{name, "1"}}), name);
}

}  // namespace
}  // namespace penstock::producer::accumulator_test
