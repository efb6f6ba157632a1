#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "broker/metadata/broker_ids.h"
#include "tests/unit/broker/controller/controller_fixture.h"

namespace penstock::metadata::handovers_test {

// Broker 3 leads the partition, and broker 1 is the active controller.
class Handover : public ControllerFixture {
 protected:
  Handover() : ControllerFixture(with_one_voter()), epochs_(start_brokers(4)) {
    create_on("orders", {3, 2, 1});
    for (const auto& [id, epoch] : epochs_) {
      reports_[id].node_id = id;
      reports_[id].incarnation_id = {1, 1};
      reports_[id].write_latency_ms = 0;
      reports_[id].can_hand_over = true;
      reports_[id].marks_version = 0;
      reports_[id].has_marks = true;
    }
    pass(base::seconds(1));
  }

  static ControllerOptions with_one_voter() {
    ControllerOptions result = options();
    result.quorum = [] { return QuorumStanding{.voters = {{kafka::NodeId(1), true}}}; };
    return result;
  }

  void pass(base::Duration time = health::kReportInterval) {
    for (const base::MonoTime end = now_ + time; now_ < end;) {
      now_ += health::kReportInterval;
      for (auto& [id, report] : reports_) {
        beat(id, epochs_.at(id), id == stopping_ || also_stopping_.contains(id));
        ASSERT_TRUE(controller_.demotions().reports().record(report, controller_.image(), now_));
        controller_.notice(report, now_);
        report.ready_handovers.clear();
      }
      for (DueWork work; !(work = controller_.due_work(at())).records.empty();) apply(work.records);
    }
  }
  void mark(std::int32_t broker) {
    reports_[broker].marks = {{controller_.image().topic("orders")->id, {0}}};
    ++reports_[broker].marks_version;
    pass();
  }
  // Stops the reports and heartbeats of broker 3, which the other brokers report as silent.
  void silence_leader(std::int64_t marks_version) {
    reports_.erase(3);
    for (auto& [id, report] : reports_) report.silent_brokers = {{3, 2000, marks_version}};
  }
  std::int32_t leader() { return partition("orders").leader; }
  std::vector<health::Handover> requests() {
    return controller_.handovers().requests_for(kafka::NodeId(leader()));
  }
  void catch_up(std::int32_t successor) {
    const std::vector<health::Handover> all = requests();
    const auto found = std::ranges::find(all, successor, &health::Handover::successor_id);
    ASSERT_NE(found, all.end());
    reports_[leader()].ready_handovers = {found->id};
    pass(base::seconds(1));
  }
  void expect_handover(std::int32_t successor) {
    const std::int32_t before = leader();
    pass(base::seconds(8));
    EXPECT_EQ(leader(), before);
    catch_up(successor);
    EXPECT_EQ(leader(), successor);
  }

  // These return false if the request waits for a handover.
  template <typename Request>
  bool submit(const Request& request) {
    const auto decision = controller_.decide(request, at());
    apply(decision.records);
    return decision.handover_wait == base::Duration::zero();
  }
  bool reassign(const std::optional<Ids>& replicas) {
    kafka::AlterPartitionReassignmentsRequest request;
    request.topics.push_back(
        {.name = "orders", .partitions = {{.partition_index = 0, .replicas = replicas}}});
    return submit(request);
  }
  bool elect_preferred() {
    kafka::ElectLeadersRequest request;
    request.topic_partitions.reset();
    return submit(request);
  }

  std::map<std::int32_t, std::int64_t> epochs_;
  std::map<std::int32_t, health::Report> reports_;
  std::int32_t stopping_ = 0;
  std::set<std::int32_t> also_stopping_;
};

TEST_F(Handover, AReassignmentExpandsTheIsrAndThenWaits) {
  reassign(Ids{4, 2, 1});
  EXPECT_EQ(alter_isr("orders", {3, 2, 1, 4}, epochs_), ErrorCode::kNone);
  EXPECT_EQ(partition("orders").isr, Ids({3, 2, 1, 4}));
  expect_handover(4);
  EXPECT_EQ(partition("orders").replicas, Ids({4, 2, 1}));
}

TEST_F(Handover, ANewControllerContinuesAReassignmentWithItsOwnRequests) {
  reassign(Ids{2});
  reports_[3].ready_handovers = {requests().at(0).id};
  (void)controller_.publish(kafka::Offset(next_offset_), kafka::LeaderEpoch(9));
  controller_.activate(ImageBuilder(controller_.image()), now_);
  EXPECT_TRUE(controller_.due_work(at()).records.empty());
  expect_handover(2);
}

TEST_F(Handover, ARevertedReassignmentEndsTheRequest) {
  reassign(Ids{2});
  EXPECT_TRUE(reassign(std::nullopt));
  pass(base::seconds(3));
  EXPECT_TRUE(controller_.handovers().is_empty());
  EXPECT_EQ(leader(), 3);
}

TEST_F(Handover, AnElectionAndACancellationWait) {
  reassign(Ids{3});
  reassign(Ids{4, 2, 3});
  alter_isr("orders", {3, 4}, epochs_);
  EXPECT_FALSE(elect_preferred());
  catch_up(4);
  EXPECT_TRUE(elect_preferred());
  EXPECT_FALSE(reassign(std::nullopt));
  EXPECT_EQ(leader(), 4);
  catch_up(3);
  EXPECT_TRUE(reassign(std::nullopt));
  EXPECT_EQ(partition("orders").replicas, Ids{3});
}

TEST_F(Handover, AnOldPromiseDoesNotCount) {
  reassign(Ids{2, 3, 1});
  EXPECT_FALSE(elect_preferred());
  catch_up(2);
  pass(base::seconds(5));
  EXPECT_FALSE(elect_preferred());
}

TEST_F(Handover, ARestingBrokerAndTheAutomaticElectionWait) {
  controller_.rest_leaders(kafka::NodeId(3), now_);
  expect_handover(2);
  pass(base::seconds(30));
  controller_.wake_leaders(kafka::NodeId(3), now_);
  expect_handover(3);
}

TEST_F(Handover, AControlledShutdownTakesTheFirstFollowerThatCatchesUp) {
  mark(3);
  stopping_ = 3;
  expect_handover(1);
}

TEST_F(Handover, AControlledShutdownWaitsOnlyForTheMarksIfThereAreNone) {
  stopping_ = 3;
  pass();
  EXPECT_EQ(leader(), 3);
  EXPECT_TRUE(requests().empty());
  pass(base::seconds(2));
  EXPECT_EQ(leader(), 2);
}

TEST_F(Handover, AControlledShutdownHandsOverIfTheMarksOfAnEarlierLeaderAreUnknown) {
  reports_[1].has_marks = false;
  ++reports_[1].marks_version;
  stopping_ = 3;
  expect_handover(2);
}

TEST_F(Handover, AControlledShutdownWaitsForAMarkThatWasInFlight) {
  stopping_ = 3;
  pass();
  mark(3);
  expect_handover(1);
}

TEST_F(Handover, TheTopicsWithTrafficLeaveAFailedBrokerFirst) {
  for (int number = 0; number < 1100; ++number) create_on(std::to_string(number), {3, 2, 1});
  base::Uuid last;
  controller_.image().for_each_topic([&last](const Topic& topic) { last = topic.id; });
  reports_[3].busy_topics = {last};
  pass();
  reports_[3].busy_topics.clear();
  pass();
  silence_leader(0);
  now_ += base::seconds(10);
  for (const auto& [id, report] : reports_) beat(id, epochs_.at(id));
  const Records first_batch = controller_.due_work(at()).records;
  ASSERT_EQ(first_batch.size(), kElectionsPerRound);
  EXPECT_EQ(std::get<kafka::PartitionChangeRecord>(first_batch.front()).topic_id, last);
}

TEST_F(Handover, AControlledShutdownWaitsForAnEligibleLeaderReplica) {
  set_feature(kElrVersion, 1);
  set_config({ResourceType::kTopic, "orders"}, "min.insync.replicas", "2");
  alter_isr("orders", {3}, epochs_);
  stopping_ = 3;
  expect_handover(1);
}

TEST_F(Handover, AControlledShutdownSkipsAReplicaThatIsBeingRemoved) {
  mark(3);
  reassign(Ids{1});
  stopping_ = 3;
  pass();
  EXPECT_EQ(std::ranges::count(requests(), 2, &health::Handover::successor_id), 0);
  expect_handover(1);
}

TEST_F(Handover, AControlledShutdownEndsBeforeTheBrokerGivesUp) {
  mark(3);
  stopping_ = 3;
  pass(base::seconds(26));
  EXPECT_EQ(leader(), 3);
  pass(base::seconds(2));
  EXPECT_EQ(leader(), 2);
}

TEST_F(Handover, ASuccessorThatLeavesTheIsrIsReplaced) {
  reports_[3].write_latency_ms = 300;
  pass(base::seconds(6));
  EXPECT_EQ(alter_isr("orders", {3, 1}, epochs_), ErrorCode::kNone);
  expect_handover(1);
}

TEST_F(Handover, AStalledLeaderWaitsUnlessItsDiskHangs) {
  reports_[3].reactor_stall_ms = 8000;
  pass(base::seconds(1));
  EXPECT_EQ(leader(), 3);
  reports_[3].disk_wait_ms = 8000;
  pass();
  EXPECT_EQ(leader(), 2);
}

TEST_F(Handover, ASilentLeaderKeepsOnlyItsMarkedPartitionsUntilItsSessionExpires) {
  create_on("other", {3, 2, 1});
  mark(3);
  silence_leader(1);
  pass(base::seconds(3));
  EXPECT_EQ(partition("other").leader, 2);
  pass(base::seconds(5));
  EXPECT_EQ(leader(), 3);
  pass(base::seconds(2));
  EXPECT_EQ(leader(), 2);
}

TEST_F(Handover, AMarkThatOnlyAnotherVoterHasKeepsTheLeader) {
  silence_leader(1);
  pass(base::seconds(8));
  EXPECT_EQ(leader(), 3);
}

TEST_F(Handover, TheMarkOfThePreviousLeaderStillCounts) {
  mark(2);
  silence_leader(0);
  pass(base::seconds(8));
  EXPECT_EQ(leader(), 3);
}

TEST_F(Handover, AHungLeaderHandsOverAMarkedPartition) {
  mark(3);
  reports_[3].reactor_stall_ms = reports_[3].disk_wait_ms = 10'000;
  pass(base::seconds(55));
  EXPECT_EQ(leader(), 3);
  pass(base::seconds(10));
  EXPECT_EQ(leader(), 2);
}

TEST_F(Handover, AMarkedPartitionIsHandedOverWhenAllBrokersStop) {
  mark(3);
  stopping_ = 3;
  also_stopping_ = {2, 4};
  pass(base::seconds(2));
  also_stopping_.insert(1);
  pass(base::seconds(3));
  EXPECT_EQ(leader(), 3);
  for (const health::Handover& request : requests()) reports_[3].ready_handovers.push_back(request.id);
  controller_.notice(reports_[3], now_);
  EXPECT_TRUE(beat(3, epochs_.at(3), true).should_shut_down);
  EXPECT_EQ(leader(), 1);
}

TEST_F(Handover, AStallOfAWholeSessionEndsTheWait) {
  reports_[3].reactor_stall_ms = 9000;
  pass();
  EXPECT_EQ(leader(), 2);
}

TEST_F(Handover, OnlyADemotedLeaderIsReplacedAfterAMinute) {
  reassign(Ids{2, 1});
  pass(base::seconds(90));
  EXPECT_EQ(leader(), 3);
  reports_[3].reactor_stall_ms = 2000;
  pass(base::seconds(2));
  EXPECT_EQ(leader(), 2);
}

TEST_F(Handover, MoreThanFitInOneResponseAreRequestedInTurn) {
  constexpr std::int32_t kPerResponse = 2000;
  const Partition& led = partition("orders");
  for (const std::int32_t factor : {2, 10}) {
    Handovers handovers;
    const auto defers = [&](std::int32_t index) {
      return handovers.defers(PartitionChange({}, index, led), 2);
    };
    for (std::int32_t i = 0; i < factor * kPerResponse; ++i) ASSERT_TRUE(defers(i));
    for (std::int32_t round = 0; round < factor; ++round) {
      health::Report report = reports_[3];
      for (const auto& request : handovers.requests_for(kafka::NodeId(3)))
        report.ready_handovers.push_back(request.id);
      ASSERT_EQ(std::ssize(report.ready_handovers), kPerResponse);
      handovers.record(report, now_);
    }
    for (std::int32_t i = 0; i < factor * kPerResponse; ++i) ASSERT_FALSE(defers(i));
  }
}

TEST_F(Handover, ALeaderOfAnEarlierReleaseIsReplacedAtOnce) {
  reports_[3].can_hand_over = false;
  pass();
  reassign(Ids{2, 1});
  EXPECT_EQ(leader(), 2);
}

}  // namespace penstock::metadata::handovers_test
