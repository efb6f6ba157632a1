// Offsets that are committed in transactions: they count with the marker, and not before.
#include "tests/unit/broker/coordinator/group/shard_fixture.h"

namespace penstock::coordinator::transactions_test {
namespace {

using kafka::ErrorCode;

class GroupTransactions : public ShardFixture {
 public:
  std::int16_t commit_in(std::int64_t producer, std::int64_t offset, const Member& member = {}) {
    kafka::TxnOffsetCommitRequest request;
    request.transactional_id = "etl";
    request.group_id = kGroup;
    request.producer_id = producer;
    request.producer_epoch = 0;
    request.member_id = member.member_id;
    request.generation_id_or_member_epoch = member.generation;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back().committed_offset = offset;
    const BatchProducer of{.id = kafka::ProducerId(producer), .epoch = kafka::ProducerEpoch(0)};
    const RequestId id = ask(CommitInTransaction{.request = request, .producer = of});
    return get<kafka::TxnOffsetCommitResponse>(id).topics.at(0).partitions.at(0).error_code;
  }
  void end(std::int64_t producer, bool is_commit) {
    const RequestId id = ask(EndOffsetsTransaction{.marker = {.producer_id = kafka::ProducerId(producer),
                                                              .producer_epoch = kafka::ProducerEpoch(0),
                                                              .is_commit = is_commit}});
    EXPECT_EQ(get<EndOffsetsAnswer>(id).error, ErrorCode::kNone);
  }
  std::int16_t stable_error() {
    return get<kafka::OffsetFetchResponse>(fetch(true)).groups.at(0).topics.at(0).partitions.at(0).error_code;
  }
};

TEST_F(GroupTransactions, OffsetsCountWhenTheTransactionIsCommitted) {
  commit({}, 3);
  EXPECT_EQ(commit_in(7, 5), 0);
  EXPECT_EQ(fetched(fetch(false)), 3);
  EXPECT_EQ(stable_error(), wire(ErrorCode::kUnstableOffsetCommit));
  end(7, true);
  EXPECT_EQ(fetched(fetch(true)), 5);
  EXPECT_EQ(stable_error(), 0);
}

TEST_F(GroupTransactions, OffsetsOfAnAbortedTransactionAreDropped) {
  commit({}, 3);
  EXPECT_EQ(commit_in(7, 5), 0);
  end(7, false);
  EXPECT_EQ(fetched(fetch(true)), 3);
}

TEST_F(GroupTransactions, AMarkerEndsTheTransactionOfItsProducerOnly) {
  EXPECT_EQ(commit_in(7, 5), 0);
  EXPECT_EQ(commit_in(8, 6), 0);
  end(7, true);
  EXPECT_EQ(fetched(fetch(false)), 5);
  EXPECT_EQ(stable_error(), wire(ErrorCode::kUnstableOffsetCommit));
  end(8, true);
  EXPECT_EQ(fetched(fetch(true)), 6);
}

TEST_F(GroupTransactions, WhatWasWrittenSinceWins) {
  EXPECT_EQ(commit_in(7, 5), 0);
  commit({}, 9);
  end(7, true);
  EXPECT_EQ(fetched(fetch(true)), 9);
}

TEST_F(GroupTransactions, AnOffsetThatWasDeletedDoesNotComeBack) {
  EXPECT_EQ(commit_in(7, 5), 0);
  kafka::DeleteGroupsRequest request;
  request.groups_names = {kGroup};
  EXPECT_EQ(get<kafka::DeleteGroupsResponse>(ask(request)).results.at(0).error_code, 0);
  end(7, true);
  EXPECT_EQ(fetched(fetch(false)), -1);
}

TEST_F(GroupTransactions, OnlyTheMembersOfTheGenerationMayCommit) {
  const auto members = stable_group(1);
  EXPECT_EQ(commit_in(7, 5, members[0]), 0);
  EXPECT_EQ(commit_in(7, 6, {members[0].member_id, members[0].generation - 1, {}}),
            wire(ErrorCode::kIllegalGeneration));
  EXPECT_EQ(commit_in(7, 6, {"nobody", members[0].generation, {}}), wire(ErrorCode::kUnknownMemberId));
  EXPECT_EQ(commit_in(7, 6), 0) << "clients from before KIP-447 say nothing of their member";
}

TEST_F(GroupTransactions, ALogThatRefusesIsHeard) {
  writer.refusal = ErrorCode::kInvalidTxnState;
  EXPECT_EQ(commit_in(7, 5), wire(ErrorCode::kInvalidTxnState));
  EXPECT_EQ(stable_error(), 0) << "nothing is to come";
}

TEST_F(GroupTransactions, OffsetsOfADeletedTopicDoNotCountForTheNextOfItsName) {
  EXPECT_EQ(commit_in(7, 5), 0);
  shard->on_topics_deleted({{"t", {}}}, now);
  end(7, true);
  EXPECT_EQ(fetched(fetch(false)), -1);
}

}  // namespace
}  // namespace penstock::coordinator::transactions_test
