#include "broker/replication/leader_lease.h"

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "broker/replication/marked_partitions.h"
#include "broker/replication/partition_set.h"
#include "broker/replication/unsettled_writes.h"
#include "fixture.h"

namespace penstock::replication::leader_lease_test {
namespace {

using kafka::ErrorCode;
using namespace testing;

class LeaseTest : public ::testing::Test {
 protected:
  LeaseTest() {
    auto log = storage::Log::open(
        {.disk = &disk_, .directory = kDataDirectory + "/orders-0", .config = {}, .is_clean = true});
    set_.leader_context() = {.lease = &lease_, .marks = &marks_};
    set_.set_peers(peers_of({1, 2, 3}));
    set_.add(std::make_unique<Partition>(key_of(0), "orders-0", kSelf, std::move(log).value(),
                                         PartitionConfig{.min_insync_replicas = 3}));
    lead({1, 2, 3}, 1);
    lease_.configure(base::milliseconds(1500), base::milliseconds(500));
    renew();
  }
  ~LeaseTest() override {
    set_.remove(key_of(0));
    unsettled_.give_up();
    const Running<bool> stopping(reactor_, finish(set_.stop()));
    scheduler_.run_for(base::seconds(1));
  }

  Partition& partition() { return *set_.find(key_of(0)); }
  void lead(std::vector<int> isr, int epoch) {
    partition().become_leader(replica_of({1, 2, 3}, std::move(isr), epoch), reactor_.now());
  }
  void renew(bool is_in_doubt = false) { lease_.renew(reactor_.now(), reactor_.now(), is_in_doubt); }
  void keep_lease(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      scheduler_.run_for(base::seconds(1));
      renew();
    }
  }
  void fetch(int follower, std::int64_t offset) {
    set_.on_follower_fetch(partition(), fetch_of(follower, offset));
  }
  bool hand_over(int epoch = 1) {
    return partition().hand_over(kafka::LeaderEpoch(epoch), kafka::NodeId(2),
                                 reactor_.now() + base::seconds(10));
  }

  // These return the response to the latest request, or nullopt while it waits.
  std::optional<ErrorCode> response() {
    scheduler_.run_for(base::milliseconds(20));
    return requests_.back().is_done() ? std::optional(requests_.back().value()[0].error) : std::nullopt;
  }
  std::optional<ErrorCode> produce(std::int16_t acks = 1, base::Bytes records = batch_of(1)) {
    ProduceBatch batch;
    batch.acks = acks;
    batch.timeout = acks == 1 ? base::Duration() : base::seconds(30);
    batch.items.push_back({.key = key_of(0), .records = batches_.emplace_back(std::move(records))});
    requests_.emplace_back(reactor_, set_.produce(std::move(batch)));
    return response();
  }

  penstock::testing::SimDisk disk_;
  aio::SimScheduler scheduler_{1, {}};
  aio::SimReactor reactor_{scheduler_};
  LeaderLease lease_;
  MarkedPartitions marks_;
  UnsettledWrites unsettled_{[](kafka::NodeId) {}};
  PartitionSet set_{reactor_};
  std::deque<base::Bytes> batches_;
  std::deque<Running<std::vector<AppendOutcome>>> requests_;
};

TEST_F(LeaseTest, SilentFollowersDoNotDelayALeaderWithALease) {
  keep_lease(5);
  EXPECT_EQ(produce(), ErrorCode::kNone);
}

TEST_F(LeaseTest, FetchesThatWaitedDuringAPauseAreNoEvidence) {
  scheduler_.run_for(base::seconds(5));
  fetch(2, 0);
  fetch(3, 0);
  EXPECT_EQ(produce(0), ErrorCode::kNone);
  EXPECT_EQ(produce(), std::nullopt);
  partition().resign(Role::kFollower, kafka::NodeId(2), kafka::LeaderEpoch(2));
  EXPECT_EQ(response(), ErrorCode::kNotLeaderOrFollower);
}

TEST_F(LeaseTest, WithoutALeaseTheIsrSufficesEvenBelowItsMinimum) {
  lead({1, 2}, 2);
  scheduler_.run_for(base::seconds(2));
  EXPECT_EQ(produce(), std::nullopt);
  fetch(2, 1);
  EXPECT_EQ(response(), ErrorCode::kNone);
  lead({1}, 3);
  EXPECT_EQ(produce(), ErrorCode::kNone);
}

TEST_F(LeaseTest, WritesKeepWaitingWhenAReassignmentRemovesTheirFollower) {
  partition().set_config({.min_insync_replicas = 2});
  produce(-1);
  fetch(2, 1);
  EXPECT_EQ(response(), std::nullopt);
  partition().become_leader(replica_of({1, 2}, {1, 2}, 2), reactor_.now());
  EXPECT_EQ(response(), std::nullopt);
  fetch(2, 1);
  EXPECT_EQ(response(), ErrorCode::kNone);
}

TEST_F(LeaseTest, AReplacedLeaderPassesOnTheWritesThatARetryWouldDuplicate) {
  set_.leader_context().unsettled = &unsettled_;
  produce(-1);
  produce(-1, idempotent_batch(1, 7, 0));
  partition().follow(replica_of({1, 2, 3}, {1, 2, 3}, 2, 0, 2));
  EXPECT_EQ(response(), ErrorCode::kNotLeaderOrFollower);
  EXPECT_FALSE(requests_.front().is_done());
  const auto round = unsettled_.begin_round(kafka::NodeId(2), kSelf, reactor_.now());
  ASSERT_TRUE(round);
  EXPECT_EQ(round->epoch_ends.topics.at(0).topic, "orders");
  EXPECT_EQ(round->epoch_ends.topics.at(0).partitions.at(0).leader_epoch, 1);
  EXPECT_EQ(round->epoch_ends.topics.at(0).partitions.at(0).current_leader_epoch, 2);
}

TEST_F(LeaseTest, TheLastLeaderNeverClaimsThatItsRecordsAreGone) {
  set_.leader_context().unsettled = &unsettled_;
  renew(true);
  produce(-1);
  EXPECT_EQ(produce(), std::nullopt);
  partition().follow(replica_of({1, 2, 3}, {}, 2, 0, -1));
  EXPECT_EQ(response(), ErrorCode::kNone);
  EXPECT_EQ(requests_.front().value()[0].error, ErrorCode::kRequestTimedOut);
}

TEST_F(LeaseTest, AHandoverIncludesAcksZeroRecordsThatWereTakenInDoubt) {
  renew(true);
  produce(0);
  EXPECT_FALSE(hand_over());
  fetch(2, 1);
  EXPECT_TRUE(hand_over());
}

TEST_F(LeaseTest, ALeaderMarksTheUncommittedRecordsThatItHasAloneAtOnce) {
  produce(-1);
  partition().resign(Role::kOffline, kafka::kNoNode, kafka::LeaderEpoch(2));
  EXPECT_TRUE(marks_.list().keys.empty());
  lead({1}, 3);
  EXPECT_EQ(marks_.list().keys.size(), 1U);
}

TEST_F(LeaseTest, AcksOneWaitsForTheIsrUntilTheVotersHaveTheMark) {
  int added = 0;
  marks_.require_confirmation([&added] { ++added; });
  EXPECT_EQ(produce(), std::nullopt);
  fetch(2, 1);
  fetch(3, 1);
  EXPECT_EQ(response(), ErrorCode::kNone);
  EXPECT_EQ(produce(), std::nullopt);
  EXPECT_EQ(marks_.list().keys, std::vector{key_of(0)});
  marks_.confirm(marks_.list().version);
  set_.check_lease();
  EXPECT_EQ(response(), ErrorCode::kNone);
  EXPECT_EQ(produce(), ErrorCode::kNone);
  EXPECT_EQ(added, 1);
}

TEST_F(LeaseTest, OnlyAcksZeroAndAcksOneMarkAPartition) {
  produce(-1);
  EXPECT_TRUE(marks_.list().keys.empty());
  produce(0);
  EXPECT_EQ(marks_.list().keys.size(), 1U);
}

TEST_F(LeaseTest, AMarkLapsesOnlyOnceItsRecordsAreCommitted) {
  marks_.require_confirmation([] {});
  const auto pass_lifetime = [this] {
    for (int sweep = 0; sweep < 4 * 13; ++sweep) {
      keep_lease(15);
      set_.check_isr(partition());
      marks_.confirm(marks_.expire(reactor_.now()));
    }
  };
  lead({1}, 2);
  EXPECT_EQ(produce(), ErrorCode::kNone);
  pass_lifetime();
  EXPECT_EQ(marks_.list().keys.size(), 1U);
  lead({1, 2, 3}, 3);
  fetch(2, 1);
  fetch(3, 1);
  pass_lifetime();
  EXPECT_TRUE(marks_.list().keys.empty());
  EXPECT_EQ(produce(), std::nullopt) << "The voters have dropped the earlier mark.";
}

TEST_F(LeaseTest, TheLastBrokerToStopWaitsOnlyForItsSuccessor) {
  lead({1}, 2);
  lease_.begin_shutdown();
  EXPECT_EQ(produce(), ErrorCode::kNone);
  EXPECT_FALSE(hand_over(2));
  EXPECT_EQ(produce(), std::nullopt);
  fetch(2, 2);
  EXPECT_EQ(response(), ErrorCode::kNone);
}

TEST_F(LeaseTest, DoubtEndsOnlyWithALaterRoundTrip) {
  scheduler_.run_for(base::seconds(2));
  renew();
  EXPECT_EQ(produce(), std::nullopt);
  keep_lease(1);
  set_.check_lease();
  EXPECT_EQ(response(), ErrorCode::kNone);
  EXPECT_EQ(produce(), ErrorCode::kNone);
  renew(true);
  EXPECT_EQ(produce(), std::nullopt);
}

TEST_F(LeaseTest, BesideKafkasVotersOnlyAHandoverWaits) {
  lease_.renew(base::MonoTime::max(), reactor_.now(), true);
  scheduler_.run_for(base::seconds(60));
  EXPECT_EQ(produce(), ErrorCode::kNone);
  hand_over();
  EXPECT_EQ(produce(), std::nullopt);
}

TEST_F(LeaseTest, AHandoverWaitsOnlyForTheSuccessorAndForEarlierRecords) {
  produce(1);
  produce(0);
  fetch(2, 1);
  EXPECT_FALSE(hand_over());
  EXPECT_EQ(produce(), std::nullopt);
  fetch(2, 2);
  EXPECT_TRUE(hand_over());
  EXPECT_FALSE(hand_over(2));
  fetch(2, 3);
  EXPECT_EQ(response(), ErrorCode::kNone);
  keep_lease(10);
  EXPECT_EQ(produce(), ErrorCode::kNone) << "The controller has abandoned the handover.";
}

TEST_F(LeaseTest, AHandoverIncludesTheRecordsOfEarlierLeaders) {
  produce();
  lead({1, 2, 3}, 2);
  EXPECT_FALSE(hand_over(2));
  fetch(2, 1);
  EXPECT_TRUE(hand_over(2));
}

TEST_F(LeaseTest, AShutdownMarksThePartitionsWithInheritedRecords) {
  EXPECT_EQ(produce(-1), std::nullopt);
  lead({1, 2, 3}, 3);
  set_.keep_marks();
  EXPECT_TRUE(marks_.list().keys.empty());
  lease_.begin_shutdown();
  set_.keep_marks();
  EXPECT_EQ(marks_.list().keys, std::vector{key_of(0)});
}

TEST_F(LeaseTest, AHandoverContinuesInTheNextEpochOfTheSameLeader) {
  EXPECT_EQ(produce(), ErrorCode::kNone);
  EXPECT_FALSE(hand_over());
  EXPECT_EQ(produce(), std::nullopt);
  lead({1, 2, 3}, 2);
  EXPECT_EQ(response(), std::nullopt);
  EXPECT_EQ(produce(), std::nullopt);
  EXPECT_FALSE(hand_over(2));
  fetch(2, 1);
  EXPECT_TRUE(hand_over(2)) << "Only the first record was acknowledged.";
}

TEST_F(LeaseTest, AHandoverAfterASkippedEpochWaitsForTheWholeLog) {
  EXPECT_TRUE(hand_over());
  EXPECT_EQ(produce(), std::nullopt);
  lead({1, 2, 3}, 3);
  EXPECT_FALSE(hand_over(3));
  fetch(2, 1);
  EXPECT_TRUE(hand_over(3));
}

TEST_F(LeaseTest, ForcedAcksWaitForTheCommitAndNeedMinIsr) {
  partition().set_config({.min_insync_replicas = 3, .is_acks_all_forced = true});
  EXPECT_EQ(produce(), std::nullopt);
  fetch(2, 1);
  fetch(3, 1);
  EXPECT_EQ(response(), ErrorCode::kNone);
  lead({1, 2}, 2);
  EXPECT_EQ(produce(), ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(produce(0), ErrorCode::kNone);
}

}  // namespace
}  // namespace penstock::replication::leader_lease_test
