// Static quorums (kraft.version 0): elections, voters that lose their disks, and the upgrade to level 1.
#include <gtest/gtest.h>

#include "broker/raft/quorum_state.h"
#include "tests/unit/broker/raft/quorum.h"

namespace penstock::raft::static_quorum_test {
namespace {

constexpr auto kStatic = Quorum::Kind::kStatic;
constexpr int kElectionMs = 6'000;
constexpr int kLostDiskTimeoutMs = 30'000;

struct Roles {
  NodeId leader{};
  NodeId second{};
  NodeId third{};
};

Roles elect(Quorum& quorum) {
  quorum.run(kElectionMs);
  EXPECT_NE(quorum.leader(), nullptr);
  const int first = quorum.leader() == nullptr ? 1 : quorum.leader()->key.id.value();
  return {.leader = NodeId(first), .second = NodeId((first % 3) + 1), .third = NodeId(((first + 1) % 3) + 1)};
}

// Commits record 7 on the leader and the second voter only. Then the leader crashes and the second voter
// loses its disk.
Roles lose_a_disk_while_the_leader_is_down(Quorum& quorum, DiskLoss loss) {
  const Roles roles = elect(quorum);
  quorum.is_cut_.insert(roles.third);
  EXPECT_TRUE(quorum.propose(7));
  quorum.run(300);
  EXPECT_EQ(quorum.committed.back().payload, 7U);
  quorum.crash(roles.leader);
  quorum.is_cut_.clear();
  quorum.wipe(roles.second, loss);
  return roles;
}

void expect_progress(Quorum& quorum) {
  ASSERT_TRUE(quorum.propose(8));
  quorum.run(1'000);
  for (const auto& [id, node] : quorum.nodes()) {
    if (!node.core) continue;
    ASSERT_FALSE(node.log.entries.empty()) << "node " << id.value();
    EXPECT_EQ(node.log.entries.back().payload, 8U) << "node " << id.value();
    EXPECT_EQ(node.disk_loss, DiskLoss::kNone) << "node " << id.value();
  }
  EXPECT_EQ(quorum.committed.back().payload, 8U);
}

TEST(StaticQuorum, KeepsCommittedRecordsThroughCrashesAndWritesNoVoters) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    Quorum quorum(3, seed, 1, kStatic);
    quorum.run(kElectionMs);
    endure(quorum, {.rounds = 8, .victims = 4});
    for (const auto& [id, node] : quorum.nodes()) EXPECT_EQ(node.log.voters_offset(), kafka::kNoOffset);
  }
}

TEST(StaticQuorum, AMajorityOfEmptyVotersElectsTheFirstLeader) {
  Quorum quorum(3, 1, 0, kStatic);
  quorum.crash(NodeId(3));
  quorum.run(kElectionMs);
  expect_progress(quorum);
}

TEST(StaticQuorum, AVoterThatStartsLateReplacesOneThatIsGoneAfterTheTimeout) {
  Quorum quorum(3, 1, 0, kStatic);
  quorum.crash(NodeId(3));
  quorum.crash(elect(quorum).leader);
  quorum.restart(NodeId(3));
  quorum.run(kLostDiskTimeoutMs + (2 * kElectionMs));
  expect_progress(quorum);
}

TEST(StaticQuorum, DescribesVotersWithoutDirectoryIdsAndRefusesToChangeThem) {
  Quorum quorum(3, 1, 1, kStatic);
  const Roles roles = elect(quorum);
  const auto replicas = quorum.leader()->core->progress(quorum.now());
  EXPECT_EQ(replicas.size(), 4U);
  for (const ReplicaProgress& replica : replicas)
    EXPECT_EQ(replica.key.directory.is_zero(), replica.is_voter);
  quorum.add(quorum.nodes()[NodeId(4)].key);
  quorum.remove(quorum.nodes()[roles.second].key);
  ASSERT_EQ(quorum.answered.size(), 2U);
  for (const ChangeAnswer& answer : quorum.answered) EXPECT_EQ(answer.refusal, Refusal::kUnsupported);
}

TEST(StaticQuorum, ThePreferredSuccessorIsRecognizedWithoutItsDirectoryId) {
  Quorum quorum(3, 1, 0, kStatic);
  const Roles roles = elect(quorum);
  RaftCore& follower = *quorum.nodes()[roles.second].core;
  const EndEpochAsk resignation{.leader = roles.leader,
                                .epoch = follower.epoch(),
                                .preferred = {{.id = roles.second}, {.id = roles.third}}};
  follower.receive(quorum.now(), resignation);
  follower.tick(quorum.now());
  EXPECT_EQ(follower.role(), Role::kProspective);
}

TEST(StaticQuorum, AVoteIsRepeatedAfterARestartForTheSameCandidateOnly) {
  Quorum quorum(3, 1, 0, kStatic);
  Node& node = quorum.nodes()[NodeId(1)];
  const ReplicaKey chosen = quorum.nodes()[NodeId(2)].key;
  const std::string file = print_quorum_state({.epoch = LeaderEpoch(1), .voted = chosen}, node.log.voters());
  node.durable = parse_quorum_state(file).value();
  quorum.restart(NodeId(1));
  const auto grants = [&](const ReplicaKey& candidate) {
    node.core->receive(quorum.now(), VoteAsk{.from = candidate, .to = node.key, .epoch = LeaderEpoch(1)});
    return std::get<VoteAnswer>(std::get<Send>(node.core->take_effects().back()).message).is_granted;
  };
  EXPECT_TRUE(grants(chosen));
  EXPECT_FALSE(grants(quorum.nodes()[NodeId(3)].key));
}

TEST(LostStaticDisk, TheVoterWaitsForTheOneThatHasTheCommittedRecords) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    Quorum quorum(3, seed, 0, kStatic);
    const Roles roles = lose_a_disk_while_the_leader_is_down(quorum, DiskLoss::kPossible);
    quorum.run(kLostDiskTimeoutMs - 1'000);
    ASSERT_EQ(quorum.leader(), nullptr) << "a leader was elected without the record";
    quorum.restart(roles.leader);
    quorum.run(kElectionMs);
    expect_progress(quorum);
  }
}

TEST(LostStaticDisk, ACertainLossHasNoTimeout) {
  Quorum quorum(3, 1, 0, kStatic);
  const Roles roles = lose_a_disk_while_the_leader_is_down(quorum, DiskLoss::kCertain);
  quorum.run(3 * kLostDiskTimeoutMs);
  ASSERT_EQ(quorum.leader(), nullptr) << "a leader was elected without the record";
  quorum.restart(roles.leader);
  quorum.run(kElectionMs);
  expect_progress(quorum);
}

TEST(LostStaticDisk, TwoEmptyVotersElectTheOneThatHasTheRecords) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    Quorum quorum(3, seed, 0, kStatic);
    const Roles roles = elect(quorum);
    quorum.crash(roles.leader);
    quorum.wipe(roles.second);
    quorum.wipe(roles.third);
    quorum.restart(roles.leader);
    quorum.run(kLostDiskTimeoutMs + (2 * kElectionMs));
    ASSERT_EQ(quorum.leader(), &quorum.nodes()[roles.leader]);
    expect_progress(quorum);
  }
}

TEST(LostStaticDisk, NothingCommittedIsLostThroughDisksLostOneAtATime) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(seed);
    Quorum quorum(3, seed, 0, kStatic);
    quorum.run(kElectionMs);
    const auto wipe_one = [](Quorum& q) {
      const auto has_caught_up = [](const auto& entry) { return entry.second.disk_loss == DiskLoss::kNone; };
      const NodeId victim(static_cast<std::int32_t>(1 + q.random().below(3)));
      if (q.random().below(15) == 0 && q.is_whole() && std::ranges::all_of(q.nodes(), has_caught_up))
        q.wipe(victim);
    };
    endure(quorum, {.rounds = 10, .victims = 3, .meanwhile = wipe_one});
  }
}

TEST(LostDiskGuard, StopsPreferringACandidateThatIsGone) {
  const base::MonoTime start{};
  const OffsetAndEpoch newer{.offset = Offset(9), .epoch = LeaderEpoch(1)};
  const OffsetAndEpoch older{.offset = Offset(5), .epoch = LeaderEpoch(1)};
  LostDiskGuard guard(DiskLoss::kPossible, base::seconds(30));
  EXPECT_FALSE(guard.allows(start, older));
  guard.saw_candidate(start + base::seconds(20), newer);
  guard.saw_candidate(start + base::seconds(30), older);
  EXPECT_FALSE(guard.allows(start + base::seconds(30), older));
  EXPECT_TRUE(guard.allows(start + base::seconds(30), newer));
  EXPECT_TRUE(guard.allows(start + base::seconds(50), older));
  guard.saw_leader();
  EXPECT_FALSE(guard.allows(start + base::seconds(60), newer)) << "the timeout starts again";
}

TEST(KraftVersionUpgrade, RecordsEveryDirectoryIdAndThenVotersCanChange) {
  Quorum quorum(3, 1, 1, kStatic);
  elect(quorum);
  ASSERT_TRUE(quorum.upgrade());
  const auto replicas = quorum.leader()->core->progress(quorum.now());
  EXPECT_EQ(replicas.size(), 4U) << "a voter is also listed as an observer";
  for (const ReplicaProgress& replica : replicas) EXPECT_NE(replica.end_offset, kafka::kNoOffset);
  quorum.run(500);
  for (const int id : {1, 2, 3}) EXPECT_TRUE(quorum.is_voter(NodeId(id)));
  for (const auto& [id, node] : quorum.nodes()) EXPECT_EQ(node.log.kraft_version(), 1);
  quorum.add(quorum.nodes()[NodeId(4)].key);
  quorum.run(1'000);
  EXPECT_TRUE(quorum.is_voter(NodeId(4)));
}

TEST(KraftVersionUpgrade, IsRefusedUntilEveryVoterHasReportedToThisLeader) {
  Quorum quorum(3, 1, 0, kStatic);
  const NodeId first = elect(quorum).leader;
  quorum.crash(first);
  elect(quorum);
  const auto refused = quorum.upgrade();
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().what().starts_with("Voter " + std::to_string(first.value())));
  quorum.restart(first);
  quorum.run(kElectionMs);
  EXPECT_TRUE(quorum.upgrade());
}

TEST(KraftVersionUpgrade, IsRefusedForAVoterThatLacksTheLevelOrHasAnotherDirectory) {
  Quorum quorum(3, 1, 0, kStatic);
  const ReplicaKey key = quorum.nodes()[elect(quorum).second].key;
  const auto refusal_after = [&](Voter report) {
    quorum.change(UpdateVoterAsk{.epoch = quorum.leader()->core->epoch(), .voter = std::move(report)});
    const auto upgraded = quorum.upgrade();
    return upgraded ? std::nullopt : std::optional(upgraded.error().code());
  };
  EXPECT_EQ(refusal_after({.key = key, .kraft_version_max = 0}), base::Errc::kUnsupported);
  EXPECT_EQ(refusal_after({.key = {.id = key.id, .directory = base::Uuid{9, 9}}}), base::Errc::kUnavailable);
  EXPECT_EQ(refusal_after({.key = key}), std::nullopt);
}

TEST(KraftVersionUpgrade, IsUndoneWhenItsLeaderIsReplacedBeforeTheCommit) {
  Quorum quorum(3, 1, 0, kStatic);
  const NodeId first = elect(quorum).leader;
  quorum.is_cut_.insert(first);
  ASSERT_TRUE(quorum.upgrade());
  quorum.run(kElectionMs);
  quorum.is_cut_.clear();
  quorum.run(kElectionMs);
  EXPECT_EQ(quorum.nodes()[first].log.kraft_version(), 0);
  ASSERT_TRUE(quorum.upgrade());
  expect_progress(quorum);
}

TEST(KraftVersionUpgrade, KeepsCommittedRecordsThroughCrashes) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(seed);
    Quorum quorum(3, seed, 1, kStatic);
    quorum.run(kElectionMs);
    int upgrades = 0;
    const auto try_upgrade = [&](Quorum& q) {
      if (q.random().below(10) == 0 && q.upgrade()) ++upgrades;
    };
    endure(quorum, {.rounds = 10, .victims = 3, .meanwhile = try_upgrade});
    EXPECT_GT(upgrades, 0);
  }
}

}  // namespace
}  // namespace penstock::raft::static_quorum_test
