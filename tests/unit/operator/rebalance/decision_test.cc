// The limits, timers and estimates of the rebalancing engine, on constructed layouts.
#include "operator/rebalance/decision.h"

#include <gtest/gtest.h>

#include "operator/rebalance/throttle.h"
#include "operator/resources/topic/move_marks.h"

namespace penstock::reconcile::decision_test {
namespace {

constexpr std::int64_t kMiB = 1 << 20;

class Decisions : public ::testing::Test {
 protected:
  void add_brokers(std::int32_t count) {
    for (std::int32_t id = 0; id < count; ++id) layout.brokers.push_back({id, ""});
  }
  // Spreads single replicas over the first `brokers` brokers.
  void add_topic(const std::string& name, std::int32_t partitions, std::int32_t brokers,
                 std::int64_t bytes = kMiB) {
    for (std::int32_t i = 0; i < partitions; ++i) {
      layout.topics[name].push_back({i % brokers, {i % brokers}, {i % brokers}, {}, {}});
      sizes.partitions[name].push_back(bytes);
    }
  }
  void set_moving(const std::string& topic, std::int32_t index, std::int32_t to, std::int64_t lag_bytes) {
    PartitionState& one = layout.topics.at(topic).at(static_cast<std::size_t>(index));
    one = {one.leader, {to, one.leader}, {one.leader}, {to}, {one.leader}};
    sizes.lags[{topic, index}][to] = lag_bytes;
  }
  RebalanceDecision decide() {
    const auto plan = planner::plan(make_snapshot(layout, sizes, request), request.goals);
    return decide_rebalance({layout, sizes, plan, proven, now_ms}, request, memory);
  }

  ClusterLayout layout;
  ClusterSizes sizes;
  BalanceRequest request;
  RebalanceMemory memory;
  std::set<PartitionKey> proven;
  std::int64_t now_ms = 1'000'000;
};

TEST_F(Decisions, LimitMovesPerBrokerAndPerCluster) {
  add_brokers(11);
  add_topic("a", 330, 10);
  EXPECT_EQ(decide().starts.size(), 5u) << "there is one destination";
  for (std::int32_t id = 11; id < 20; ++id) layout.brokers.push_back({id, ""});
  EXPECT_EQ(decide().starts.size(), kMovesMax);
  request.moves_max = 3;
  set_moving("a", 0, 19, kMiB);
  EXPECT_EQ(decide().starts.size(), 2u) << "a move of another tool takes a slot";
}

TEST_F(Decisions, StartTrafficMovesTogetherAndAfterOtherCopies) {
  add_brokers(3);
  layout.topics["a"].assign(3, {0, {0, 1}, {0, 1}, {}, {}});
  const auto move_of = [](std::int32_t index, planner::BrokerIds replicas, planner::Goal goal) {
    return planner::Move{
        "a", index, {0, 1}, replicas, without_ids(replicas, {0, 1}), without_ids({0, 1}, replicas), 0, goal};
  };
  planner::Plan plan{.moves = {move_of(0, {0, 2}, planner::Goal::kReplicaBalance),
                               move_of(1, {2, 1}, planner::Goal::kTrafficBalance),
                               move_of(2, {1, 0}, planner::Goal::kTrafficBalance)}};
  EXPECT_EQ(decide_rebalance({layout, sizes, plan, proven, now_ms}, request, memory).starts.size(), 1u);
  plan.moves.erase(plan.moves.begin());
  EXPECT_EQ(decide_rebalance({layout, sizes, plan, proven, now_ms}, request, memory).starts.size(), 2u);
}

TEST_F(Decisions, MoveFewCoordinatorsAtATime) {
  add_brokers(10);
  add_topic("__consumer_offsets", 50, 5);
  EXPECT_EQ(decide().starts.size(), kCoordinatorChangesMax);
  const RebalanceDecision at_once = decide();
  EXPECT_TRUE(at_once.starts.empty());
  EXPECT_EQ(at_once.progress.state, BalanceState::kRebalancing);
  now_ms += 2'000;
  EXPECT_EQ(decide().starts.size(), kCoordinatorChangesMax);
}

TEST_F(Decisions, FinishAlthoughAnElectionHasNoEffect) {
  add_brokers(2);
  layout.topics["a"] = {{1, {0, 1}, {0, 1}, {}, {}}};
  EXPECT_EQ(decide().elections, (std::vector<PartitionKey>{{"a", 0}}));
  EXPECT_EQ(decide().progress.state, BalanceState::kBalanced);
}

TEST_F(Decisions, ReportAStallOnlyWhenNoMoveCatchesUp) {
  add_brokers(2);
  add_topic("a", 4, 1);
  set_moving("a", 0, 1, 100);
  set_moving("a", 1, 1, 100);
  EXPECT_EQ(decide().progress.state, BalanceState::kRebalancing);
  now_ms += kStallWindowMs;
  set_moving("a", 0, 1, 200);
  set_moving("a", 1, 1, 50);
  EXPECT_EQ(decide().progress.state, BalanceState::kRebalancing);
  now_ms += kStallWindowMs;
  const BalanceProgress stalled = decide().progress;
  EXPECT_EQ(stalled.state, BalanceState::kStalled);
  EXPECT_EQ(stalled.reason, "NotCatchingUp");
  EXPECT_FALSE(stalled.remaining_seconds);
  request.bytes_per_second *= 2;
  EXPECT_EQ(decide().progress.state, BalanceState::kRebalancing);
}

TEST_F(Decisions, DrainPastStalledMovesOfOthers) {
  add_brokers(3);
  add_topic("a", 3, 3);
  request.moves_max = 1;
  request.leaving = {2};
  set_moving("a", 0, 1, 100);
  EXPECT_TRUE(decide().starts.empty());
  now_ms += kStallWindowMs;
  const RebalanceDecision decision = decide();
  ASSERT_EQ(decision.starts.size(), 1u);
  EXPECT_EQ(decision.starts[0].partition, 2);
  EXPECT_TRUE(decision.progress.cancelled.empty());
}

TEST_F(Decisions, CancelAMoveToALeavingBrokerThatKafkaCouldNotReplace) {
  add_brokers(2);
  add_topic("a", 1, 1);
  set_moving("a", 0, 1, 100);
  request.leaving = {1};
  const RebalanceDecision decision = decide();
  EXPECT_TRUE(decision.starts.empty());
  EXPECT_EQ(decision.progress.cancelled.size(), 1u);
  EXPECT_EQ(decision.progress.state, BalanceState::kRebalancing);
}

TEST_F(Decisions, EstimateFromTheThrottleUntilTheCopyingIsSlower) {
  add_brokers(2);
  add_topic("a", 2, 1, 1000 * kMiB);
  request.bytes_per_second = 10 * kMiB;
  const BalanceProgress planned = decide().progress;
  EXPECT_EQ(planned.remaining_bytes, 1000 * kMiB);
  EXPECT_EQ(planned.remaining_seconds, 100);
  now_ms += 20'000;
  set_moving("a", 0, 1, 900 * kMiB);
  const BalanceProgress measured = decide().progress;
  EXPECT_EQ(measured.remaining_bytes, 900 * kMiB);
  EXPECT_EQ(measured.remaining_seconds, 180);
}

TEST_F(Decisions, CountTheCopiedBytesOfEachRebalanceFromZero) {
  add_brokers(2);
  add_topic("a", 2, 1);
  const PartitionMove move = decide().starts.at(0);
  layout.topics["a"].at(static_cast<std::size_t>(move.partition)) = {1, {1}, {1}, {}, {}};
  ASSERT_EQ(decide().progress.state, BalanceState::kBalanced);
  request.leaving = {1};
  EXPECT_EQ(decide().progress.copied_bytes, 0);
}

TEST_F(Decisions, KeepAMoveWhoseOnlyInSyncReplicaIsNew) {
  add_brokers(3);
  layout.topics["a"] = {{1, {1, 2, 3, 4}, {1}, {1, 2}, {3, 4}}};
  proven = {{"a", 0}};
  request.leaving = {2};
  EXPECT_TRUE(decide().progress.cancelled.empty());
}

TEST_F(Decisions, CoolPartitionsDownForAnHourAfterTheirMove) {
  add_brokers(2);
  add_topic("a", 2, 1);
  ASSERT_EQ(decide().starts.size(), 1u);
  EXPECT_EQ(memory.cooling_down(now_ms).size(), 1u);
  request.goals = planner::Options::required_only();
  decide();
  EXPECT_EQ(memory.cooling_down(now_ms + kCooldownMs - 1).size(), 1u);
  EXPECT_TRUE(memory.cooling_down(now_ms + kCooldownMs).empty());
}

TEST(BrokerDisks, LeaveOutOtherFiles) {
  const BrokerDisk disk{.total_bytes = 1000, .usable_bytes = 90, .other_bytes = 900};
  EXPECT_EQ(disk.capacity_bytes(), 100);
  EXPECT_EQ(disk.used_bytes(), 10);
}

TEST(SignedRates, NeverExceedTheConfiguredRate) {
  EXPECT_EQ(signed_rate(kMoveBytesPerSecondMin), 937);
  EXPECT_EQ(signed_rate(1'000'937), 1'000'937);
  EXPECT_EQ(signed_rate(kMoveBytesPerSecond), 52'427'937);
}

TEST(MoveMarkLists, RestoreTheValueOfOthers) {
  for (const char* foreign : {"", "0:1,2:3", "*"}) {
    auto marks = resources::MoveMarks::parse(foreign);
    marks.own[4] = {5, 6};
    marks.min_isr = "1";
    auto parsed = resources::MoveMarks::parse(marks.to_value().value_or(""));
    EXPECT_EQ(parsed.own, marks.own) << foreign;
    EXPECT_EQ(parsed.min_isr, "1");
    parsed.own.clear();
    parsed.min_isr.clear();
    EXPECT_EQ(parsed.to_value().value_or(""), foreign);
  }
  EXPECT_EQ((resources::MoveMarks{"*", {{4, {5}}}}).to_value(), "*");
  EXPECT_EQ(resources::MoveMarks::parse("0:3,1:2147483647").foreign, "") << "an earlier release wrote it";
}

}  // namespace
}  // namespace penstock::reconcile::decision_test
