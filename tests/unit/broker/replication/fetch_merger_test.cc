#include "broker/replication/fetch_merger.h"

#include <map>

#include <gtest/gtest.h>

#include "kafka/error_codes.h"

namespace penstock::replication::fetch_merger_test {

using base::milliseconds;
using Offsets = std::map<std::int32_t, std::int64_t>;  // The key is the partition.

constexpr base::Uuid kTopic{1, 2};
constexpr FetchMerger::MemberId kFirst{0, 1};
constexpr FetchMerger::MemberId kSecond{8, 1};

class FetchMergerTest : public ::testing::Test {
 protected:
  void SetUp() override {
    submit(kFirst, 0, {{0, 10}});
    submit(kSecond, 0, {{1, 20}});
    EXPECT_EQ(next_offsets(), (Offsets{{0, 10}, {1, 20}}));
  }

  void submit(FetchMerger::MemberId id, std::int32_t epoch, const Offsets& offsets) {
    kafka::FetchRequest request;
    request.session_epoch = epoch;
    request.max_wait_ms = 500;
    request.topics.emplace_back().topic_id = kTopic;
    for (const auto& [partition, offset] : offsets)
      request.topics.back().partitions.push_back({.partition = partition, .fetch_offset = offset});
    merger.submit(id, request, now);
  }
  Offsets next_offsets() {
    EXPECT_LE(merger.due(), now);
    sent = merger.make_request(now);
    Offsets offsets;
    for (const auto& topic : sent.topics) {
      for (const auto& partition : topic.partitions) offsets[partition.partition] = partition.fetch_offset;
    }
    return offsets;
  }
  auto respond(const std::vector<std::int32_t>& partitions) {
    kafka::FetchResponse response;
    response.session_id = 7;
    response.responses.emplace_back().topic_id = kTopic;
    for (const std::int32_t partition : partitions)
      response.responses.back().partitions.emplace_back().partition_index = partition;
    return merger.on_response(response, now);
  }

  FetchMerger merger;
  kafka::FetchRequest sent;
  base::MonoTime now{};
};

TEST_F(FetchMergerTest, AMemberWithoutNewsKeepsWaitingInTheSession) {
  const auto responses = respond({0});
  ASSERT_EQ(responses.size(), 1U);
  EXPECT_EQ(responses.at(kFirst).responses.at(0).partitions.size(), 1U);
  EXPECT_GT(merger.due(), now) << "the first member's next offset is awaited";
  now += milliseconds(10);
  submit(kFirst, 1, {{0, 11}});
  EXPECT_EQ(next_offsets(), (Offsets{{0, 11}}));
  EXPECT_EQ(sent.session_id, 7);
  EXPECT_EQ(sent.max_wait_ms, 490);
  now += milliseconds(490);
  EXPECT_EQ(respond({}).size(), 2U);
}

TEST_F(FetchMergerTest, AStalledMemberLeavesTheSessionAndReturnsWithAllItsPartitions) {
  respond({0});
  now += FetchMerger::kResubmitWaitMax;
  EXPECT_EQ(next_offsets(), Offsets{});
  EXPECT_EQ(sent.forgotten_topics_data.at(0).partitions, std::vector{0});
  EXPECT_EQ(sent.max_wait_ms, 1);
  respond({});
  submit(kFirst, 1, {});
  EXPECT_EQ(next_offsets(), (Offsets{{0, 10}}));
}

TEST_F(FetchMergerTest, APauseLimitsTheWaitOfTheOthers) {
  respond({0});
  merger.pause(kFirst, now + milliseconds(30), now);
  next_offsets();
  EXPECT_EQ(sent.max_wait_ms, 30);
}

TEST_F(FetchMergerTest, AResponseToOtherOffsetsReachesNoMemberAndEndsTheSession) {
  submit(kFirst, 0, {{0, 5}});
  EXPECT_TRUE(respond({0}).empty());
  EXPECT_EQ(next_offsets(), (Offsets{{0, 5}, {1, 20}}));
  EXPECT_EQ(sent.session_epoch, 0);
}

TEST_F(FetchMergerTest, AnInterruptedMemberGetsTheNextResponseAndStaysInTheSession) {
  merger.end_wait(kFirst, now);
  const auto responses = respond({});
  EXPECT_TRUE(responses.contains(kFirst) && !responses.contains(kSecond));
  submit(kFirst, 1, {{2, 30}});
  EXPECT_EQ(next_offsets(), (Offsets{{2, 30}}));
  EXPECT_EQ(sent.session_epoch, 1);
}

TEST_F(FetchMergerTest, FailuresReachAllPendingMembersButAnInterruptReachesNone) {
  merger.on_interrupted();
  EXPECT_EQ(next_offsets().size(), 2U);
  submit(kSecond, 0, {{1, 20}});
  EXPECT_EQ(merger.on_failure(now), (std::vector{kFirst, kSecond}));
  EXPECT_EQ(merger.due(), base::MonoTime::max());
  merger.remove(kSecond);
  submit(kFirst, 0, {{0, 10}});
  EXPECT_EQ(next_offsets(), (Offsets{{0, 10}}));
  kafka::FetchResponse rejected;
  rejected.error_code = kafka::to_wire(kafka::ErrorCode::kFetchSessionIdNotFound);
  EXPECT_EQ(merger.on_response(rejected, now).at(kFirst).error_code, rejected.error_code);
}

}  // namespace penstock::replication::fetch_merger_test
