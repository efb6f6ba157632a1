// Brokers that lead nothing since they will be stopped soon.
#include "broker/controller/resting_brokers.h"

#include "tests/unit/broker/controller/controller_fixture.h"

namespace penstock::metadata::resting_brokers_test {
namespace {

using kafka::NodeId;

class RestingBrokersTest : public ControllerFixture {
 protected:
  std::string rest(std::int32_t broker) {
    const std::string refusal = controller_.rest_leaders(NodeId(broker), now_).value_or("");
    do_due_work();
    return refusal;
  }
  // Returns how many partitions have changed.
  std::size_t do_due_work() {
    std::size_t changed = 0;
    while (true) {
      const auto work = controller_.due_work(at());
      if (work.records.empty()) return changed;
      changed += work.records.size();
      apply(work.records);
    }
  }

  std::map<std::int32_t, std::int64_t> epochs_ = start_brokers(3);
};

TEST_F(RestingBrokersTest, LeadershipsLeaveItAndComeBack) {
  create_on("orders", {1, 2, 3});
  create_on("alone", {1});
  EXPECT_EQ(rest(1), "");
  EXPECT_EQ(partition("orders").leader, 2);
  EXPECT_EQ(partition("orders").isr, (std::vector<std::int32_t>{1, 2, 3})) << "it follows";
  EXPECT_EQ(partition("alone").leader, 1) << "nobody else can";
  // Balancing takes nothing back, nor does who asks for the preferred leaders.
  now_ += base::seconds(299);
  for (const auto& [id, epoch] : epochs_) beat(id, epoch);
  EXPECT_EQ(rest(1), "");
  now_ += base::seconds(2);
  EXPECT_EQ(do_due_work(), 0U);
  EXPECT_TRUE(controller_.decide(kafka::ElectLeadersRequest(), at()).records.empty());
  EXPECT_TRUE(controller_.wake_leaders(NodeId(1), now_));
  EXPECT_EQ(do_due_work(), 1U);
  EXPECT_EQ(partition("orders").leader, 1);
  EXPECT_FALSE(controller_.wake_leaders(NodeId(1), now_));
}

TEST_F(RestingBrokersTest, ItLeadsWhenTheOthersAreGone) {
  create_on("orders", {1, 2});
  EXPECT_EQ(rest(1), "");
  EXPECT_EQ(partition("orders").leader, 2);
  fall_silent(2, epochs_);
  EXPECT_EQ(partition("orders").leader, 1);
  beat(2, epochs_[2]);
  EXPECT_EQ(alter_isr("orders", {1, 2}, epochs_), ErrorCode::kNewLeaderElected);
  EXPECT_EQ(partition("orders").leader, 2) << "somebody else can again";
}

TEST_F(RestingBrokersTest, NotMoreThanHalfOfThemRest) {
  EXPECT_EQ(rest(1), "");
  EXPECT_EQ(rest(2),
            "2 of the 3 active brokers would lead no partitions, and at most half may give up leadership");
  EXPECT_EQ(rest(1), "") << "again";
  EXPECT_EQ(rest(9), "broker 9 is not registered");
}

TEST_F(RestingBrokersTest, ARestartEndsIt) {
  EXPECT_EQ(rest(1), "");
  epochs_[1] = register_broker(1, 2, epochs_[1]);
  beat(1, epochs_[1]);
  EXPECT_FALSE(controller_.is_resting(NodeId(1)));
  EXPECT_EQ(rest(2), "") << "the next drain";
}

TEST_F(RestingBrokersTest, ItEndsWhenNobodyAsksAgain) {
  create_on("orders", {1, 2, 3});
  EXPECT_EQ(rest(1), "");
  now_ += RestingBrokers::kHeldMax;
  for (const auto& [id, epoch] : epochs_) beat(id, epoch);
  do_due_work();
  EXPECT_EQ(partition("orders").leader, 1);
  EXPECT_FALSE(controller_.is_resting(NodeId(1)));
}

}  // namespace
}  // namespace penstock::metadata::resting_brokers_test
