#include "broker/server/transactions/transaction_markers.h"

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/aio/sim_scheduler.h"
#include "base/aio/sleep.h"
#include "broker/metadata/image_builder.h"
#include "kafka/error_codes.h"

namespace penstock::server::transaction_markers_test {
namespace {

using coordinator::MarkerOrder;
using coordinator::TopicPartitions;
using kafka::ErrorCode;

// Broker 1 coordinates the transactions; of "orders" it leads partition 0, and broker 2 partition 1.
class TransactionMarkersTest : public ::testing::Test {
 protected:
  TransactionMarkersTest() {
    add_topic("__transaction_state", kTransactions, {1});
    add_topic("orders", {7, 2}, {1, 2});
    images_.publish(builder_.publish());
  }
  ~TransactionMarkersTest() override {
    bool is_stopped = false;
    reactor_.post([&] { aio::start_detached(stop(reactor_, markers_, is_stopped)); });
    scheduler_.run_for(base::seconds(1));
    EXPECT_TRUE(is_stopped);
  }
  static aio::Task<> stop(aio::Reactor& here, TransactionMarkers& markers, bool& is_stopped) {
    co_await markers.stop(here);
    is_stopped = true;
  }

  void add_topic(const std::string& name, base::Uuid id, const std::vector<std::int32_t>& leaders) {
    ASSERT_TRUE(builder_.replay(kafka::TopicRecord{.name = name, .topic_id = id}));
    for (std::size_t i = 0; i < leaders.size(); ++i) {
      kafka::PartitionRecord record;
      record.topic_id = id;
      record.partition_id = static_cast<std::int32_t>(i);
      record.replicas = record.isr = {1, 2};
      record.leader = leaders[i];
      record.leader_epoch = 0;
      ASSERT_TRUE(builder_.replay(record));
    }
  }
  void send(std::int64_t producer = 7, TopicPartitions partitions = {{"orders", {0, 1}}}) {
    markers_.send({.transactional_id = "etl-" + std::to_string(producer),
                   .producer_id = kafka::ProducerId(producer),
                   .producer_epoch = kafka::ProducerEpoch(1),
                   .coordinator_epoch = kafka::LeaderEpoch(0),
                   .is_commit = true,
                   .transaction_version = 2,
                   .partitions = std::move(partitions)});
  }

  // What the brokers answer: of each partition these errors first, then none.
  aio::Task<base::Result<kafka::WriteTxnMarkersResponse>> write(kafka::NodeId node,
                                                                kafka::WriteTxnMarkersRequest request) {
    std::ignore = co_await aio::sleep_for(reactor_, base::milliseconds(1));
    ++requests_;
    kafka::WriteTxnMarkersResponse response;
    for (const auto& marker : request.markers) {
      auto& answered = response.markers.emplace_back();
      answered.producer_id = marker.producer_id;
      for (const auto& topic : marker.topics) {
        auto& answered_topic = answered.topics.emplace_back();
        answered_topic.name = topic.name;
        for (const std::int32_t index : topic.partition_indexes) {
          asked_.emplace_back(node.value(), index);
          answered_topic.partitions.push_back(
              {.partition_index = index, .error_code = kafka::to_wire(next_error(index))});
        }
      }
    }
    co_return response;
  }
  ErrorCode next_error(std::int32_t index) {
    std::deque<ErrorCode>& errors = errors_[index];
    if (errors.empty()) return ErrorCode::kNone;
    const ErrorCode error = errors.front();
    errors.pop_front();
    return error;
  }
  aio::Task<coordinator::MarkersWrittenAnswer> report(coordinator::MarkersWritten written) {
    reported_.push_back(std::move(written.transactional_id));
    co_return coordinator::MarkersWrittenAnswer{};
  }

  using Asked = std::vector<std::pair<std::int32_t, std::int32_t>>;  // Broker and partition.
  static constexpr base::Uuid kTransactions{7, 1};
  aio::SimScheduler scheduler_{3};
  aio::SimReactor reactor_{scheduler_};
  metadata::ImageBuilder builder_;
  metadata::ImageSource images_;
  std::map<std::int32_t, std::deque<ErrorCode>> errors_;
  int requests_ = 0;
  Asked asked_;
  std::vector<std::string> reported_;
  TransactionMarkers markers_{
      {.reactors = {&reactor_},
       .images = images_,
       .self = kafka::NodeId(1),
       .write = [this](aio::Reactor&, kafka::NodeId node,
                       kafka::WriteTxnMarkersRequest request) { return write(node, std::move(request)); },
       .report = [this](aio::Reactor&,
                        coordinator::MarkersWritten written) { return report(std::move(written)); }}};
};

TEST_F(TransactionMarkersTest, EachLeaderIsToldAndThenTheCoordinator) {
  send();
  scheduler_.run_for(base::seconds(1));
  EXPECT_EQ(asked_, (Asked{{1, 0}, {2, 1}}));
  EXPECT_EQ(reported_, std::vector<std::string>{"etl-7"});
}

TEST_F(TransactionMarkersTest, OnlyThosePartitionsAreToldAgainThatCouldNotWrite) {
  errors_[0] = {ErrorCode::kNotEnoughReplicas, ErrorCode::kNotLeaderOrFollower};
  errors_[1] = {ErrorCode::kInvalidProducerEpoch};  // It has begun the next transaction: it had its marker.
  send();
  scheduler_.run_for(base::seconds(1));
  EXPECT_EQ(asked_, (Asked{{1, 0}, {2, 1}, {1, 0}, {1, 0}}));
  EXPECT_EQ(reported_.size(), 1U);
}

TEST_F(TransactionMarkersTest, WhatWasDeletedNeedsNoMarker) {
  send(7, {{"gone", {0}}, {"orders", {5}}});
  scheduler_.run_for(base::seconds(1));
  EXPECT_EQ(requests_, 0);
  EXPECT_EQ(reported_.size(), 1U);
}

TEST_F(TransactionMarkersTest, AnOrderEndsUnheardWithItsTerm) {
  errors_[0] = std::deque<ErrorCode>(10'000, ErrorCode::kNotEnoughReplicas);
  send();
  scheduler_.run_for(base::seconds(3));
  EXPECT_GT(requests_, 3);
  kafka::PartitionChangeRecord change;
  change.topic_id = kTransactions;
  change.partition_id = 0;
  change.leader = 2;
  ASSERT_TRUE(builder_.replay(change));
  images_.publish(builder_.publish());
  scheduler_.run_for(base::seconds(3));
  const int requests = requests_;
  scheduler_.run_for(base::seconds(10));
  EXPECT_EQ(requests_, requests);
  EXPECT_TRUE(reported_.empty());
}

TEST_F(TransactionMarkersTest, AnotherCoordinatorsWordEndsAnOrder) {
  errors_[1] = {ErrorCode::kTransactionCoordinatorFenced};
  send();
  scheduler_.run_for(base::seconds(10));
  EXPECT_EQ(requests_, 2);
  EXPECT_TRUE(reported_.empty());
}

TEST_F(TransactionMarkersTest, ManyGoTogether) {
  for (std::int64_t producer = 1; producer <= 100; ++producer) send(producer);
  scheduler_.run_for(base::seconds(1));
  EXPECT_EQ(reported_.size(), 100U);
  EXPECT_LT(requests_, 20);
}

TEST_F(TransactionMarkersTest, AnOverloadDrainsAtCapacityAndDelaysNoOtherLeader) {
  using Queue = peers::NodeQueue<int, int>;
  constexpr std::int64_t kMarkersPerMs = Queue::kInFlightMax * Queue::kItemsMax;
  for (const int factor : {2, 10}) {
    reported_.clear();
    for (std::int64_t producer = 1; producer <= factor * kMarkersPerMs; ++producer)
      send(producer, {{"orders", {1}}});
    send(0, {{"orders", {0}}});
    scheduler_.run_for(base::microseconds(1500));
    EXPECT_EQ(std::ranges::count(reported_, "etl-0"), 1);
    EXPECT_LE(std::ssize(reported_), kMarkersPerMs + 1);
    scheduler_.run_for(base::milliseconds(factor));
    EXPECT_EQ(std::ssize(reported_), factor * kMarkersPerMs + 1);
    reported_.clear();
    send();
    scheduler_.run_for(base::microseconds(1500));
    EXPECT_EQ(reported_.size(), 1U);
  }
}

}  // namespace
}  // namespace penstock::server::transaction_markers_test
