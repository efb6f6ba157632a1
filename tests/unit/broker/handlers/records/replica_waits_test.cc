// Requests for a partition that the metadata gives to this broker before its replica is ready.
#include "broker/handlers/records/replica_waits.h"

#include <list>

#include <gtest/gtest.h>

#include "kafka/messages/delete_records_request.h"
#include "kafka/messages/describe_log_dirs_request.h"
#include "kafka/messages/describe_producers_request.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/offset_for_leader_epoch_request.h"
#include "kafka/messages/write_txn_markers_request.h"
#include "tests/unit/broker/handlers/data_path.h"

namespace penstock::handlers::replica_waits_test {
namespace {

constexpr std::int16_t kProduceVersion = 9;

// Partition 0 is ready. The metadata also has partition 1 led here, and its log is not open yet.
class ReplicaWaitsTest : public DataPathTest {
 protected:
  ReplicaWaitsTest() {
    services_.replica_waits = &waits_;
    publish_leaderships({3});
    waits_.set_applied(images_.current());
    publish_leaderships({3, 0});
    settle();
  }

  // This broker leads one partition for each of the epochs.
  void publish_leaderships(const std::vector<std::int32_t>& epochs) {
    metadata::ImageBuilder builder;
    EXPECT_TRUE(builder.replay(kafka::TopicRecord{.name = "orders", .topic_id = key_of(0).topic_id}));
    kafka::PartitionRecord record;
    record.partition_id = 0;
    record.topic_id = key_of(0).topic_id;
    record.replicas = record.isr = {1};
    record.leader = 1;
    for (const std::int32_t epoch : epochs) {
      record.leader_epoch = epoch;
      EXPECT_TRUE(builder.replay(record));
      ++record.partition_id;
    }
    builder.set_position(kafka::Offset(++offset_), kafka::LeaderEpoch(1));
    images_.publish(builder.publish());
  }

  void apply_leadership(int partition, int epoch) {
    replication::LocalChanges changes;
    changes.hosted.push_back({replica_of({1}, {1}, epoch, partition), {}});
    run(finish(manager_->apply(connection_, std::move(changes))), base::milliseconds(100));
    waits_.set_applied(images_.current());
    settle();
  }

  void settle() { scheduler_.run_for(base::milliseconds(100)); }

  template <typename Request>
  Running<Reply>& start(const Request& request, std::int16_t version, std::string client = "first") {
    contexts_.push_back({.api_key = Request::kApiKey,
                         .api_version = version,
                         .client_id = std::move(client),
                         .reactor = connection_,
                         .services = services_});
    requests_.push_back(begin(contexts_.back(), request));
    settle();
    return *requests_.back();
  }

  Running<Reply>& start_produce(std::int32_t partition, std::string client = "first") {
    return start(produce_of(kProduceVersion, partition), kProduceVersion, std::move(client));
  }

  static ProduceResponse::PartitionProduceResponse last_row(Running<Reply>& produce) {
    if (!produce.is_done()) return {.error_code = kafka::to_wire(ErrorCode::kRequestTimedOut)};
    base::ByteReader reader(produce.value().bytes);
    return kafka::decode<ProduceResponse>(reader, kProduceVersion)->responses[0].partition_responses.back();
  }

  ReplicaWaits waits_{kSelf, {&connection_}};
  std::int64_t offset_ = 0;
  std::list<RequestContext> contexts_;
  std::vector<std::unique_ptr<Running<Reply>>> requests_;
};

TEST_F(ReplicaWaitsTest, EveryRequestForThePartitionWaitsUntilItIsOpen) {
  Running<Reply>& produce = start_produce(1);
  start(fetch_of(12, 0, 1), 12);
  start(kafka::ListOffsetsRequest{.replica_id = -1,
                                  .topics = {{.name = "orders", .partitions = {{.partition_index = 1}}}}},
        6);
  start(kafka::OffsetForLeaderEpochRequest{.topics = {{.topic = "orders", .partitions = {{.partition = 1}}}}},
        4);
  start(kafka::DeleteRecordsRequest{.topics = {{.name = "orders", .partitions = {{.partition_index = 1}}}}},
        2);
  start(kafka::DescribeProducersRequest{.topics = {{.name = "orders", .partition_indexes = {1}}}}, 0);
  start(kafka::DescribeLogDirsRequest{.topics = std::nullopt}, 4);
  start(kafka::WriteTxnMarkersRequest{.markers = {{.producer_id = 7, .topics = {{"orders", {1}}}}}}, 1);
  for (std::size_t i = 0; i < requests_.size(); ++i) EXPECT_FALSE(requests_[i]->is_done()) << "request " << i;
  apply_leadership(1, 0);
  for (std::size_t i = 0; i < requests_.size(); ++i) EXPECT_TRUE(requests_[i]->is_done()) << "request " << i;
  EXPECT_EQ(last_row(produce).error_code, 0);
}

TEST_F(ReplicaWaitsTest, ARequestWaitsForANewLeaderEpoch) {
  publish_leaderships({4, 0});
  FetchRequest request = fetch_of(12, 0);
  request.topics[0].partitions[0].current_leader_epoch = 4;
  Running<Reply>& fetch = start(request, 12);
  EXPECT_FALSE(fetch.is_done());
  apply_leadership(0, 4);
  ASSERT_TRUE(fetch.is_done());
  base::ByteReader reader(fetch.value().bytes);
  EXPECT_EQ(kafka::decode<FetchResponse>(reader, 12)->responses[0].partitions[0].error_code, 0);
}

TEST_F(ReplicaWaitsTest, OtherPartitionsAndFollowersDoNotWait) {
  Running<Reply>& held = start_produce(1);
  EXPECT_EQ(last_row(start_produce(0, "second")).error_code, 0);
  FetchRequest of_follower = fetch_of(12, 0, 1);
  of_follower.replica_id = 2;
  EXPECT_TRUE(start(of_follower, 12).is_done());
  EXPECT_FALSE(held.is_done());
  apply_leadership(1, 0);
}

TEST_F(ReplicaWaitsTest, AProducersLaterRequestDoesNotOvertakeAHeldOne) {
  ProduceRequest both = produce_of(kProduceVersion, 1);
  both.topic_data[0].partition_data.push_back(produce_of(kProduceVersion, 0).topic_data[0].partition_data[0]);
  Running<Reply>& first = start(both, kProduceVersion);
  Running<Reply>& second = start_produce(0);
  apply_leadership(1, 0);
  EXPECT_EQ(last_row(first).base_offset, 0);
  EXPECT_EQ(last_row(second).base_offset, 2);
}

TEST_F(ReplicaWaitsTest, TheWaitIsBoundedAndNotRepeatedForTheSameUpdate) {
  constexpr auto kNotLeader = kafka::to_wire(ErrorCode::kNotLeaderOrFollower);
  Running<Reply>& held = start_produce(1);
  scheduler_.run_for(ReplicaWaits::kWaitMax);
  EXPECT_EQ(last_row(held).error_code, kNotLeader);
  EXPECT_EQ(last_row(start_produce(1)).error_code, kNotLeader);

  apply_leadership(1, 0);
  publish_leaderships({3, 0, 0});
  Running<Reply>& later = start_produce(2);
  EXPECT_FALSE(later.is_done());
  apply_leadership(2, 0);
  EXPECT_EQ(last_row(later).error_code, 0);
}

TEST_F(ReplicaWaitsTest, ARequestKeepsWaitingWhileAnEarlierImageIsApplied) {
  const metadata::ImagePtr earlier = images_.current();
  publish_leaderships({3, 0, 0});
  Running<Reply>& held = start_produce(2);
  waits_.set_applied(earlier);
  settle();
  EXPECT_FALSE(held.is_done());
  apply_leadership(2, 0);
  EXPECT_EQ(last_row(held).error_code, 0);
}

TEST_F(ReplicaWaitsTest, ARequestWaitsNeitherForLaterImagesNorForOtherClients) {
  const metadata::ImagePtr earlier = images_.current();
  publish_leaderships({3, 0, 0});
  Running<Reply>& other = start_produce(2, "second");
  Running<Reply>& held = start_produce(1);
  waits_.set_applied(earlier);
  settle();
  EXPECT_TRUE(held.is_done());
  EXPECT_FALSE(other.is_done());
  apply_leadership(2, 0);
}

TEST(IdleLaneTest, AnImageWakesOnlyTheReactorsThatNeedIt) {
  aio::SimScheduler scheduler(1);
  aio::SimReactor lane(scheduler);
  ReplicaWaits waits(kSelf, {&lane});
  metadata::ImageSource images;
  images.subscribe(
      lane, [](const metadata::ImageUpdate&) {},
      [](const metadata::ImageUpdate& update) { return update.is_brokers_changed; });
  ASSERT_TRUE(scheduler.step());
  images.publish({.before = images.current(), .after = images.current()});
  waits.set_applied(images.current());
  EXPECT_FALSE(scheduler.step());
  images.publish({.before = images.current(), .after = images.current(), .is_brokers_changed = true});
  EXPECT_TRUE(scheduler.step());
}

TEST_F(ReplicaWaitsTest, StoppingResumesHeldRequests) {
  Running<Reply>& held = start_produce(1);
  waits_.stop();
  settle();
  EXPECT_TRUE(held.is_done());
  EXPECT_TRUE(start_produce(1).is_done());
}

}  // namespace
}  // namespace penstock::handlers::replica_waits_test
