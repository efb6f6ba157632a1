// Brokers with more partitions than one turn changes go and come back.
#include "tests/unit/broker/controller/controller_fixture.h"

namespace penstock::metadata::moves_test {
namespace {

using kafka::NodeId;
using Ids = std::vector<std::int32_t>;

constexpr std::size_t kPerTurn = 2;
constexpr int kTopics = 9;

class MovesTest : public ControllerFixture {
 protected:
  MovesTest() : ControllerFixture(options()), epochs_(start_brokers(3)) {}

  static ControllerOptions options() {
    ControllerOptions options = ControllerFixture::options();
    options.moves_per_turn = kPerTurn;
    return options;
  }
  static std::string name_of(int topic) { return "topic-" + std::to_string(topic); }
  void create_topics(const Ids& replicas) {
    for (int i = 0; i < kTopics; ++i) create_on(name_of(i), replicas);
  }
  int led_by(std::int32_t broker) {
    int count = 0;
    for (int i = 0; i < kTopics; ++i) count += partition(name_of(i)).leader == broker ? 1 : 0;
    return count;
  }
  bool is_in_any_isr(std::int32_t broker) {
    for (int i = 0; i < kTopics; ++i) {
      if (partition(name_of(i)).is_in_isr(NodeId(broker))) return true;
    }
    return false;
  }
  bool is_fenced(std::int32_t broker) { return controller_.image().broker(NodeId(broker))->is_fenced; }
  // Returns in how many turns. In none is anybody fenced who leads.
  int finish() {
    for (int turns = 0;; ++turns) {
      const DueWork work = controller_.due_work(at());
      if (work.records.empty()) return turns;
      EXPECT_LE(work.records.size(), kPerTurn + 1);
      apply(work.records);
      EXPECT_FALSE(is_fenced(2) && led_by(2) > 0);
      is_routine_ = is_routine_ && work.is_routine;
      if (work.failover) failover_ = work.failover->broker;
    }
  }

  std::map<std::int32_t, std::int64_t> epochs_;
  std::optional<NodeId> failover_;
  bool is_routine_ = true;  // Whether all work in finish() was routine.
};

TEST_F(MovesTest, ADeadBrokerIsFencedWithTheLastOfItsPartitions) {
  create_topics({2, 1, 3});
  fall_silent(2, epochs_);
  EXPECT_EQ(led_by(2), kTopics - 2);
  EXPECT_FALSE(is_fenced(2));
  EXPECT_EQ(finish(), 4);
  EXPECT_FALSE(is_routine_);
  EXPECT_TRUE(is_fenced(2));
  EXPECT_FALSE(is_in_any_isr(2));
  EXPECT_EQ(failover_, NodeId(2));
}

TEST_F(MovesTest, OneThatIsHeardAgainMeanwhileKeepsTheRest) {
  create_topics({2, 1, 3});
  fall_silent(2, epochs_);
  beat(2, epochs_[2]);
  EXPECT_EQ(finish(), 0);
  EXPECT_FALSE(is_fenced(2));
  EXPECT_EQ(led_by(2), kTopics - 2);
}

TEST_F(MovesTest, TheWordOfADeathIsAskedForAgainUntilAllIsDone) {
  create_topics({2, 1, 3});
  int turns = 0;
  for (bool is_done = false; !is_done; ++turns) {
    const DeadBroker dead = controller_.fence_dead(NodeId(2), kafka::BrokerEpoch(epochs_[2]), now_);
    ASSERT_FALSE(dead.work.records.empty());
    apply(dead.work.records);
    is_done = dead.is_fenced;
  }
  EXPECT_EQ(turns, 5);
  EXPECT_TRUE(is_fenced(2));
  EXPECT_EQ(led_by(2), 0);
}

TEST_F(MovesTest, ABrokerStopsWhenNothingIsLeftToMove) {
  create_topics({2, 1, 3});
  EXPECT_FALSE(beat(2, epochs_[2], true).should_shut_down);
  EXPECT_GT(led_by(2), 0);
  EXPECT_FALSE(beat(2, epochs_[2], true).should_shut_down);
  EXPECT_GT(finish(), 2);
  EXPECT_TRUE(is_routine_);
  EXPECT_FALSE(is_in_any_isr(2));
  EXPECT_FALSE(beat(2, epochs_[2], true).should_shut_down) << "the others do not know it yet";
  beat(1, epochs_[1]);
  beat(3, epochs_[3]);
  EXPECT_TRUE(beat(2, epochs_[2], true).should_shut_down);
}

TEST_F(MovesTest, OneThatOnlyFollowsStopsSoToo) {
  create_topics({1, 2, 3});
  EXPECT_FALSE(beat(2, epochs_[2], true).should_shut_down);
  EXPECT_GT(finish(), 2);
  beat(1, epochs_[1]);
  beat(3, epochs_[3]);
  EXPECT_TRUE(beat(2, epochs_[2], true).should_shut_down);
  EXPECT_FALSE(is_in_any_isr(2));
}

TEST_F(MovesTest, TheNextIncarnationRegistersWhenTheLastIsOutOfTheIsrs) {
  create_topics({2, 1, 3});
  now_ += base::seconds(10);
  beat(1, epochs_[1]);
  beat(3, epochs_[3]);
  auto refused = controller_.decide(registration(2, 9), at());
  EXPECT_EQ(refused.response.error_code, to_wire(ErrorCode::kRequestTimedOut)) << "it asks again";
  apply(refused.records);
  finish();
  EXPECT_FALSE(is_in_any_isr(2));
  epochs_[2] = register_broker(2, 9);
  beat(2, epochs_[2]);
  EXPECT_FALSE(is_fenced(2));
}

TEST_F(MovesTest, WhoComesBackLeadsAllThatWaitsForIt) {
  create_topics({2});
  fall_silent(2, epochs_);
  finish();
  ASSERT_EQ(led_by(kNoLeader), kTopics);
  epochs_[2] = register_broker(2, 2);
  beat(2, epochs_[2]);
  EXPECT_LT(led_by(2), kTopics);
  finish();
  EXPECT_EQ(led_by(2), kTopics);
}

TEST_F(MovesTest, ANewControllerElectsWhereTheLastHadNotGotTo) {
  create_topics({2});
  fall_silent(2, epochs_);
  finish();
  epochs_[2] = register_broker(2, 2);
  beat(2, epochs_[2]);
  ASSERT_LT(led_by(2), kTopics);
  const ImageBuilder committed(controller_.image());
  controller_.deactivate();
  controller_.activate(committed, now_);
  finish();
  EXPECT_EQ(led_by(2), kTopics);
}

}  // namespace
}  // namespace penstock::metadata::moves_test
