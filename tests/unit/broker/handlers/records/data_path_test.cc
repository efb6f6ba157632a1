// Produce, Fetch and the offset APIs through their handlers, in every version, against real partitions.
#include "tests/unit/broker/handlers/data_path.h"
#include "broker/handlers/records/long_poll.h"

#include <gtest/gtest.h>
#include "kafka/messages/delete_records_request.h"
#include "kafka/messages/delete_records_response.h"
#include "kafka/messages/init_producer_id_request.h"
#include "kafka/messages/init_producer_id_response.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/messages/offset_for_leader_epoch_request.h"
#include "kafka/messages/offset_for_leader_epoch_response.h"
#include "kafka/record_batch.h"

namespace penstock::handlers::data_path_test {
namespace {

using kafka::ListOffsetsRequest;

TEST_F(DataPathTest, EveryVersionOfProduceAndFetch) {
  std::int64_t end = 0;
  for (std::int16_t v = ProduceRequest::kLowestVersion; v <= ProduceRequest::kHighestVersion; ++v) {
    const ProduceResponse response = ask(produce_of(v), v);
    ASSERT_EQ(response.responses.size(), 1U);
    EXPECT_EQ(response.responses[0].partition_responses[0].error_code, 0);
    EXPECT_EQ(response.responses[0].partition_responses[0].base_offset, end);
    end += 2;
    // The other broker's partition: refused in a way that the version can say.
    const ProduceResponse elsewhere = ask(produce_of(v, 1), v);
    const auto& row = elsewhere.responses[0].partition_responses[0];
    EXPECT_EQ(row.error_code, kafka::to_wire(ErrorCode::kNotLeaderOrFollower));
    EXPECT_EQ(row.current_leader.leader_id, v >= 10 ? 2 : -1);
  }
  for (std::int16_t v = FetchRequest::kLowestVersion; v <= FetchRequest::kHighestVersion; ++v) {
    const FetchResponse response = ask(fetch_of(v, end - 2), v);
    ASSERT_EQ(response.responses.size(), 1U);
    const auto& data = response.responses[0].partitions[0];
    EXPECT_EQ(data.error_code, 0);
    EXPECT_EQ(data.high_watermark, end);
    const auto batch = kafka::RecordBatchView::parse(data.records->bytes);
    ASSERT_TRUE(batch);
    EXPECT_EQ(batch->base_offset().value(), end - 2);
    EXPECT_EQ(batch->leader_epoch().value(), 3);
    EXPECT_EQ(response.session_id > 0, v >= 7);
    const FetchResponse elsewhere = ask(fetch_of(v, 0, 1), v);
    EXPECT_EQ(elsewhere.responses[0].partitions[0].error_code,
              kafka::to_wire(ErrorCode::kNotLeaderOrFollower));
    EXPECT_EQ(elsewhere.responses[0].partitions[0].current_leader.leader_id, v >= 12 ? 2 : -1);
  }
}

TEST_F(DataPathTest, EveryVersionOfTheOffsetApis) {
  ask(produce_of(9), 9);
  for (std::int16_t v = ListOffsetsRequest::kLowestVersion; v <= ListOffsetsRequest::kHighestVersion; ++v) {
    ListOffsetsRequest request;
    request.replica_id = -1;
    ListOffsetsRequest::ListOffsetsTopic topic{.name = "orders"};
    topic.partitions.push_back({.partition_index = 0, .timestamp = replication::kLatestTimestamp});
    topic.partitions.push_back({.partition_index = 1, .timestamp = replication::kLatestTimestamp});
    topic.partitions.push_back({.partition_index = 7, .timestamp = replication::kEarliestTimestamp});
    request.topics.push_back(topic);
    const auto rows = ask(request, v).topics.at(0).partitions;
    EXPECT_EQ(rows[0].offset, 2);
    EXPECT_EQ(rows[0].leader_epoch, v >= 4 ? 3 : -1);
    EXPECT_EQ(rows[1].error_code, kafka::to_wire(ErrorCode::kNotLeaderOrFollower));
    EXPECT_EQ(rows[2].error_code, kafka::to_wire(ErrorCode::kUnknownTopicOrPartition));
    request.topics[0].partitions = {{.partition_index = 0, .timestamp = replication::kMaxTimestamp}};
    EXPECT_EQ(ask(request, v).topics[0].partitions[0].error_code,
              v < 7 ? kafka::to_wire(ErrorCode::kUnsupportedVersion) : 0);
    request.topics[0].partitions.push_back(request.topics[0].partitions[0]);
    EXPECT_EQ(ask(request, v).topics[0].partitions[1].error_code, kafka::to_wire(ErrorCode::kInvalidRequest));
  }
  for (std::int16_t v = 2; v <= 4; ++v) {
    kafka::OffsetForLeaderEpochRequest request;
    request.topics.push_back({.topic = "orders", .partitions = {{.partition = 0, .leader_epoch = 3}}});
    EXPECT_EQ(ask(request, v).topics.at(0).partitions[0].end_offset, 2);
  }
  for (std::int16_t v = 0; v <= 2; ++v) {
    kafka::DeleteRecordsRequest request;
    request.topics.push_back({.name = "orders", .partitions = {{.partition_index = 0, .offset = 1}}});
    EXPECT_EQ(ask(request, v).topics.at(0).partitions[0].low_watermark, 1);
  }
}

TEST_F(DataPathTest, AcksZeroIsSilentAndClosesOnError) {
  EXPECT_TRUE(send(produce_of(9, 0, 0), 9).is_silent);
  EXPECT_TRUE(send(produce_of(9, 1, 0), 9).must_close);
  const ProduceResponse response = ask(produce_of(9, 0, 2), 9);
  EXPECT_EQ(response.responses[0].partition_responses[0].error_code,
            kafka::to_wire(ErrorCode::kInvalidRequiredAcks));
  EXPECT_TRUE(call(kafka::ApiKey::kProduce, 9, base::as_bytes("\xff\xff\xff")).must_close);
}

TEST_F(DataPathTest, AcksZeroErrorLogsTheTopicNameOrElseItsId) {
  constexpr base::Uuid kUnknownId{77, 77};
  ProduceRequest unknown = produce_of(13, 0, 0);
  unknown.topic_data[0].topic_id = kUnknownId;
  ::testing::internal::CaptureStderr();
  EXPECT_TRUE(send(produce_of(13, 1, 0), 13).must_close);
  EXPECT_TRUE(send(unknown, 13).must_close);
  const std::string logged = ::testing::internal::GetCapturedStderr();
  EXPECT_TRUE(logged.contains(" to orders-1: ")) << logged;
  EXPECT_TRUE(logged.contains(" to " + kUnknownId.to_string() + "-0: UNKNOWN_TOPIC_ID")) << logged;
}

TEST_F(DataPathTest, SessionsSpareWhatDidNotChange) {
  ask(produce_of(9), 9);
  const FetchResponse full = ask(fetch_of(13, 0), 13);
  FetchRequest next;
  next.max_wait_ms = 10;
  next.min_bytes = 1;
  next.session_id = full.session_id;
  next.session_epoch = 1;
  next.topics = fetch_of(13, 2).topics;
  EXPECT_TRUE(ask(next, 13).responses.empty());
  next.session_epoch = 9;
  EXPECT_EQ(ask(next, 13).error_code, kafka::to_wire(ErrorCode::kInvalidFetchSessionEpoch));
  FetchRequest unknown = fetch_of(13, 0);
  unknown.topics[0].topic_id.least_significant = 5;
  EXPECT_EQ(ask(unknown, 13).responses[0].partitions[0].error_code,
            kafka::to_wire(ErrorCode::kUnknownTopicId));
}

TEST_F(DataPathTest, WhoWaitsForFollowersKeepsNoReceiveBuffer) {
  ask(produce_of(9), 9);
  replication::LocalChanges changes;
  changes.peers = peers_of({1, 2});
  changes.hosted.push_back({replica_of({1, 2}, {1, 2}, 4), {}});
  run(finish(manager_->apply(connection_, std::move(changes))));
  EXPECT_FALSE(keeps_buffer_while_it_waits(produce_of(9), 9));
  kafka::DeleteRecordsRequest deletion;
  deletion.timeout_ms = 500;
  deletion.topics.push_back({.name = "orders", .partitions = {{.partition_index = 0, .offset = 1}}});
  EXPECT_FALSE(keeps_buffer_while_it_waits(deletion, 2));
}

TEST_F(DataPathTest, AWideFetchEndsItsWaitOnlyIfOthersWaitForMemory) {
  base::MemoryBudget memory(64 << 20);
  services_.memory = &memory;
  const base::MemoryCharge others(&memory, memory.bytes_max() / 2);
  FetchRequest narrow = fetch_of(12, 0);
  narrow.max_wait_ms = 500;
  FetchRequest wide = narrow;
  for (int i = 0; i < 300; ++i) wide.topics[0].partitions.push_back({.partition = 1000 + i});
  EXPECT_EQ(time_of(wide, 12), base::milliseconds(500));
  memory.add_waiting(1);
  EXPECT_EQ(time_of(wide, 12), LongPoll::kCheckInterval)
      << "it does not end at once, or its client would spin";
  EXPECT_EQ(time_of(narrow, 12), base::milliseconds(500));
  EXPECT_EQ(memory.used(), others.bytes());
  services_.memory = nullptr;
}

TEST_F(DataPathTest, TheWaitOfAFollowerEndsAtAMultipleOf500Ms) {
  scheduler_.run_for(base::milliseconds(100));
  FetchRequest request = fetch_of(12, 0);
  request.max_wait_ms = 500;
  request.replica_id = 2;
  EXPECT_EQ(time_of(request, 12), base::milliseconds(400));
}

TEST_F(DataPathTest, ProducerIdsComeFromBlocksAndNeverTwice) {
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  std::vector<std::int64_t> ids;
  for (std::int16_t v = 0; v <= 4; ++v) ids.push_back(ask(request, v).producer_id);
  EXPECT_EQ(ids, (std::vector<std::int64_t>{1000, 1001, 2000, 2001, 3000}));
  EXPECT_EQ(ask(request, 4).producer_id, 3001);
  source_.error = ErrorCode::kNotController;
  EXPECT_EQ(ask(request, 4).error_code, kafka::to_wire(ErrorCode::kCoordinatorLoadInProgress));
}

}  // namespace
}  // namespace penstock::handlers::data_path_test
