// Who may take the place of a broker that is registered: a process that follows it, and no copy of it.
#include "tests/unit/broker/controller/controller_fixture.h"

namespace penstock::metadata::registration_test {
namespace {

using kafka::BrokerEpoch;
using kafka::NodeId;

class RegistrationTest : public ControllerFixture {
 protected:
  BrokerEpoch epoch_of(std::int32_t broker) { return controller_.image().broker(NodeId(broker))->epoch; }
  void lose(std::int32_t broker) { controller_.fast_fence().lost(NodeId(broker), epoch_of(broker), now_); }
  void prove(std::int32_t broker) { controller_.fast_fence().proved(NodeId(broker), epoch_of(broker), now_); }
  // Another controller begins with what is committed. It has heard of nobody.
  void follow_the_controller() {
    ImageBuilder committed(controller_.image());
    controller_.deactivate();
    controller_.activate(committed, now_);
  }
  std::int16_t try_to_register(std::int32_t id, std::uint64_t incarnation, std::uint64_t directory = 0,
                               std::int64_t previous_epoch = -1) {
    auto request = registration(id, incarnation);
    request.previous_broker_epoch = previous_epoch;
    if (directory != 0) request.log_dirs = {{7, directory}};
    auto decision = controller_.decide(request, at());
    apply(decision.records);
    return decision.response.error_code;
  }
};

TEST_F(RegistrationTest, WhoeverFollowsADeadIncarnationRegistersAtOnce) {
  start_brokers(3);
  EXPECT_EQ(try_to_register(2, 7), to_wire(ErrorCode::kDuplicateBrokerRegistration));
  lose(2);
  lose(3);
  EXPECT_EQ(try_to_register(2, 7), to_wire(ErrorCode::kDuplicateBrokerRegistration));
  prove(2);
  EXPECT_TRUE(controller_.due_work(at()).records.empty()) << "not fenced fast: two vanished";
  EXPECT_EQ(try_to_register(2, 7), 0);
}

TEST_F(RegistrationTest, WhoWasLetGoRegistersAtOnceWhenItIsBack) {
  auto epochs = start_brokers(3);
  EXPECT_EQ(try_to_register(2, 7), to_wire(ErrorCode::kDuplicateBrokerRegistration));
  EXPECT_TRUE(beat(2, epochs[2], true).should_shut_down);
  EXPECT_TRUE(beat(2, epochs[2], true).should_shut_down) << "the first answer may have been lost";
  EXPECT_EQ(try_to_register(2, 7), to_wire(ErrorCode::kNone));
}

TEST_F(RegistrationTest, ACopyOfALivingBrokersVolumeDoesNotTakeItsPlaceAfterAFailover) {
  auto epochs = start_brokers(3);
  create_on("orders", {2});
  follow_the_controller();
  EXPECT_EQ(try_to_register(2, 7), to_wire(ErrorCode::kDuplicateBrokerRegistration)) << "not heard of yet";
  now_ += base::seconds(8);
  EXPECT_EQ(try_to_register(2, 7), to_wire(ErrorCode::kDuplicateBrokerRegistration));
  beat(2, epochs[2]);
  now_ += base::seconds(8);
  EXPECT_EQ(try_to_register(2, 7), to_wire(ErrorCode::kDuplicateBrokerRegistration));
  EXPECT_EQ(partition("orders").leader, 2);
}

TEST_F(RegistrationTest, WhereAllWereKilledTogetherNobodyWaitsForASession) {
  auto epochs = start_brokers(3);
  follow_the_controller();
  controller_.fast_fence().absent(NodeId(2), BrokerEpoch(epochs[2]));
  controller_.fast_fence().absent(NodeId(3), BrokerEpoch(epochs[3]));
  EXPECT_TRUE(controller_.due_work(at()).records.empty()) << "no reason to fence anybody";
  beat(3, epochs[3]);
  EXPECT_EQ(try_to_register(2, 7, 99), to_wire(ErrorCode::kDuplicateBrokerRegistration))
      << "another directory";
  EXPECT_EQ(try_to_register(3, 7), to_wire(ErrorCode::kDuplicateBrokerRegistration)) << "it sends heartbeats";
  EXPECT_EQ(try_to_register(2, 7), 0);
  EXPECT_EQ(try_to_register(2, 8), to_wire(ErrorCode::kDuplicateBrokerRegistration)) << "it is there again";
}

TEST_F(RegistrationTest, WhoeverWasThereAgainIsNotAbsent) {
  auto epochs = start_brokers(2);
  follow_the_controller();
  controller_.fast_fence().absent(NodeId(2), BrokerEpoch(epochs[2]));
  controller_.fast_fence().back(NodeId(2));
  EXPECT_EQ(try_to_register(2, 7), to_wire(ErrorCode::kDuplicateBrokerRegistration));
}

TEST_F(RegistrationTest, TheEpochOfACleanStopSaysThatTheLastProcessHasEnded) {
  auto epochs = start_brokers(2);
  follow_the_controller();
  EXPECT_EQ(try_to_register(2, 7, 0, epochs[1]), to_wire(ErrorCode::kDuplicateBrokerRegistration));
  EXPECT_EQ(try_to_register(2, 7, 0, epochs[2]), 0);
}

// A controller whose own broker is incarnation 9 of broker 1.
class OwnNodeTest : public ControllerFixture {
 protected:
  OwnNodeTest() : ControllerFixture(options_with_incarnation()) {}
  static ControllerOptions options_with_incarnation() {
    ControllerOptions options = ControllerFixture::options();
    options.incarnation_id = {1, 9};
    return options;
  }
  std::int16_t try_to_register(std::uint64_t incarnation) {
    auto decision = controller_.decide(registration(1, incarnation), at());
    apply(decision.records);
    return decision.response.error_code;
  }
};

TEST_F(OwnNodeTest, ACopyOfTheControllersOwnVolumeDoesNotTakeItsPlace) {
  beat(1, register_broker(1, 5));
  EXPECT_EQ(try_to_register(6), to_wire(ErrorCode::kDuplicateBrokerRegistration));
  EXPECT_EQ(try_to_register(9), 0) << "its own earlier life has ended";
  now_ += base::seconds(20);
  EXPECT_EQ(try_to_register(6), to_wire(ErrorCode::kDuplicateBrokerRegistration));
}

}  // namespace
}  // namespace penstock::metadata::registration_test
