// What becomes of logs on the disk that are not, or no longer, this broker's.
#include <gtest/gtest.h>

#include "replica_manager_fixture.h"

namespace penstock::replication::leftovers_test {
namespace {

using namespace testing;

class LeftoversTest : public ReplicaManagerTest {};

using Names = std::vector<std::string>;
constexpr auto kStrayOf0 = "orders-0.0000000000000007000000000000000b-stray";
constexpr auto kStrayOf1 = "orders-1.0000000000000007000000000000000b-stray";

TEST_P(LeftoversTest, ATopicMadeAgainStartsEmptyAndTheOldOnesRecordsAreKept) {
  host(1);
  produce({0});
  close();
  open();
  settle(1, {}, 99);
  EXPECT_EQ(directories(), (Names{"orders-0", kStrayOf0}));
  FetchPlan plan = fetch_from({0}, milliseconds(0));
  plan.items[0].key.topic_id.least_significant = 99;
  const std::vector<FetchOutcome> fetched = run(start_fetch(plan));
  EXPECT_TRUE(fetched[0].read.is_ok());
  EXPECT_EQ(fetched[0].read.high_watermark, Offset(0));
  close();
  open();
  settle(1);  // The metadata was restored.
  EXPECT_EQ(directories(), (Names{"orders-0", "orders-0.00000000000000070000000000000063-stray"}));
  EXPECT_EQ(end_of(0), Offset(2));
}

TEST_P(LeftoversTest, WhatNobodyIsAssignedIsDeletedOnlyWhereTheMetadataLogSaysSo) {
  host(3);
  produce({0, 1, 2});
  close();
  open();
  settle(1, {.replicas = {key_of(2)}});
  EXPECT_EQ(directories(), (Names{"orders-0", kStrayOf1}));
  EXPECT_EQ(end_of(0), Offset(2));
  close();
  open();
  EXPECT_TRUE(logs_->was_clean());
  settle(0, {.topics = {key_of(0).topic_id}});
  EXPECT_EQ(directories(), (Names{kStrayOf1}));
}

// The checkpoints name both logs, as they do after a deletion that a crash followed.
TEST_P(LeftoversTest, OnlyALogThatIsAssignedAtTheStartCountsAsLost) {
  host(2);
  produce({0, 1});
  close();
  for (const char* name : {"/orders-0", "/orders-1"}) ASSERT_TRUE(disk_.remove_all(kDataDirectory + name));
  open();
  const auto elect = [this](std::int32_t partition, LocalChanges::Scope scope) {
    LocalChanges changes;
    changes.scope = scope;
    changes.hosted.push_back({replica_of({1, 2}, {1, 2}, 1, partition), {}});
    run(finish(manager_->apply(home_, std::move(changes))));
    return produce({partition}, 1)[0].error;
  };
  EXPECT_EQ(elect(0, LocalChanges::Scope::kAll), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(elect(1, LocalChanges::Scope::kChange), ErrorCode::kNone);
}

TEST_P(LeftoversTest, ARemovalThatNoRecordTellsOfKeepsTheLog) {
  host(2);
  produce({0, 1});
  LocalChanges changes;
  changes.removed = {key_of(0), key_of(1)};
  changes.given_up.replicas = {key_of(1)};
  run(finish(manager_->apply(home_, std::move(changes))));
  EXPECT_EQ(hosted(), 0U);
  EXPECT_EQ(directories(), (Names{kStrayOf0}));
}

TEST_P(LeftoversTest, AnImageOfLongAgoChangesNothingOnTheDisk) {
  host(2);
  produce({0, 1});
  close();
  open();
  LocalChanges changes;
  changes.scope = LocalChanges::Scope::kPast;
  changes.given_up.replicas = {key_of(0)};  // Given back later.
  changes.removed = {key_of(0)};
  changes.hosted.push_back({replica_of({1}, {1}, 0, 1), {}});
  changes.hosted.push_back({replica_of({1}, {1}, 0, 5), {}});
  run(finish(manager_->apply(home_, std::move(changes))));
  EXPECT_EQ(hosted(), 1U);
  EXPECT_EQ(directories(), (Names{"orders-0", "orders-1"}));
  settle(2);
  EXPECT_EQ(end_of(0), Offset(2));
  EXPECT_EQ(end_of(1), Offset(2));
}

TEST_P(LeftoversTest, AFlippedBitInTheTopicIdMakesNoStray) {
  host(1);
  produce({0});
  // These positions are in the version, and in the ID.
  for (const std::int64_t position : {9, 25}) {
    close();
    disk_.corrupt(kDataDirectory + "/orders-0/partition.metadata", position, 0x02);
    open();
    settle(1);
    EXPECT_EQ(end_of(0), Offset(2));
    EXPECT_EQ(directories(), (Names{"orders-0"}));
  }
}

TEST_P(LeftoversTest, ALogThatDoesNotSayWhoseItIsIsNobodys) {
  host(1);
  produce({0});
  close();
  ASSERT_TRUE(disk_.remove(kDataDirectory + "/orders-0/partition.metadata"));
  open();
  settle(1);
  EXPECT_EQ(end_of(0), kafka::kNoOffset) << "the only replica stays offline";
  EXPECT_EQ(directories(), (Names{"orders-0"}));
  host(1, {}, {1, 2});
  EXPECT_EQ(end_of(0), Offset(0));
  EXPECT_EQ(directories(), (Names{"orders-0", "orders-0.00000000000000000000000000000000-stray"}));
}

TEST_P(LeftoversTest, ALogThatCannotBeMovedAsideDoesNotBecomeTheNewTopics) {
  host(1);
  produce({0});
  close();
  open();
  watched_.watch([](std::string_view call, const std::string& path) -> base::Result<> {
    if (call == "rename" && path == kDataDirectory + "/orders-0")
      return base::fail(base::Errc::kIo, "rename");
    return {};
  });
  settle(1, {}, 99);
  EXPECT_EQ(hosted(), 0U);
  EXPECT_TRUE(manager_->has_failed());
  watched_.watch(nullptr);
  close();
  open();
  settle(1);
  EXPECT_EQ(directories(), (Names{"orders-0"}));
  EXPECT_EQ(end_of(0), Offset(2));
}

TEST_P(LeftoversTest, ALogWhoseDeletionDidNotLastIsDeletedWhenItsNameIsAskedForAgain) {
  host(1);
  produce({0});
  close();
  open();
  watched_.watch([](std::string_view call, const std::string& path) -> base::Result<> {
    if (call == "sync_directory" && path == kDataDirectory)
      return base::fail(base::Errc::kLimitExceeded, "open: too many open files");
    return {};
  });
  const GivenUp old{.topics = {key_of(0).topic_id}};
  settle(1, old, 99);
  EXPECT_EQ(hosted(), 0U);
  watched_.watch(nullptr);
  settle(1, {}, 99);
  EXPECT_EQ(hosted(), 1U);
  EXPECT_EQ(directories(), (Names{"orders-0"}));
  EXPECT_TRUE(disk_.exists(kDataDirectory + "/orders-0/partition.metadata"));
  EXPECT_FALSE(manager_->has_failed());
}

INSTANTIATE_TEST_SUITE_P(Seeds, LeftoversTest, ::testing::Range(1, 4));

}  // namespace
}  // namespace penstock::replication::leftovers_test
