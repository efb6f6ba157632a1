// Initial voters of a dynamic quorum that lose their disks and are formatted as initial voters again.
#include "broker/raft/initial_voters.h"

#include <gtest/gtest.h>

#include "base/aio/sim_scheduler.h"
#include "broker/raft/foreign_quorum_files.h"
#include "broker/raft/raft_node.h"
#include "broker/raft/snapshot.h"
#include "tests/support/sim_disk.h"
#include "tests/unit/broker/raft/quorum.h"

namespace penstock::raft::initial_voters_test {
namespace {

constexpr const char* kDirectory = "/data/__cluster_metadata-0";
constexpr ReplicaKey kLostDisk{.id = NodeId(1), .directory = base::Uuid{9, 9}};
constexpr LeaderEpoch kOlderQuorumEpoch{5};
constexpr OffsetAndEpoch kOlderQuorumEnd{.offset = Offset(100), .epoch = LeaderEpoch(1)};

ReplicaKey key_of(int id) {
  return {.id = NodeId(id), .directory = base::Uuid{1, static_cast<std::uint64_t>(id)}};
}

VoteAsk vote_request(const ReplicaKey& to, const OffsetAndEpoch& last = kOlderQuorumEnd) {
  return {.from = key_of(2), .to = to, .epoch = kOlderQuorumEpoch, .last = last};
}

FetchAsk fetch_request(Offset offset) {
  return {.from = key_of(2), .epoch = LeaderEpoch(1), .offset = offset, .last_fetched_epoch = LeaderEpoch(1)};
}

aio::Task<> stop_node(RaftNode* node) { co_await node->stop(); }

aio::Task<> ask_node(RaftNode* node, Message request, std::optional<Message>* response) {
  *response = co_await node->ask(std::move(request));
}

// The fixture runs node 1.
class InitialVoter : public ::testing::Test, private RaftListener {
 protected:
  void TearDown() override { stop(); }

  void format(std::initializer_list<int> ids) {
    VoterSet voters;
    for (const int id : ids) voters.push_back({.key = key_of(id)});
    const base::Bytes snapshot = SnapshotBuilder({.voters = voters}).finish().value();
    ASSERT_TRUE(disk.create_directories(kDirectory));
    ASSERT_TRUE(base::write_file_atomically(disk, path_of(snapshot_file_name({})), snapshot));
  }
  base::Result<> restart() {
    stop();
    TRY_ASSIGN(node, RaftNode::open({.reactor = &reactor,
                                     .disk = &disk,
                                     .random = &random,
                                     .directory = kDirectory,
                                     .core = {.self = key_of(1)},
                                     .is_cluster_empty = [this] { return !has_topics; }}));
    reactor.post([this] { node->start(*this); });
    scheduler.run_for(base::milliseconds(500));
    return {};
  }
  void stop() {
    if (!node) return;
    reactor.post([this] { aio::start_detached(stop_node(node.get())); });
    scheduler.run_for(base::seconds(1));
    node.reset();
  }
  std::optional<Message> ask(const Message& request) {
    std::optional<Message> response;
    reactor.post([&] { aio::start_detached(ask_node(node.get(), request, &response)); });
    scheduler.run_for(base::milliseconds(500));
    return response;
  }
  bool grants(const VoteAsk& request) {
    const auto response = ask(request);
    return response && std::get<VoteAnswer>(*response).is_granted;
  }
  void expect_stop_after(const Message& request) {
    format({1});
    ASSERT_TRUE(restart());
    EXPECT_FALSE(ask(request)) << "the older quorum must not learn of this leader";
    EXPECT_EQ(node->epoch(), LeaderEpoch(1));
    EXPECT_TRUE(failure.starts_with("Duplicate metadata quorum")) << failure;
    EXPECT_TRUE(is_marked_duplicate(disk, kDirectory));
  }
  void expect_rejection_of(const Message& request) {
    const LeaderEpoch epoch = node->epoch();
    EXPECT_FALSE(ask(request)) << "the other quorum must not learn of this leader";
    EXPECT_EQ(node->epoch(), epoch);
    EXPECT_TRUE(node->is_leader());
    EXPECT_EQ(failure, "");
  }
  static std::string path_of(const std::string& name) { return std::string(kDirectory) + "/" + name; }

  penstock::testing::SimDisk disk;
  aio::SimScheduler scheduler{1};
  aio::SimReactor reactor{scheduler};
  base::SeededRandom random{1};
  std::unique_ptr<RaftNode> node;
  std::string failure;
  bool has_topics = false;

 private:
  void on_high_watermark(Offset /*offset*/) override {}
  void on_active(LeaderEpoch /*epoch*/) override {}
  void on_resigned(LeaderEpoch /*epoch*/) override {}
  void on_leader_changed(NodeId /*leader*/, LeaderEpoch /*epoch*/) override {}
  void on_snapshot(const OffsetAndEpoch& /*id*/) override {}
  void on_failed(const base::Error& error) override { failure = error.what(); }
};

TEST_F(InitialVoter, WithholdsItsVoteInAnExistingClusterAcrossRestarts) {
  format({1, 2, 3});
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(guard_initial_voter(disk, kDirectory));
    ASSERT_TRUE(restart());
    EXPECT_FALSE(grants(vote_request(key_of(1))));
  }
}

TEST_F(InitialVoter, IsGuardedAsOneOfTwoBecauseTheQuorumMayHaveGrown) {
  format({1, 2});
  ASSERT_TRUE(guard_initial_voter(disk, kDirectory));
  ASSERT_TRUE(restart());
  EXPECT_FALSE(grants(vote_request(key_of(1))));
}

TEST_F(InitialVoter, VotesInANewCluster) {
  format({1, 2, 3});
  ASSERT_TRUE(guard_initial_voter(disk, kDirectory));
  ASSERT_TRUE(restart());
  EXPECT_TRUE(grants(vote_request(key_of(1), {})));
}

TEST_F(InitialVoter, IsNotGuardedOnceItsLogHasBeenOpened) {
  format({1, 2, 3});
  ASSERT_TRUE(restart());
  ASSERT_TRUE(guard_initial_voter(disk, kDirectory));
  ASSERT_TRUE(restart());
  EXPECT_TRUE(grants(vote_request(key_of(1))));
}

TEST_F(InitialVoter, IsNotGuardedWithoutOtherInitialVoters) {
  ASSERT_TRUE(guard_initial_voter(disk, kDirectory));
  format({1});
  ASSERT_TRUE(guard_initial_voter(disk, kDirectory));
  EXPECT_FALSE(disk.exists(catch_up_marker_path(kDirectory)));
}

TEST_F(InitialVoter, StopsAtAVoteRequestForItsLostDisk) { expect_stop_after(vote_request(kLostDisk)); }

TEST_F(InitialVoter, StopsAtBeginQuorumEpochForItsLostDisk) {
  expect_stop_after(BeginEpochAsk{.to = kLostDisk, .leader = NodeId(2), .epoch = kOlderQuorumEpoch});
}

TEST_F(InitialVoter, StopsAtEndQuorumEpochThatNamesItsLostDisk) {
  expect_stop_after(
      EndEpochAsk{.leader = NodeId(2), .epoch = kOlderQuorumEpoch, .preferred = {key_of(3), kLostDisk}});
}

TEST_F(InitialVoter, StopsAtAFetchBeyondTheLogOfItsFirstEpoch) {
  expect_stop_after(fetch_request(kOlderQuorumEnd.offset));
}

TEST_F(InitialVoter, KeepsRunningWithoutProofOfAnOlderQuorum) {
  format({1});
  ASSERT_TRUE(restart());
  EXPECT_TRUE(ask(fetch_request(node->end_offset())));
  ASSERT_TRUE(restart());
  EXPECT_TRUE(ask(fetch_request(kOlderQuorumEnd.offset))) << "the log may be a restored backup";
  EXPECT_TRUE(ask(vote_request(key_of(1))));
  EXPECT_EQ(failure, "");
}

TEST_F(InitialVoter, WithTopicsRejectsAnotherQuorumAcrossRestarts) {
  has_topics = true;
  format({1});
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(restart());
    expect_rejection_of(fetch_request(kOlderQuorumEnd.offset));
    expect_rejection_of(vote_request(kLostDisk));
    expect_rejection_of(BeginEpochAsk{.to = kLostDisk, .leader = NodeId(2), .epoch = kOlderQuorumEpoch});
    expect_rejection_of(
        EndEpochAsk{.leader = NodeId(2), .epoch = kOlderQuorumEpoch, .preferred = {kLostDisk}});
  }
  EXPECT_TRUE(ask(fetch_request(Offset(0)))) << "a replica with an empty log may join";
  EXPECT_TRUE(ask(fetch_request(Offset(1))));
}

TEST_F(InitialVoter, WithoutTopicsKeepsServingLongAfterItsFirstStart) {
  format({1});
  ASSERT_TRUE(restart());
  scheduler.run_for(base::seconds(11 * 60));
  expect_rejection_of(vote_request(kLostDisk));
  ASSERT_TRUE(restart());
  expect_rejection_of(vote_request(kLostDisk));
}

TEST_F(InitialVoter, StopsAfterARestartSoonAfterItsFirstStart) {
  format({1});
  ASSERT_TRUE(restart());
  ASSERT_TRUE(restart());
  EXPECT_FALSE(ask(vote_request(kLostDisk)));
  EXPECT_TRUE(failure.starts_with("Duplicate metadata quorum")) << failure;
}

TEST_F(InitialVoter, RejectsRequestsForAnotherNodeOrFromAStaticQuorum) {
  format({1});
  ASSERT_TRUE(restart());
  for (const ReplicaKey& to : {key_of(3), ReplicaKey{.id = NodeId(1)}}) {
    expect_rejection_of(vote_request(to));
    expect_rejection_of(BeginEpochAsk{.to = to, .leader = NodeId(2), .epoch = kOlderQuorumEpoch});
  }
}

TEST_F(InitialVoter, RejectsTheNodeOfARemovedMarkerInALaterEpoch) {
  has_topics = true;
  format({1});
  ASSERT_TRUE(restart());
  ASSERT_TRUE(mark_duplicate_quorum(disk, kDirectory, NodeId(2)));
  ASSERT_TRUE(unmark_duplicate_quorum(disk, kDirectory));
  ASSERT_TRUE(restart());
  expect_rejection_of(fetch_request(kOlderQuorumEnd.offset));
}

TEST(ReplacedVoter, KeepsLeadingAloneWhenARemovedVoterAddressesItsLostDisk) {
  Quorum quorum(3, 1);
  quorum.run(6'000);
  const ReplicaKey lost = quorum.nodes()[NodeId(1)].key;
  quorum.joining.insert(NodeId(1));
  quorum.wipe(NodeId(1));
  quorum.run(20'000);
  for (const int id : {3, 2}) {
    quorum.remove(key_of(id));
    quorum.run(6'000);
  }
  RaftCore& core = *quorum.nodes()[NodeId(1)].core;
  ASSERT_EQ(core.voters().size(), 1U);
  core.receive(quorum.now(), VoteAsk{.from = key_of(3), .to = lost, .is_pre_vote = true});
  const std::vector<Effect> effects = core.take_effects();
  ASSERT_EQ(effects.size(), 1U);
  EXPECT_EQ(std::get<VoteAnswer>(std::get<Send>(effects.front()).message).leader, NodeId(1));
}

TEST(GuardedInitialVoters, StartANewClusterWithAMajority) {
  for (const int size : {2, 3}) {
    Quorum quorum(size, 1);
    for (auto& [id, node] : quorum.nodes()) {
      node.disk_loss = DiskLoss::kPossible;
      quorum.crash(id);
      if (id != NodeId(3)) quorum.restart(id);
    }
    quorum.run(6'000);
    ASSERT_TRUE(quorum.propose(7));
    quorum.run(1'000);
    EXPECT_EQ(quorum.committed.back().payload, 7U);
    for (const int id : {1, 2}) EXPECT_EQ(quorum.nodes()[NodeId(id)].disk_loss, DiskLoss::kNone);
  }
}

}  // namespace
}  // namespace penstock::raft::initial_voters_test
