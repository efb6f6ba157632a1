#include "tests/sim/debt_checks.h"

#include <gtest/gtest.h>

namespace penstock::sim::debt_checks_test {
namespace {

// Node 2 had ten records, and its disk has four. Node 3 has nine of them, node 1 all.
class DebtChecksTest : public ::testing::Test {
 protected:
  void SetUp() override {
    look(1, 10);
    look(3, 9);
    checks.owes(2, 10, election);
    look(2, 4);
    ASSERT_TRUE(checks.is_in_debt(2));
  }
  void look(int node, std::int64_t end, bool is_leader = false) {
    checks.look({.node = node,
                 .epoch = election.epoch.value(),
                 .is_leader = is_leader,
                 .end_offset = end,
                 .kept = [this](int) { return KeptQuorum{.election = election}; },
                 .read = {}});
  }
  void vote_for(int candidate) {
    election = {.epoch = election.epoch + 1, .voted = raft::ReplicaKey{kafka::NodeId(candidate), {}}};
  }

  History history;
  DebtChecks checks{history};
  raft::ElectionState election{.epoch = kafka::LeaderEpoch(3)};
};

TEST_F(DebtChecksTest, WhoeverHasAllMayHaveItsVote) {
  vote_for(1);
  look(2, 4);
  EXPECT_TRUE(history.violations().empty());
}

TEST_F(DebtChecksTest, FindsAVoteForALogThatLacksWhatWasPromised) {
  vote_for(3);
  look(2, 4);
  look(2, 4);
  EXPECT_EQ(history.violations().size(), 1U);
}

TEST_F(DebtChecksTest, FindsOneThatStandsOrLeads) {
  vote_for(2);
  look(2, 4);
  EXPECT_EQ(history.violations().size(), 1U);
  look(2, 4, true);
  EXPECT_EQ(history.violations().size(), 2U);
}

TEST_F(DebtChecksTest, WhatIsFetchedAnewIsPaid) {
  look(2, 10);
  EXPECT_FALSE(checks.is_in_debt(2));
  EXPECT_EQ(checks.paid(), 1);
  vote_for(2);
  look(2, 10, true);
  EXPECT_TRUE(history.violations().empty());
}

}  // namespace
}  // namespace penstock::sim::debt_checks_test
