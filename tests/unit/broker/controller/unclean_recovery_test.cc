#include <map>
#include <vector>

#include "tests/unit/broker/controller/controller_fixture.h"

namespace penstock::metadata::unclean_recovery_test {
namespace {

// All three brokers have crashed and registered again. Broker 3 led last.
class Recovery : public ControllerFixture {
 protected:
  Recovery() : ControllerFixture(with_recovery()), epochs_(start_brokers(3)) {
    EXPECT_EQ(set_feature(kElrVersion, 1).error_code, 0);
    create_on("orders", {1, 2, 3}, {{"min.insync.replicas", "2"}});
    create_on("unreported", {1, 2, 3}, {{"min.insync.replicas", "2"}});
    create_on("single", {1});
    now_ += base::seconds(10);
    for (auto& [id, epoch] : epochs_) epoch = register_broker(id, 2);
  }

  static ControllerOptions with_recovery() {
    ControllerOptions result = options();
    result.unclean_recovery_timeout = base::seconds(30);
    result.moves_per_turn = 1;
    return result;
  }

  void report(std::int32_t id, kafka::AlterPartitionRequest::LogEnd end) {
    kafka::AlterPartitionRequest request;
    request.broker_id = id;
    request.broker_epoch = epochs_.at(id);
    end.topic_id = controller_.image().topic("orders")->id;
    end.leader_epoch += partition("orders").leader_epoch;
    request.log_ends.push_back(end);
    EXPECT_EQ(controller_.decide(request, at()).response.error_code, 0);
  }

  // Returns the leader after that many seconds. A broker that is starting sends heartbeats, but stays fenced.
  std::int32_t leader_after(int seconds, const std::vector<std::int32_t>& running = {1, 2, 3},
                            std::int32_t starting = -1) {
    for (int i = 0; i < seconds; ++i) {
      now_ += base::seconds(1);
      for (const std::int32_t id : running) beat(id, epochs_.at(id));
      if (starting >= 0) {
        const kafka::BrokerHeartbeatRequest request{
            .broker_id = starting, .broker_epoch = epochs_.at(starting), .want_fence = true};
        apply(controller_.decide(request, at()).records);
      }
      while (controller_.next_deadline() <= now_) apply(controller_.due_work(at()).records);
    }
    return partition("orders").leader;
  }

  std::int32_t request_election() {
    kafka::ElectLeadersRequest request;
    request.election_type = 1;
    request.topic_partitions.reset();
    apply(controller_.decide(request, at()).records);
    return partition("orders").leader;
  }

  void report_all_but_first() {
    report(2, {.last_record_epoch = 0, .end_offset = 400});
    report(3, {.last_record_epoch = 0, .end_offset = 60});
  }

  std::map<std::int32_t, std::int64_t> epochs_;
};

TEST_F(Recovery, TheLongestLogIsElectedOnceAllHaveReported) {
  report_all_but_first();
  EXPECT_EQ(leader_after(5), kNoLeader);
  EXPECT_EQ(partition("single").leader, 1);
  report(1, {.last_record_epoch = 0, .end_offset = 461});
  EXPECT_EQ(leader_after(1), 1);
  EXPECT_EQ(partition("orders").isr, std::vector<std::int32_t>{1});
  EXPECT_EQ(partition("orders").leader_recovery_state, kRecovering);
}

TEST_F(Recovery, ADelayedHeartbeatFromItsStartDoesNotFenceTheNewLeader) {
  report_all_but_first();
  report(1, {.last_record_epoch = 0, .end_offset = 461});
  ASSERT_EQ(leader_after(1), 1);
  EXPECT_EQ(leader_after(1, {1, 2, 3}, 1), 1);
}

TEST_F(Recovery, ALaterEpochBeatsALongerLog) {
  report_all_but_first();
  report(1, {.last_record_epoch = 1, .end_offset = 300});
  EXPECT_EQ(leader_after(1), 1);
}

TEST_F(Recovery, ALaterEpochThatTheLastLeaderNeverFetchedLoses) {
  report(1, {.last_record_epoch = 5, .end_offset = 110});
  report(2, {.last_record_epoch = 7,
             .end_offset = 121,
             .high_watermark = 100,
             .last_epochs = {{5, 0}, {6, 100}, {7, 120}}});
  report(3, {.last_record_epoch = 5, .end_offset = 105});
  EXPECT_EQ(leader_after(1), 1);
}

TEST_F(Recovery, ALaterEpochThatContinuesTheLogOfTheLastLeaderWins) {
  report(1, {.last_record_epoch = 5, .end_offset = 110});
  report(2, {.last_record_epoch = 6, .end_offset = 101, .last_epochs = {{5, 0}, {6, 100}}});
  report(3, {.last_record_epoch = 5, .end_offset = 100});
  EXPECT_EQ(leader_after(1), 2);
}

TEST_F(Recovery, ALaterEpochWithCommittedRecordsBeatsTheLastLeader) {
  report(1, {.last_record_epoch = 5, .end_offset = 110});
  report(2, {.last_record_epoch = 7,
             .end_offset = 106,
             .high_watermark = 101,
             .last_epochs = {{6, 100}, {7, 105}}});
  report(3, {.last_record_epoch = 5, .end_offset = 110});
  EXPECT_EQ(leader_after(1), 2);
}

TEST_F(Recovery, ALogThatRetentionHasEmptiedIsComparedByItsEnd) {
  report_all_but_first();
  report(1, {.end_offset = 401});
  EXPECT_EQ(leader_after(1), 1);
}

TEST_F(Recovery, AReplicaThatWouldRefuseToLeadLosesATie) {
  report(1, {.last_record_epoch = 0, .end_offset = 400});
  report(2, {.end_offset = 0});
  report(3, {.last_record_epoch = 0, .end_offset = 400, .is_missing_records = true});
  EXPECT_EQ(leader_after(1), 1);
}

TEST_F(Recovery, TheWaitForABrokerThatIsDownIsBounded) {
  EXPECT_EQ(leader_after(10, {}), kNoLeader);  // The session of broker 1 expires.
  report_all_but_first();
  EXPECT_EQ(leader_after(30, {2, 3}), kNoLeader);
  EXPECT_EQ(leader_after(1, {2, 3}), 2);
  EXPECT_EQ(partition("unreported").leader, 3) << "Without reports, Kafka's choice stands.";
}

TEST_F(Recovery, ABrokerThatIsStartingGetsMoreTime) {
  report_all_but_first();
  EXPECT_EQ(leader_after(300, {2, 3}, 1), kNoLeader);
  EXPECT_EQ(leader_after(1, {2, 3}, 1), 2);
}

TEST_F(Recovery, ABrokerThatStartsSlowlyHasTimeToReport) {
  report_all_but_first();
  EXPECT_EQ(leader_after(100, {2, 3}, 1), kNoLeader);
  EXPECT_EQ(leader_after(29), kNoLeader);
  EXPECT_EQ(leader_after(1), 2);
}

TEST_F(Recovery, TheBrokerWithTheBestReportMayRestart) {
  report_all_but_first();
  EXPECT_EQ(leader_after(100, {2, 3}, 1), kNoLeader);
  EXPECT_EQ(leader_after(10, {3}, 1), kNoLeader);
  report(1, {.last_record_epoch = 0, .end_offset = 70});
  EXPECT_EQ(leader_after(60, {1, 3}), kNoLeader);
  epochs_[2] = register_broker(2, 3);
  EXPECT_EQ(leader_after(1), kNoLeader);
  report(2, {.last_record_epoch = 0, .end_offset = 400});
  EXPECT_EQ(leader_after(1), 2);
}

TEST_F(Recovery, TheWaitForTheBestReportIsBounded) {
  report_all_but_first();
  report(1, {.last_record_epoch = 0, .end_offset = 70});
  EXPECT_EQ(leader_after(300, {1, 3}), kNoLeader);
  EXPECT_EQ(leader_after(1, {1, 3}), 1);
}

TEST_F(Recovery, ALastLeaderThatCannotOpenItsLogIsReplacedOnlyOnRequest) {
  report(1, {.last_record_epoch = 0, .end_offset = 70});
  report(2, {.last_record_epoch = 0, .end_offset = 400});
  report(3, {.leader_epoch = -1, .is_unopened = true});
  EXPECT_EQ(leader_after(400), kNoLeader);
  EXPECT_EQ(request_election(), 2);
}

TEST_F(Recovery, AnUnopenedLogIsElectedOnlyOnceItHasOpened) {
  for (const std::int32_t id : {1, 2, 3}) report(id, {.is_unopened = true});
  EXPECT_EQ(leader_after(40), kNoLeader);
  EXPECT_EQ(request_election(), kNoLeader);
  report(3, {.last_record_epoch = 0, .end_offset = 60});
  report(3, {.is_unopened = true});  // This report was delayed.
  EXPECT_EQ(leader_after(31), 3);
}

TEST_F(Recovery, ThePartitionWaitsForItsLastKnownLeaderAsInKafka) {
  report_all_but_first();
  EXPECT_EQ(leader_after(400, {1, 2}), kNoLeader);
}

TEST_F(Recovery, ReportsOfAnEarlierIncarnationOrLeaderEpochDoNotCount) {
  report_all_but_first();
  report(1, {.last_record_epoch = 0, .end_offset = 461});
  epochs_[1] = register_broker(1, 3, epochs_[1]);
  report(1, {.leader_epoch = -1, .last_record_epoch = 0, .end_offset = 461});
  EXPECT_EQ(leader_after(5), kNoLeader);
}

TEST_F(Recovery, ANewActiveControllerContinues) {
  controller_.activate(ImageBuilder(controller_.image()), now_);
  report_all_but_first();
  report(1, {.end_offset = 0});
  EXPECT_EQ(leader_after(1), 2);
}

TEST_F(Recovery, ARequestedUncleanElectionComparesWithoutWaiting) {
  report_all_but_first();
  EXPECT_EQ(leader_after(1), kNoLeader);
  EXPECT_EQ(request_election(), 2);
}

TEST_F(Recovery, ATopicThatAllowsUncleanElectionsWaitsOnlyForUnfencedBrokers) {
  ASSERT_EQ(set_config({ResourceType::kTopic, "orders"}, "unclean.leader.election.enable", "true"), 0);
  report(1, {.last_record_epoch = 0, .end_offset = 10});
  EXPECT_EQ(leader_after(1, {1, 2}), kNoLeader);
  report(2, {.last_record_epoch = 0, .end_offset = 20});
  EXPECT_EQ(leader_after(1, {1, 2}), 2);
}

}  // namespace
}  // namespace penstock::metadata::unclean_recovery_test
