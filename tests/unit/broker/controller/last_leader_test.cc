// The eligible leader replicas wait for a last leader that may have acks=1 records.
#include <cstdint>
#include <map>
#include <vector>

#include "tests/unit/broker/controller/controller_fixture.h"

namespace penstock::metadata::last_leader_test {
namespace {

// Broker 3 leads and is alone in the ISR. Brokers 1 and 2 are running, and are eligible leader replicas.
class LastLeader : public ControllerFixture {
 protected:
  LastLeader() : ControllerFixture(with_timeout()), epochs_(start_brokers(3)) {
    EXPECT_EQ(set_feature(kElrVersion, 1).error_code, 0);
    create_on("orders", {3, 1, 2}, {{"min.insync.replicas", "2"}});
    EXPECT_EQ(alter_isr("orders", {3}, epochs_), ErrorCode::kNone);
  }

  static ControllerOptions with_timeout() {
    ControllerOptions result = options();
    result.unclean_recovery_timeout = base::seconds(30);
    return result;
  }

  void report_marks(bool is_marked, std::uint64_t incarnation = 1) {
    health::Report report{.node_id = 3, .incarnation_id = {1, incarnation}};
    report.marks_version = 1;
    report.has_marks = true;
    if (is_marked) report.marks.push_back({controller_.image().topic("orders")->id, {0}});
    ASSERT_TRUE(controller_.demotions().reports().record(report, controller_.image(), now_));
  }

  std::int32_t leader_after(int seconds, const std::vector<std::int32_t>& running = {1, 2}) {
    for (int i = 0; i < seconds; ++i) {
      now_ += base::seconds(1);
      for (const std::int32_t id : running) beat(id, epochs_.at(id));
      while (controller_.next_deadline() <= now_) apply(controller_.due_work(at()).records);
    }
    return partition("orders").leader;
  }

  std::map<std::int32_t, std::int64_t> epochs_;
};

TEST_F(LastLeader, ItLeadsAgainAfterACleanRestart) {
  report_marks(true);
  EXPECT_EQ(leader_after(20), kNoLeader);
  epochs_[3] = register_broker(3, 2, epochs_[3]);
  report_marks(false, 2);
  EXPECT_EQ(leader_after(2), kNoLeader);
  EXPECT_EQ(leader_after(1, {1, 2, 3}), 3);
}

TEST_F(LastLeader, AControllerThatHasNeverHeardFromItWaitsToo) {
  epochs_[3] = register_broker(3, 2, epochs_[3]);
  report_marks(false, 2);
  EXPECT_EQ(leader_after(2), kNoLeader);
  EXPECT_EQ(leader_after(1, {1, 2, 3}), 3);
}

TEST_F(LastLeader, TheWaitIsBoundedAndEndsWithACleanElection) {
  report_marks(true);
  EXPECT_EQ(leader_after(35), kNoLeader);
  EXPECT_EQ(leader_after(10), 1);
  EXPECT_EQ(partition("orders").leader_recovery_state, kRecovered);
}

TEST_F(LastLeader, APartitionThatIsNotMarkedDoesNotWait) {
  report_marks(false);
  EXPECT_EQ(leader_after(11), 1);
}

TEST_F(LastLeader, AProvedCrashDoesNotWait) {
  report_marks(true);
  controller_.fast_fence().lost(kafka::NodeId(3), kafka::BrokerEpoch(epochs_[3]), now_);
  controller_.fast_fence().proved(kafka::NodeId(3), kafka::BrokerEpoch(epochs_[3]), now_);
  apply(controller_.due_work(at()).records);
  EXPECT_EQ(partition("orders").leader, 1);
}

TEST_F(LastLeader, AnUncleanRestartEndsTheWait) {
  report_marks(true);
  EXPECT_EQ(leader_after(11), kNoLeader);
  epochs_[3] = register_broker(3, 2);
  EXPECT_EQ(leader_after(1), 1);
}

TEST_F(LastLeader, ATopicThatAllowsUncleanElectionsDoesNotWait) {
  set_config({ResourceType::kTopic, "orders"}, "unclean.leader.election.enable", "true");
  report_marks(true);
  EXPECT_EQ(leader_after(11), 1);
}

}  // namespace
}  // namespace penstock::metadata::last_leader_test
