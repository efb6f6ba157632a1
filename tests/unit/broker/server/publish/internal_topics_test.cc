#include "broker/server/publish/internal_topics.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/aio/sim_scheduler.h"
#include "broker/metadata/image_builder.h"
#include "kafka/error_codes.h"
#include "tests/unit/broker/handlers/topic_maker.h"

namespace penstock::server::internal_topics_test {
namespace {

using Replicas = std::vector<std::int32_t>;

// __consumer_offsets, and brokers that come and go.
class InternalTopicsTest : public ::testing::Test {
 protected:
  void enroll(std::int32_t id, const std::string& rack = "", bool is_fenced = false) {
    kafka::RegisterBrokerRecord record;
    record.broker_id = id;
    record.broker_epoch = id;
    record.fenced = is_fenced;
    if (!rack.empty()) record.rack = rack;
    ASSERT_TRUE(builder.replay(record));
  }
  void add_topic(const std::string& name = "__consumer_offsets") {
    ASSERT_TRUE(builder.replay(kafka::TopicRecord{.name = name, .topic_id = kTopic}));
  }
  // Led by the first.
  void add_partition(const Replicas& replicas, const Replicas& adding = {}) {
    kafka::PartitionRecord record;
    record.topic_id = kTopic;
    record.partition_id = partitions_++;
    record.replicas = record.isr = replicas;
    record.adding_replicas = adding;
    record.leader = replicas.front();
    ASSERT_TRUE(builder.replay(record));
  }
  std::map<std::int32_t, Replicas> missing(std::int32_t self, std::size_t replicas = 3) const {
    std::map<std::int32_t, Replicas> wanted;
    const auto request =
        InternalTopics::missing(builder.image(), kafka::NodeId(self), coordinator::kOffsetsTopic, replicas);
    for (const auto& topic : request.topics) {
      EXPECT_EQ(topic.name, "__consumer_offsets");
      for (const auto& partition : topic.partitions) wanted[partition.partition_index] = *partition.replicas;
    }
    return wanted;
  }

  static constexpr base::Uuid kTopic{3, 1};
  metadata::ImageBuilder builder;

 private:
  std::int32_t partitions_ = 0;
};

TEST_F(InternalTopicsTest, AsksForThePartitionsThatItLeadsAndThatHaveTooFew) {
  for (const int id : {1, 2, 3}) enroll(id);
  add_topic();
  add_partition({1});
  add_partition({2, 1});
  add_partition({3, 1, 2});
  add_partition({1, 2, 3}, {2, 3});
  EXPECT_EQ(missing(1), (std::map<std::int32_t, Replicas>{{0, {1, 3, 2}}}));
  EXPECT_EQ(missing(2), (std::map<std::int32_t, Replicas>{{1, {2, 1, 3}}}));
  EXPECT_TRUE(missing(3).empty());
  EXPECT_TRUE(missing(1, 1).empty());
}

TEST_F(InternalTopicsTest, GivesAsManyAsThereAreBrokersInService) {
  enroll(1);
  enroll(2, "", true);
  add_topic();
  add_partition({1});
  EXPECT_TRUE(missing(1).empty());
  enroll(3);
  EXPECT_EQ(missing(1), (std::map<std::int32_t, Replicas>{{0, {1, 3}}}));
}

TEST_F(InternalTopicsTest, LeavesOtherTopicsAlone) {
  for (const int id : {1, 2, 3}) enroll(id);
  EXPECT_TRUE(missing(1).empty());
  add_topic("orders");
  add_partition({1});
  EXPECT_TRUE(missing(1).empty());
}

TEST_F(InternalTopicsTest, GoesToOtherRacksFirstAndThenWhereThereIsLeast) {
  enroll(1, "a");
  enroll(2, "a");
  for (const int id : {3, 4, 5}) enroll(id, "b");
  add_topic();
  for (int i = 0; i < 6; ++i) add_partition({1});
  std::map<std::int32_t, int> load;
  for (const auto& [index, replicas] : missing(1, 2)) ++load[replicas.at(1)];
  EXPECT_EQ(load, (std::map<std::int32_t, int>{{3, 2}, {4, 2}, {5, 2}}));
}

TEST_F(InternalTopicsTest, MovesAFewPartitionsAtATime) {
  for (const int id : {1, 2, 3}) enroll(id);
  add_topic();
  for (int i = 0; i < 4; ++i) add_partition({1, 2, 3}, {3});
  for (int i = 0; i < 40; ++i) add_partition({1});
  EXPECT_EQ(missing(1).size(), InternalTopics::kMovesMax - 4);
}

class Controller final : public handlers::FakeController<Controller> {
 public:
  kafka::AlterPartitionReassignmentsResponse respond(
      const kafka::AlterPartitionReassignmentsRequest& /*request*/) {
    ++asked;
    kafka::AlterPartitionReassignmentsResponse response;
    response.error_code = kafka::to_wire(answer);
    return response;
  }
  kafka::ErrorCode answer = kafka::ErrorCode::kNone;
  int asked = 0;
};

// The same in a broker that runs, number 1.
class InternalTopicsRunTest : public InternalTopicsTest {
 protected:
  void SetUp() override {
    enroll(1);
    add_topic();
    add_partition({1});
    images.publish(builder.publish());
    reactor.post([this] { topics.start(); });
  }
  void TearDown() override {
    bool is_stopped = false;
    const auto stop = [](InternalTopics& of, bool* done) -> aio::Task<> {
      co_await of.stop();
      *done = true;
    };
    reactor.post([&] { aio::start_detached(stop(topics, &is_stopped)); });
    scheduler.run_for(base::seconds(1));
    EXPECT_TRUE(is_stopped);
  }
  void join(std::int32_t id) {
    enroll(id);
    images.publish(builder.publish());
  }

  aio::SimScheduler scheduler{1};
  aio::SimReactor reactor{scheduler};
  metadata::ImageSource images;
  Controller controller;
  coordinator::InternalTopicsConfig config;
  InternalTopics topics{{.reactor = reactor,
                         .images = images,
                         .controller = controller,
                         .self = kafka::NodeId(1),
                         .topics = config,
                         .calm = base::seconds(30)}};
};

TEST_F(InternalTopicsRunTest, BeginsWhenTheBrokersHaveBeenTheSameForAWhile) {
  scheduler.run_for(base::seconds(40));
  join(2);
  scheduler.run_for(base::seconds(20));
  join(3);
  scheduler.run_for(base::seconds(28));
  EXPECT_EQ(controller.asked, 0);
  scheduler.run_for(base::seconds(5));
  EXPECT_GT(controller.asked, 0);
}

TEST_F(InternalTopicsRunTest, LeavesTimeToStopABrokerThatWasDrained) {
  const auto put_on = [this](const Replicas& replicas) {
    kafka::PartitionChangeRecord change;
    change.topic_id = kTopic;
    change.partition_id = 0;
    change.replicas = replicas;
    change.isr = replicas;
    EXPECT_TRUE(builder.replay(change));
    images.publish(builder.publish());
  };
  join(2);
  join(3);
  put_on({1, 2, 3});
  scheduler.run_for(base::seconds(100));
  ASSERT_EQ(controller.asked, 0);
  put_on({1, 2});
  scheduler.run_for(base::seconds(29));
  EXPECT_EQ(controller.asked, 0);
  scheduler.run_for(base::seconds(5));
  EXPECT_GT(controller.asked, 0) << "it was not stopped";
}

TEST_F(InternalTopicsRunTest, AsksLessOftenWhileItIsRefused) {
  controller.answer = kafka::ErrorCode::kClusterAuthorizationFailed;
  join(2);
  scheduler.run_for(std::chrono::minutes(10));
  EXPECT_GT(controller.asked, 10);
  EXPECT_LT(controller.asked, 50);
}

}  // namespace
}  // namespace penstock::server::internal_topics_test
