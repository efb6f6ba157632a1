// Commits, markers, time-outs, expiry, lists, bounds.
#include "tests/unit/broker/coordinator/transaction/shard_fixture.h"

namespace penstock::coordinator::shard_test {
namespace {

using kafka::ErrorCode;
using Shard = ShardFixture;

TEST_F(Shard, AnswersAndMarkersWaitForTheCommit) {
  commits_at_once = false;
  const RequestId first = init();
  EXPECT_FALSE(is_answered(first));
  commit_all();
  const Producer producer = started(first);
  const RequestId added = add(producer);
  const RequestId again = add(producer);
  const RequestId verified = verify(producer);
  EXPECT_FALSE(is_answered(added) || is_answered(again) || is_answered(verified));
  commit_all();
  EXPECT_EQ(error(added) + error(again) + error(verified), 0);
  const RequestId done = end(producer, true);
  EXPECT_FALSE(is_answered(done));
  EXPECT_TRUE(markers.sent.empty());
  commit_all();
  EXPECT_EQ(error(done), 0);
  ASSERT_EQ(markers.sent.size(), 1U);
  EXPECT_EQ(markers.sent[0].partitions, (TopicPartitions{{"t", {0}}}));
  EXPECT_EQ(markers.sent[0].coordinator_epoch, kCoordinatorEpoch);
  EXPECT_TRUE(markers.sent[0].is_commit);
}

TEST_F(Shard, OthersDoNotWaitForWhatIsNotTheirs) {
  const Producer producer = started(init());
  add(producer);
  commits_at_once = false;
  init("another");
  EXPECT_EQ(error(verify(producer)), 0);
}

TEST_F(Shard, MarkersAreOrderedHoweverLateTheCommit) {
  const Producer producer = started(init());
  add(producer);
  commits_at_once = false;
  const RequestId done = end(producer, true);
  advance(10'000);
  EXPECT_EQ(error(done), wire(ErrorCode::kCoordinatorNotAvailable));
  EXPECT_TRUE(markers.sent.empty());
  commit_all();
  EXPECT_EQ(markers.sent.size(), 1U);
}

TEST_F(Shard, WhatTheLogRefusesHasNotHappened) {
  const Producer producer = started(init());
  writer.failure = base::Errc::kUnavailable;
  EXPECT_EQ(error(add(producer)), wire(ErrorCode::kCoordinatorNotAvailable));
  EXPECT_EQ(error(init("another")), wire(ErrorCode::kCoordinatorNotAvailable));
  EXPECT_EQ(status(), "Empty");
  EXPECT_EQ(status("another"), "none");
  writer.failure.reset();
  add(producer);
  end(producer, true);
  writer.failure = base::Errc::kUnavailable;
  const MarkerOrder order = markers.sent.at(0);
  EXPECT_EQ(error(ask(done(order))), wire(ErrorCode::kCoordinatorNotAvailable));
  EXPECT_EQ(status(), "PrepareCommit");
  writer.failure.reset();
  EXPECT_EQ(error(ask(done(order))), 0);
  EXPECT_EQ(status(), "CompleteCommit");
}

TEST_F(Shard, MarkersOfAnotherEndChangeNothing) {
  const Producer producer = started(init());
  add(producer);
  end(producer, true);
  const MarkerOrder order = markers.sent.at(0);
  MarkersWritten other = done(order);
  other.coordinator_epoch = kCoordinatorEpoch - 1;
  EXPECT_EQ(error(ask(other)), 0);
  other = done(order);
  other.producer_epoch = order.producer_epoch - 1;
  EXPECT_EQ(error(ask(other)), 0);
  EXPECT_EQ(status(), "PrepareCommit");
  write_markers();
  const std::size_t written = writer.records.size();
  EXPECT_EQ(error(ask(done(order))), 0);
  EXPECT_EQ(writer.records.size(), written);
}

TEST_F(Shard, TheNextTransactionMayWaitForTheEndOfTheLast) {
  const Producer first = started(init());
  add(first);
  const Producer second = ended(end(first, true));
  const RequestId added = add(second, {{"u", {3}}}, kId, base::seconds(1));
  EXPECT_FALSE(is_answered(added));
  write_markers();
  EXPECT_EQ(error(added), 0);
  EXPECT_EQ(shard->transaction(kId)->partitions, (TopicPartitions{{"u", {3}}}));
  // Not forever.
  const Producer third = ended(end(second, true));
  const RequestId in_vain = add(third, {{"u", {3}}}, kId, base::milliseconds(20));
  advance(19);
  EXPECT_FALSE(is_answered(in_vain));
  advance(1);
  EXPECT_EQ(error(in_vain), wire(ErrorCode::kConcurrentTransactions));
  write_markers();
  EXPECT_EQ(status(), "CompleteCommit");
}

TEST_F(Shard, ATransactionEndsAtItsTimeout) {
  for (const std::int16_t version : {0, 2}) {
    cluster_version = version;
    const std::string id = "of-version-" + std::to_string(version);
    const Producer producer = started(init(id, {}, 5'000));
    add(producer, {{"t", {0}}}, id);
    advance(3'000);
    add(producer, {{"t", {1}}}, id);  // Buys no time.
    advance(1'999);
    EXPECT_EQ(status(id), "Ongoing");
    advance(1);
    EXPECT_EQ(status(id), "PrepareAbort");
    ASSERT_EQ(markers.sent.size(), 1U);
    EXPECT_EQ(markers.sent[0].producer_epoch, producer.epoch + 1);
    EXPECT_EQ(markers.sent[0].transaction_version, version);
    write_markers();
    EXPECT_EQ(error(add(producer, {{"t", {0}}}, id)), wire(ErrorCode::kProducerFenced));
    EXPECT_EQ(error(end(producer, true, kEndV1, id)), wire(ErrorCode::kProducerFenced));
  }
}

TEST_F(Shard, ACommitAfterTheTimeoutIsFenced) {
  const Producer producer = started(init());
  add(producer);
  advance(60'000);
  write_markers();
  EXPECT_EQ(error(end(producer, true)), wire(ErrorCode::kProducerFenced));
  EXPECT_EQ(ended(end(producer, false)).epoch, producer.epoch + 1);
}

TEST_F(Shard, ATimeoutThatCannotBeWrittenIsTriedAgain) {
  add(started(init()));
  writer.failure = base::Errc::kUnavailable;
  advance(65'000);
  EXPECT_EQ(status(), "Ongoing");
  writer.failure.reset();
  advance(1'000);
  EXPECT_EQ(status(), "PrepareAbort");
}

TEST_F(Shard, TheNextCoordinatorEndsWhatThisOneLeft) {
  const Producer open = started(init("open"));
  add(open, {{"t", {0}}}, "open");
  const Producer committed = started(init("committed"));
  add(committed, {{"t", {0, 2}}}, "committed");
  end(committed, true, kEndV2, "committed");
  advance(50'000);
  reload();
  ASSERT_EQ(markers.sent.size(), 1U);
  EXPECT_EQ(markers.sent[0].transactional_id, "committed");
  EXPECT_EQ(markers.sent[0].partitions, (TopicPartitions{{"t", {0, 2}}}));
  write_markers();
  EXPECT_EQ(status("committed"), "CompleteCommit");
  advance(9'999);
  EXPECT_EQ(status("open"), "Ongoing");
  advance(1);
  EXPECT_EQ(status("open"), "PrepareAbort");
}

TEST_F(Shard, WhoWaitsHearsThatTheTermHasEnded) {
  const Producer producer = started(init());
  add(producer);
  const RequestId successor = init();
  commits_at_once = false;
  const RequestId another = init("another");
  shard->resign(now);
  collect();
  EXPECT_EQ(error(successor), wire(ErrorCode::kNotCoordinator));
  EXPECT_EQ(error(another), wire(ErrorCode::kNotCoordinator));
  EXPECT_EQ(shard->next_deadline(), std::nullopt);
}

TEST_F(Shard, UnusedIdsAreForgotten) {
  constexpr std::int64_t kWeekMs = 604'800'000;
  for (int i = 0; i < 5'000; ++i) init("id-" + std::to_string(i));
  advance(kWeekMs / 2);
  const Producer used = started(init("id-7"));
  add(started(init("open", {}, 900'000)), {{"t", {0}}}, "open");
  end(shard->transaction("open")->producer(), true, kEndV2, "open");  // And nobody writes its markers.
  advance(kWeekMs / 2 + 3'600'000);
  EXPECT_EQ(shard->entry_count(), 2U);
  EXPECT_EQ(error(add(used, {{"t", {0}}}, "id-7")), 0);
  reload();
  EXPECT_EQ(shard->entry_count(), 2U);
  EXPECT_EQ(error(add(used, {{"t", {0}}}, "id-8")), wire(ErrorCode::kInvalidProducerIdMapping));
}

TEST_F(Shard, DescribesATransaction) {
  const Producer producer = started(init());
  add(producer, {{"t", {2, 1}}, {"u", {0}}});
  const auto& described = get<DescribeTransaction>(ask(DescribeTransaction{kId}));
  EXPECT_EQ(described.error_code, 0);
  EXPECT_EQ(described.transactional_id, kId);
  EXPECT_EQ(described.transaction_state, "Ongoing");
  EXPECT_EQ(described.transaction_timeout_ms, 60'000);
  EXPECT_EQ(described.transaction_start_time_ms, now.wall_ms);
  EXPECT_EQ(described.producer_id, producer.id.value());
  ASSERT_EQ(described.topics.size(), 2U);
  EXPECT_EQ(described.topics[0].partitions, (std::vector<std::int32_t>{1, 2}));
  const auto& unknown = get<DescribeTransaction>(ask(DescribeTransaction{"x"}));
  EXPECT_EQ(unknown.transactional_id, "x");
  EXPECT_EQ(unknown.error_code, wire(ErrorCode::kTransactionalIdNotFound));
}

class Lists : public ShardFixture {
 public:
  std::vector<std::string> list(const kafka::ListTransactionsRequest& request) {
    const RequestId id = ask(ListTransactions{*TransactionFilter::make(request)});
    advance(0);
    std::vector<std::string> ids;
    for (const auto& state : get<ListTransactions>(id).transaction_states)
      ids.push_back(state.transactional_id);
    return ids;
  }
  using Ids = std::vector<std::string>;
};

TEST_F(Lists, OfWhatTheFiltersMatch) {
  started(init("a-1"));
  const Producer old = started(init("b-1", {}, 900'000));
  add(old, {{"t", {0}}}, "b-1");
  advance(10'000);
  add(started(init("b-2")), {{"t", {0}}}, "b-2");
  EXPECT_EQ(list({}), (Ids{"a-1", "b-1", "b-2"}));
  kafka::ListTransactionsRequest request;
  request.state_filters = {"Ongoing", "Odd"};
  EXPECT_EQ(list(request), (Ids{"b-1", "b-2"}));
  EXPECT_EQ((*TransactionFilter::make(request))->unknown_states(), (Ids{"Odd"}));
  request.duration_filter = 9'999;
  EXPECT_EQ(list(request), (Ids{"b-1"}));
  request.duration_filter = 10'000;
  EXPECT_EQ(list(request), Ids{});
  request = {};
  request.state_filters = {"Odd"};
  EXPECT_EQ(list(request), Ids{});
  request = {};
  request.producer_id_filters = {old.id.value()};
  EXPECT_EQ(list(request), (Ids{"b-1"}));
  request = {};
  request.transactional_id_pattern = ".-1";
  EXPECT_EQ(list(request), (Ids{"a-1", "b-1"}));
  request.transactional_id_pattern = "b";  // Of the whole id.
  EXPECT_EQ(list(request), Ids{});
  request.transactional_id_pattern = "(";
  EXPECT_FALSE(TransactionFilter::make(request));
}

TEST_F(Lists, ManyIdsInSeveralTurns) {
  for (int i = 0; i < 4'500; ++i) init("id-" + std::to_string(i));
  const RequestId id = ask(ListTransactions{*TransactionFilter::make({})});
  EXPECT_FALSE(is_answered(id));
  advance(0);
  EXPECT_EQ(get<ListTransactions>(id).transaction_states.size(), 4'500U);
}

TEST_F(Shard, ATransactionThatCouldNotBeEndedIsNotMadeLarger) {
  const Producer producer = started(init());
  TopicPartitions partitions;
  for (std::int32_t i = 0; i < 240'000; ++i) partitions["t"].insert(partitions["t"].end(), i);
  EXPECT_EQ(error(add(producer, partitions)), 0);
  TopicPartitions more;
  for (std::int32_t i = 0; i < 20'000; ++i) more["u"].insert(i);
  EXPECT_EQ(error(add(producer, more)), wire(ErrorCode::kInvalidRequest));
  EXPECT_EQ(error(end(producer, true)), 0);
  EXPECT_LT(writer.records.back().value->size(), 1'048'588U - 1'000);
}

TEST_F(Shard, AnOverloadOfTransactionalIdsSparesExistingOnesAndEndsWithTheirExpiry) {
  constexpr int kCapacity = 5;
  config.ids_max = kCapacity;
  for (const int factor : {2, 10, 1}) {
    const auto id = [&](int i) { return std::to_string(100 * factor + i); };
    for (int i = 0; i < factor * kCapacity; ++i)
      EXPECT_EQ(error(init(id(i))), i < kCapacity ? 0 : wire(kafka::ErrorCode::kCoordinatorNotAvailable));
    const Producer producer = started(init(id(0)));
    EXPECT_EQ(error(add(producer, {{"t", {0}}}, id(0))), 0);
    EXPECT_EQ(error(end(producer, true, kEndV2, id(0))), 0);
    write_markers();
    EXPECT_EQ(status(id(0)), "CompleteCommit");
    advance(config.transactional_id_expiration_ms() + 2 * config.transaction_remove_expired_interval_ms());
  }
}

}  // namespace
}  // namespace penstock::coordinator::shard_test
