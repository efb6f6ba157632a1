// When a broker that has started counts as ready.
#include "broker/node/readiness.h"

#include "tests/unit/broker/controller/controller_fixture.h"

namespace penstock::metadata::readiness_test {
namespace {

using kafka::NodeId;

class ReadinessTest : public ControllerFixture {
 protected:
  // As a new process of the broker, which has stopped without a word or by its own wish.
  Readiness restart(std::int32_t broker, bool is_clean = true) {
    const std::int64_t last = epochs_[broker];
    if (is_clean) {
      while (!beat(broker, last, true).should_shut_down) {
        for (const auto& [id, epoch] : epochs_) {
          if (id != broker) beat(id, epoch);
        }
      }
    }
    const auto incarnation = static_cast<std::uint64_t>(next_offset_);
    epochs_[broker] = register_broker(broker, incarnation, last);
    beat(broker, epochs_[broker]);
    return {NodeId(broker), base::Uuid{1, incarnation}};
  }
  std::string why_not(Readiness& readiness) { return readiness.why_not(controller_.image()); }

  std::map<std::int32_t, std::int64_t> epochs_ = start_brokers(3);
};

TEST_F(ReadinessTest, ANewBrokerHasNothingToWaitFor) {
  Readiness one(NodeId(1), {1, 1});
  EXPECT_EQ(why_not(one), "");
  Readiness other_process(NodeId(1), {1, 2});
  EXPECT_EQ(why_not(other_process), "the broker is not registered and unfenced yet");
}

TEST_F(ReadinessTest, ItIsReadyWhenItsReplicasWereInSyncOnce) {
  create_on("orders", {1, 2, 3});
  create_on("others", {2, 3});
  Readiness readiness = restart(1);
  EXPECT_EQ(why_not(readiness), "the replica of orders-0 is not in sync yet");
  ASSERT_EQ(alter_isr("orders", {2, 3, 1}, epochs_), ErrorCode::kNone);
  EXPECT_EQ(why_not(readiness), "");
  ASSERT_EQ(alter_isr("orders", {2, 3}, epochs_), ErrorCode::kNone);
  EXPECT_EQ(why_not(readiness), "") << "what lags later is no start";
}

TEST_F(ReadinessTest, WhatCannotBeCopiedIsNotWaitedFor) {
  create_on("gone", {3, 1});
  ASSERT_EQ(alter_isr("gone", {3}, epochs_), ErrorCode::kNone);
  Readiness readiness = restart(1);
  EXPECT_NE(why_not(readiness), "");
  fall_silent(3, epochs_);
  ASSERT_EQ(partition("gone").leader, kNoLeader);
  EXPECT_EQ(why_not(readiness), "");
}

TEST_F(ReadinessTest, WhatIsOnlyAddedIsNotWaitedFor) {
  create_on("orders", {2, 3});
  kafka::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({.name = "orders", .partitions = {{.replicas = std::vector<std::int32_t>{2, 1}}}});
  apply(controller_.decide(request, at()).records);
  ASSERT_EQ(partition("orders").adding_replicas, std::vector<std::int32_t>{1});
  Readiness readiness = restart(1);
  EXPECT_EQ(why_not(readiness), "");
}

TEST_F(ReadinessTest, WhereAllLagOneStandsIn) {
  create_on("a", {1, 2, 3});
  create_on("b", {2, 3, 1});
  create_on("c", {3, 1, 2});
  ASSERT_EQ(alter_isr("a", {1}, epochs_), ErrorCode::kNone);
  ASSERT_EQ(alter_isr("b", {2}, epochs_), ErrorCode::kNone);
  ASSERT_EQ(alter_isr("c", {3}, epochs_), ErrorCode::kNone);
  Readiness first(NodeId(1), {1, 1});
  Readiness second(NodeId(2), {1, 1});
  EXPECT_EQ(why_not(first), "");
  EXPECT_NE(why_not(second), "");
  ASSERT_EQ(alter_isr("a", {1, 2}, epochs_), ErrorCode::kNone);
  ASSERT_EQ(alter_isr("c", {3, 2}, epochs_), ErrorCode::kNone);
  EXPECT_EQ(why_not(second), "");
  EXPECT_NE(why_not(first), "") << "another does it now, and it still lags";
}

}  // namespace
}  // namespace penstock::metadata::readiness_test
