#include "broker/health/quorum_contact.h"

#include <gtest/gtest.h>

namespace penstock::health::quorum_contact_test {
namespace {

base::MonoTime at(int seconds) { return base::MonoTime() + base::seconds(seconds); }

// The node is no voter, so it needs two of the three.
class Contact : public ::testing::Test {
 protected:
  Contact() {
    contact_.set_voters(voters_, 2, at(0));
    contact_.set_applied(kafka::Offset(10));
  }
  void respond(std::size_t voter, int sent_at, int offset) {
    contact_.on_response(voters_.at(voter), at(sent_at), kafka::Offset(offset), at(sent_at));
  }

  const std::vector<kafka::Endpoint> voters_{{"a", 1}, {"b", 1}, {"c", 1}};
  QuorumContact contact_;
};

TEST_F(Contact, AMinorityConfirmsNothing) {
  respond(0, 5, 10);
  EXPECT_EQ(contact_.confirmed_at(at(9)), at(0));
  respond(1, 4, 10);
  EXPECT_EQ(contact_.confirmed_at(at(9)), at(4));
}

TEST_F(Contact, AResponseCountsOnceItsMetadataIsApplied) {
  respond(0, 6, 10);
  respond(1, 5, 11);
  respond(1, 6, 12);
  EXPECT_EQ(contact_.confirmed_at(at(9)), at(0));
  contact_.set_applied(kafka::Offset(11));
  EXPECT_EQ(contact_.confirmed_at(at(9)), at(5));
}

TEST_F(Contact, MarksCountWhileAMajorityHasThem) {
  contact_.on_marks(voters_[0], 7);
  EXPECT_EQ(contact_.confirmed_marks(), -1);
  contact_.on_marks(voters_[1], 5);
  respond(1, 5, 10);
  EXPECT_EQ(contact_.confirmed_marks(), 5);
  contact_.on_marks(voters_[1], -1);
  EXPECT_EQ(contact_.confirmed_marks(), -1) << "The voter has restarted.";
  contact_.on_ignored(voters_[2]);
  EXPECT_EQ(contact_.confirmed_marks(), 7) << "Kafka's voters replace no leader on suspicion.";
}

TEST_F(Contact, OnlyRefusalsShowThatTheQuorumIsDown) {
  contact_.on_failure(voters_[0], true);
  contact_.on_failure(voters_[1], false);
  EXPECT_TRUE(contact_.is_cut_off(at(1)));
  contact_.on_failure(voters_[1], true);
  EXPECT_FALSE(contact_.is_cut_off(at(1)));
  respond(1, 5, 99);
  EXPECT_TRUE(contact_.is_cut_off(at(1)));
  respond(2, 5, 99);
  EXPECT_FALSE(contact_.is_cut_off(at(1))) << "A node that is slow to apply metadata is not cut off.";
}

TEST_F(Contact, VotersThatIgnoreReportsDisableTheLease) {
  contact_.on_ignored(voters_[0]);
  contact_.on_ignored(voters_[1]);
  EXPECT_EQ(contact_.confirmed_at(at(9)), base::MonoTime::max());
}

}  // namespace
}  // namespace penstock::health::quorum_contact_test
