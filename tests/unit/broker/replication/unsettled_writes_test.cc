#include "broker/replication/unsettled_writes.h"

#include <deque>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "fixture.h"

namespace penstock::replication::unsettled_writes_test {
namespace {

using kafka::ErrorCode;
using kafka::LeaderEpoch;
using kafka::NodeId;
using namespace testing;

struct Write final : CommitWaiter {
  void on_commit(ErrorCode with) override { response = with; }
  std::optional<ErrorCode> response;
};

// This broker led in epoch 4, and broker 2 leads in epoch 5.
class Unsettled : public ::testing::Test {
 protected:
  Write& add(std::int64_t end_offset, bool needs_commit, int epoch = 4) {
    Write& write = waiting_.emplace_back();
    write.required = kafka::Offset(end_offset);
    write.record_epoch = LeaderEpoch(epoch);
    write.needs_commit = needs_commit;
    writes_.add(key_of(0), "orders", write);
    writes_.set_leader(key_of(0), NodeId(2), LeaderEpoch(5));
    return write;
  }
  std::optional<UnsettledWrites::Round> begin(int leader = 2) {
    return writes_.begin_round(NodeId(leader), kSelf, now_);
  }
  // A high watermark of -1 is not available yet.
  void respond(const UnsettledWrites::Round& round, int epoch, std::int64_t end,
               std::int64_t high_watermark) {
    kafka::OffsetForLeaderEpochResponse ends;
    ends.topics.push_back({.topic = "orders", .partitions = {{.leader_epoch = epoch, .end_offset = end}}});
    kafka::ListOffsetsResponse offsets;
    const ErrorCode error = high_watermark < 0 ? ErrorCode::kOffsetNotAvailable : ErrorCode::kNone;
    offsets.topics.push_back(
        {.name = "orders", .partitions = {{.error_code = kafka::to_wire(error), .offset = high_watermark}}});
    kafka::ListOffsetsResponse starts;
    starts.topics.push_back({.name = "orders", .partitions = {{.offset = log_start_}}});
    writes_.end_round(round, {ends, starts, offsets}, now_);
  }

  base::MonoTime now_{};
  std::int64_t log_start_ = 0;
  std::vector<NodeId> asked_;
  std::deque<Write> waiting_;
  UnsettledWrites writes_{[this](NodeId leader) { asked_.push_back(leader); }};
};

TEST_F(Unsettled, OnlyTheRecordsThatTheNewLeaderHasSucceed) {
  const Write& survived = add(10, false);
  const Write& truncated = add(11, false);
  EXPECT_EQ(asked_.back(), NodeId(2));
  const UnsettledWrites::Round round = begin().value();
  EXPECT_EQ(round.epoch_ends.topics.at(0).partitions.at(0).leader_epoch, 4);
  EXPECT_EQ(round.high_watermarks.topics.at(0).partitions.at(0).current_leader_epoch, 5);
  respond(round, 4, 10, -1);
  EXPECT_EQ(survived.response, ErrorCode::kNone);
  EXPECT_EQ(truncated.response, ErrorCode::kNotLeaderOrFollower);
  EXPECT_FALSE(begin());
}

TEST_F(Unsettled, AcksAllWaitsForTheNewHighWatermarkWhileTheLeaderResponds) {
  const Write& write = add(10, true);
  for (int second = 0; second < 10; ++second, now_ += base::seconds(1)) respond(begin().value(), 4, 10, 9);
  EXPECT_EQ(write.response, std::nullopt);
  respond(begin().value(), 4, 10, 10);
  EXPECT_EQ(write.response, ErrorCode::kNone);
}

TEST_F(Unsettled, OtherRecordsAtTheSameOffsetsProveNothing) {
  const Write& write = add(10, true);
  respond(begin().value(), 3, 50, 60);
  EXPECT_EQ(write.response, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(Unsettled, ALogStartBeyondTheRecordsProvesNothing) {
  const Write& write = add(10, true);
  log_start_ = 500;
  respond(begin().value(), 4, 500, 1000);
  EXPECT_EQ(write.response, ErrorCode::kRequestTimedOut);
}

TEST_F(Unsettled, EachEpochIsCheckedOnItsOwn) {
  const Write& earlier = add(10, false, 3);
  const Write& later = add(11, false, 4);
  respond(begin().value(), 3, 12, 12);
  EXPECT_EQ(earlier.response, ErrorCode::kNone);
  EXPECT_EQ(later.response, std::nullopt);
  respond(begin().value(), 3, 12, 12);
  EXPECT_EQ(later.response, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(Unsettled, TheResponseOfALeaderThatWasReplacedAgainDoesNotCount) {
  const Write& write = add(10, true);
  const UnsettledWrites::Round round = begin().value();
  writes_.set_leader(key_of(0), NodeId(3), LeaderEpoch(6));
  respond(round, 4, 10, 10);
  EXPECT_EQ(write.response, std::nullopt);
  EXPECT_FALSE(begin(2));
  respond(begin(3).value(), 4, 9, 20);
  EXPECT_EQ(write.response, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(Unsettled, AnUnknownFateIsATimeout) {
  const Write& write = add(10, false);
  writes_.end_round(begin().value(), {}, now_);
  now_ += UnsettledWrites::kSilenceMax;
  EXPECT_FALSE(begin());
  EXPECT_EQ(write.response, ErrorCode::kRequestTimedOut);
}

}  // namespace
}  // namespace penstock::replication::unsettled_writes_test
