#include "tests/sim/calm_checks.h"

#include <gtest/gtest.h>

#include "broker/metadata/image_builder.h"

namespace penstock::sim::calm_checks_test {
namespace {

class CalmChecksTest : public ::testing::Test {
 protected:
  // Node 1 leads epoch 4; it and node 2 are in service.
  void SetUp() override {
    for (const int id : {1, 2}) {
      look(id);
      write(kafka::RegisterBrokerRecord{.broker_id = id, .broker_epoch = id * 10, .fenced = false});
    }
    look(1);
    look(2);
    ASSERT_TRUE(history.violations().empty()) << history.violations().front();
  }

  void write(const metadata::Record& record) {
    ASSERT_TRUE(builder.replay(record));
    builder.set_position(kafka::Offset(++offset), kafka::LeaderEpoch(4));
    image = builder.publish().after;
  }
  void fence(int id) {
    kafka::BrokerRegistrationChangeRecord record;
    record.broker_id = id;
    record.broker_epoch = id * 10;
    record.fenced = 1;
    write(record);
  }
  void look(int node, int epoch = 4, int run = 0) {
    static const int runs[2] = {};
    checks.look({.node = node,
                 .run = &runs[run],
                 .quorum_epoch = epoch,
                 .is_controller = node == 1 && epoch == 4,
                 .broker_epoch = node * 10,
                 .image = image});
  }

  History history;
  CalmChecks checks{history};
  metadata::ImageBuilder builder;
  metadata::ImagePtr image = std::make_shared<const metadata::MetadataImage>();
  int offset = 0;
};

TEST_F(CalmChecksTest, FindsAnEpochThatNobodyNeeds) {
  look(2, 5);
  EXPECT_EQ(history.violations().size(), 1U);
}

TEST_F(CalmChecksTest, AnEpochMayFollowALeaderThatEndsOrStartsAnew) {
  checks.is_ending(1);
  look(2, 5);
  EXPECT_TRUE(history.violations().empty());
}

TEST_F(CalmChecksTest, ANewRunOfTheLeaderHasForgottenThatItLed) {
  look(1, 5, 1);
  look(2, 5);
  EXPECT_TRUE(history.violations().empty());
}

TEST_F(CalmChecksTest, FindsABrokerThatLivesAndIsFenced) {
  fence(2);
  look(1);
  EXPECT_EQ(history.violations().size(), 1U);
}

TEST_F(CalmChecksTest, FindsABrokerThatLivesAndIsReplaced) {
  write(kafka::RegisterBrokerRecord{.broker_id = 2, .broker_epoch = 30, .fenced = true});
  look(1);
  EXPECT_EQ(history.violations().size(), 1U);
}

TEST_F(CalmChecksTest, ABrokerThatEndsMayBeFenced) {
  checks.is_ending(2);
  fence(2);
  look(1);
  EXPECT_TRUE(history.violations().empty());
}

}  // namespace
}  // namespace penstock::sim::calm_checks_test
