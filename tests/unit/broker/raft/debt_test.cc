// Voters that have less than they told others: their log was damaged, or their disk is an old copy.
#include <gtest/gtest.h>

#include "tests/unit/broker/raft/quorum.h"

namespace penstock::raft::debt_test {
namespace {

TEST(VoterInDebt, AVoterWithADamagedLogTakesNoCommittedRecordAlong) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    Quorum quorum(3, seed);
    quorum.run(6000);
    Node* leader = quorum.leader();
    ASSERT_NE(leader, nullptr);
    const NodeId first = leader->key.id;
    const NodeId second(first.value() % 3 + 1);
    const NodeId third(second.value() % 3 + 1);
    quorum.run(200);
    // The third does not hear of the record, the second has it on disk and loses it.
    quorum.is_cut_.insert(third);
    const std::size_t before = quorum.nodes()[second].synced;
    ASSERT_TRUE(quorum.propose(7));
    quorum.run(300);
    ASSERT_EQ(quorum.committed.back().payload, 7U);
    quorum.crash(first);
    quorum.damage(second, before);
    quorum.is_cut_.clear();
    quorum.restart(second);
    quorum.run(8000);
    EXPECT_EQ(quorum.leader(), nullptr) << "somebody leads without the record";
    quorum.restart(first);
    quorum.run(8000);
    ASSERT_NE(quorum.leader(), nullptr);
    ASSERT_TRUE(quorum.propose(8));
    quorum.run(500);
    EXPECT_EQ(quorum.nodes()[second].log.entries.back().payload, 8U);
    // What it owed it has: it counts in full again.
    quorum.nodes()[second].acknowledged.reset();
    quorum.crash(quorum.leader()->key.id);
    quorum.run(8000);
    EXPECT_NE(quorum.leader(), nullptr);
    if (HasFatalFailure()) return;
  }
}

TEST(VoterInDebt, NothingCommittedIsLostThroughDamagedLogsOneAtATime) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    Quorum quorum(3, seed);
    quorum.run(4000);
    endure(quorum, {.rounds = 10, .victims = 3, .meanwhile = [](Quorum& q) {
                      // Each keeps what it owes until it is whole again: its disk has a file for it.
                      const NodeId victim(static_cast<std::int32_t>(1 + q.random().below(3)));
                      if (q.random().below(15) != 0 || !q.is_whole()) return;
                      q.damage(victim, q.random().below(q.nodes()[victim].synced + 1));
                      q.restart(victim);
                    }});
    if (HasFatalFailure()) return;
  }
}

TEST(VoterInDebt, AnOldCopyTakesNoCommittedRecordAlong) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    Quorum quorum(3, seed);
    quorum.run(6000);
    ASSERT_NE(quorum.leader(), nullptr);
    const NodeId first = quorum.leader()->key.id;
    const NodeId second(first.value() % 3 + 1);
    const NodeId third(second.value() % 3 + 1);
    quorum.run(200);
    const auto backup = quorum.back_up(second);
    quorum.is_cut_.insert(third);
    ASSERT_TRUE(quorum.propose(7));
    quorum.run(300);
    ASSERT_EQ(quorum.committed.back().payload, 7U);
    quorum.restore(second, backup);
    quorum.is_cut_.clear();
    quorum.restart(second);
    quorum.run(100);
    quorum.crash(first);
    quorum.restart(first);
    quorum.run(8000);
    ASSERT_NE(quorum.leader(), nullptr);
    ASSERT_TRUE(quorum.propose(8));
    quorum.run(500);
    for (const auto& [id, node] : quorum.nodes()) {
      EXPECT_EQ(node.log.entries.back().payload, 8U);
      EXPECT_FALSE(node.core->is_in_debt());
    }
    if (HasFatalFailure()) return;
  }
}

TEST(VoterInDebt, AQuorumThatWasCopiedAsAWholeLeadsOn) {
  Quorum quorum(3, 1);
  quorum.run(6000);
  ASSERT_TRUE(quorum.propose(7));
  quorum.run(500);
  for (const int id : {1, 2, 3}) quorum.restore(NodeId(id), quorum.back_up(NodeId(id)));
  for (const int id : {1, 2, 3}) quorum.restart(NodeId(id));
  quorum.run(5000);
  EXPECT_EQ(quorum.leader(), nullptr);
  quorum.run(15'000);
  ASSERT_NE(quorum.leader(), nullptr);
  ASSERT_TRUE(quorum.propose(8));
  quorum.run(500);
  EXPECT_EQ(quorum.committed.back().payload, 8U);
}

TEST(VoterInDebt, ALoneVoterLeadsFromACopyAtOnce) {
  Quorum quorum(1, 1);
  quorum.run(10);
  quorum.restore(NodeId(1), quorum.back_up(NodeId(1)));
  quorum.restart(NodeId(1));
  EXPECT_NE(quorum.leader(), nullptr);
}

}  // namespace
}  // namespace penstock::raft::debt_test
