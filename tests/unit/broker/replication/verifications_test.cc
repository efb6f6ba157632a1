#include "broker/replication/verifications.h"

#include <algorithm>
#include <deque>

#include <gtest/gtest.h>

#include "base/aio/sleep.h"
#include "broker/replication/partition_set.h"
#include "broker/replication/transaction_verifier.h"
#include "fixture.h"

namespace penstock::replication::verifications_test {
namespace {

using base::milliseconds;
using kafka::ErrorCode;
using kafka::Offset;
using namespace testing;

struct Coordinator final : TransactionVerifier {
  aio::Task<std::vector<ErrorCode>> verify(aio::Reactor& here, Verification what) override {
    asked.push_back(what);
    ErrorCode answer = ErrorCode::kNone;
    if (!answers.empty()) {
      answer = answers.front();
      answers.pop_front();
    }
    std::ignore = co_await aio::sleep_for(here, takes);
    if (meanwhile && meanwhile_count-- > 0) co_await meanwhile();
    co_return std::vector<ErrorCode>(what.partitions.size(), answer);
  }

  std::deque<ErrorCode> answers;  // Then yes.
  base::Duration takes = milliseconds(5);
  std::function<aio::Task<>()> meanwhile;
  int meanwhile_count = 1;
  std::vector<Verification> asked;
};

class VerificationsTest : public ::testing::Test {
 protected:
  VerificationsTest() {
    terms_.verifier = &coordinator_;
    set_.set_verification_terms(&terms_);
    for (const std::int32_t i : {0, 1}) {
      const std::string name = "orders-" + std::to_string(i);
      auto log =
          storage::Log::open({.disk = &disk_, .directory = kDataDirectory + "/" + name, .is_clean = true});
      EXPECT_TRUE(log) << log.error().what();
      auto partition =
          std::make_unique<Partition>(key_of(i), name, kSelf, std::move(*log), PartitionConfig{});
      partition->set_peers(peers_of({1}), reactor_.now());
      partition->become_leader(replica_of({1}, {1}, 0, i), reactor_.now());
      set_.add(std::move(partition));
    }
  }
  ~VerificationsTest() override {
    Running<bool> stopping(reactor_, finish(set_.stop()));
    scheduler_.run_for(base::seconds(1));
    EXPECT_TRUE(stopping.is_done());
  }

  struct Sent {
    std::deque<base::Bytes> batches;
    std::unique_ptr<Running<std::vector<AppendOutcome>>> running;
    const AppendOutcome& outcome(std::size_t i = 0) { return running->value()[i]; }
  };
  struct Request {
    std::int64_t producer = 7;
    std::int32_t sequence = 0;
    std::int16_t epoch = 0;
    std::int16_t version = 11;
    std::vector<std::int32_t> partitions = {0};
  };
  Sent& send(const Request& request) {
    Sent& sent = sent_.emplace_back();
    ProduceBatch batch;
    batch.acks = -1;
    batch.produce_version = request.version;
    batch.timeout = base::seconds(1);
    batch.transaction = std::make_shared<const ProducingTransaction>(
        ProducingTransaction{.transactional_id = "writer-" + std::to_string(request.producer),
                             .producer_id = kafka::ProducerId(request.producer),
                             .producer_epoch = kafka::ProducerEpoch(request.epoch)});
    for (const std::int32_t partition : request.partitions) {
      base::Bytes& bytes = sent.batches.emplace_back(
          transactional_batch(1, request.producer, request.sequence, request.epoch));
      batch.items.push_back({.key = key_of(partition), .records = bytes});
    }
    sent.running =
        std::make_unique<Running<std::vector<AppendOutcome>>>(reactor_, set_.produce(std::move(batch)));
    return sent;
  }
  AppendOutcome produce(const Request& request) {
    Sent& sent = send(request);
    scheduler_.run_for(base::seconds(1));
    EXPECT_TRUE(sent.running->is_done());
    return sent.outcome();
  }
  std::vector<ErrorCode> end(std::int64_t producer, std::int16_t epoch = 0, std::int16_t version = 1,
                             std::int32_t coordinator_epoch = 0) {
    Running<std::vector<ErrorCode>> marking(
        reactor_, set_.write_markers(markers(producer, epoch, version, coordinator_epoch), base::seconds(1)));
    scheduler_.run_for(base::seconds(2));
    EXPECT_TRUE(marking.is_done());
    return marking.value();
  }
  static std::vector<TransactionMarker> markers(std::int64_t producer, std::int16_t epoch,
                                                std::int16_t version, std::int32_t coordinator_epoch = 0) {
    return {{.key = key_of(0),
             .producer_id = kafka::ProducerId(producer),
             .producer_epoch = kafka::ProducerEpoch(epoch),
             .coordinator_epoch = coordinator_epoch,
             .is_commit = true,
             .transaction_version = version}};
  }
  Partition& partition(std::int32_t i = 0) { return *set_.find(key_of(i)); }

  penstock::testing::SimDisk disk_;
  aio::SimScheduler scheduler_{5};
  aio::SimReactor reactor_{scheduler_};
  Coordinator coordinator_;
  VerificationTerms terms_;
  std::deque<Sent> sent_;
  PartitionSet set_{reactor_};
};

TEST_F(VerificationsTest, TheCoordinatorIsAskedOnceForEachTransactionAndPartition) {
  EXPECT_EQ(produce({.partitions = {0, 1}}).base_offset, Offset(0));
  ASSERT_EQ(coordinator_.asked.size(), 1U);
  EXPECT_EQ(coordinator_.asked[0].transactional_id, "writer-7");
  EXPECT_EQ(coordinator_.asked[0].partitions.size(), 2U);
  EXPECT_EQ(coordinator_.asked[0].partitions[1].to_string(), "orders-1");
  EXPECT_FALSE(coordinator_.asked[0].is_adding);
  EXPECT_EQ(produce({.sequence = 1, .partitions = {1, 0}}).base_offset, Offset(1));
  EXPECT_EQ(coordinator_.asked.size(), 1U) << "it is open in both";
  EXPECT_EQ(end(7), std::vector{ErrorCode::kNone});
  EXPECT_EQ(produce({.sequence = 2, .partitions = {0, 1}}).base_offset, Offset(3));
  ASSERT_EQ(coordinator_.asked.size(), 2U);
  EXPECT_EQ(coordinator_.asked[1].partitions.size(), 1U) << "it is still open in the other";
}

TEST_F(VerificationsTest, WithoutACoordinatorNoTransactionBegins) {
  terms_.verifier = nullptr;
  EXPECT_EQ(produce({}).error, ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(partition().log_end_offset(), Offset(0));
}

TEST_F(VerificationsTest, WhatComesBehindHasItsTurnAfterAndOthersGoOn) {
  Sent& first = send({});
  Sent& second = send({.sequence = 1});
  Sent& third = send({.sequence = 2});
  scheduler_.run_for(milliseconds(1));
  base::Bytes plain = batch_of(1);
  ProduceBatch batch{.items = {{.key = key_of(0), .records = plain}}, .timeout = base::seconds(1)};
  Running<std::vector<AppendOutcome>> other(reactor_, set_.produce(std::move(batch)));
  scheduler_.run_for(milliseconds(1));
  ASSERT_TRUE(other.is_done());
  EXPECT_EQ(other.value()[0].base_offset, Offset(0));
  scheduler_.run_for(milliseconds(10));
  EXPECT_EQ(first.outcome().base_offset, Offset(1));
  EXPECT_EQ(second.outcome().base_offset, Offset(2));
  EXPECT_EQ(third.outcome().base_offset, Offset(3));
  EXPECT_EQ(coordinator_.asked.size(), 1U);
}

TEST_F(VerificationsTest, AMarkerThatComesMeanwhileMakesTheAnswerWorthless) {
  // The producer's batch was on its way for long: its transaction has timed out and is being ended.
  coordinator_.meanwhile = [this]() -> aio::Task<> {
    std::ignore = co_await set_.write_markers(markers(7, 0, 1), base::seconds(1));
  };
  coordinator_.answers = {ErrorCode::kNone, ErrorCode::kInvalidTxnState};
  EXPECT_EQ(produce({}).error, ErrorCode::kInvalidTxnState);
  EXPECT_EQ(coordinator_.asked.size(), 2U);
  EXPECT_EQ(partition().log_end_offset(), Offset(1)) << "the marker alone";
  EXPECT_FALSE(partition().log().oldest_transaction());
}

TEST_F(VerificationsTest, NorIsItBelievedWhenMarkersComeAgainAndAgain) {
  coordinator_.meanwhile_count = 100;
  coordinator_.meanwhile = [this]() -> aio::Task<> {
    std::ignore = co_await set_.write_markers(markers(7, 0, 1), base::seconds(1));
  };
  EXPECT_EQ(produce({}).error, ErrorCode::kInvalidTxnState);
  EXPECT_EQ(coordinator_.asked.size(), 4U);
}

TEST_F(VerificationsTest, TheNextTransactionBeginsOnceTheOneBeforeHasEnded) {
  EXPECT_TRUE(produce({.version = 12}).is_ok());
  EXPECT_TRUE(coordinator_.asked[0].is_adding);
  // Its end is answered before the markers are written, and the next batch comes at once.
  coordinator_.answers = {ErrorCode::kConcurrentTransactions, ErrorCode::kConcurrentTransactions};
  coordinator_.meanwhile = [this]() -> aio::Task<> {
    std::ignore = co_await set_.write_markers(markers(7, 1, 2), base::seconds(1));
  };
  EXPECT_EQ(produce({.epoch = 1, .version = 12}).base_offset, Offset(2));
  EXPECT_EQ(coordinator_.asked.size(), 4U);
}

TEST_F(VerificationsTest, ProducersHearOfItWhenThatTakesLong) {
  coordinator_.answers = std::deque<ErrorCode>(1000, ErrorCode::kConcurrentTransactions);
  Sent& sent = send({.version = 12});
  scheduler_.run_for(milliseconds(99));
  EXPECT_FALSE(sent.running->is_done());
  scheduler_.run_for(milliseconds(40));
  ASSERT_TRUE(sent.running->is_done());
  EXPECT_EQ(sent.outcome().error, ErrorCode::kConcurrentTransactions);
  EXPECT_LT(coordinator_.asked.size(), 12U);
}

TEST_F(VerificationsTest, ErrorsAreWhatProducersOfTheirVersionUnderstand) {
  struct Case {
    ErrorCode answer;
    std::int16_t version;
    ErrorCode heard;
  };
  const std::vector<Case> cases = {
      {ErrorCode::kTransactionAbortable, 10, ErrorCode::kInvalidTxnState},
      {ErrorCode::kTransactionAbortable, 11, ErrorCode::kTransactionAbortable},
      {ErrorCode::kProducerFenced, 11, ErrorCode::kInvalidProducerEpoch},
      {ErrorCode::kNotCoordinator, 12, ErrorCode::kNotEnoughReplicas},
      {ErrorCode::kCoordinatorLoadInProgress, 9, ErrorCode::kNotEnoughReplicas},
      {ErrorCode::kCoordinatorNotAvailable, 11, ErrorCode::kNotEnoughReplicas},
      {ErrorCode::kNetworkException, 11, ErrorCode::kNotEnoughReplicas},
      {ErrorCode::kConcurrentTransactions, 11, ErrorCode::kNotEnoughReplicas},
      {ErrorCode::kInvalidProducerIdMapping, 12, ErrorCode::kInvalidProducerIdMapping},
  };
  for (const Case& of : cases) {
    coordinator_.answers = {of.answer};
    EXPECT_EQ(produce({.version = of.version}).error, of.heard)
        << kafka::error_name(of.answer) << " v" << of.version;
  }
  EXPECT_EQ(partition().log_end_offset(), Offset(0));
}

TEST_F(VerificationsTest, WhoAddsItsPartitionsItselfIsBelievedWhenVerificationIsOff) {
  terms_.is_required = false;
  EXPECT_TRUE(produce({}).is_ok());
  EXPECT_TRUE(coordinator_.asked.empty());
  EXPECT_TRUE(produce({.producer = 8, .version = 12}).is_ok());
  EXPECT_EQ(coordinator_.asked.size(), 1U) << "version 2 adds them by asking";
}

TEST_F(VerificationsTest, MarkersEndTransactionsAndAreRefusedWhenTheyAreOld) {
  EXPECT_TRUE(produce({.epoch = 3}).is_ok());
  EXPECT_EQ(end(7, 2), std::vector{ErrorCode::kInvalidProducerEpoch});
  EXPECT_EQ(partition().readable_end(Isolation::kReadCommitted), Offset(0));
  EXPECT_EQ(end(7, 3, 1, 5), std::vector{ErrorCode::kNone});
  EXPECT_EQ(partition().readable_end(Isolation::kReadCommitted), Offset(2));
  EXPECT_EQ(end(7, 3, 1, 4), std::vector{ErrorCode::kTransactionCoordinatorFenced});
  EXPECT_EQ(end(7, 3, 1, 5), std::vector{ErrorCode::kNone}) << "sent again";
  EXPECT_EQ(partition().readable_end(Isolation::kReadCommitted), partition().log_end_offset());
  partition().resign(Role::kFollower, kafka::NodeId(2), kafka::LeaderEpoch(1));
  EXPECT_EQ(end(7, 3, 1, 5), std::vector{ErrorCode::kNotLeaderOrFollower});
}

TEST_F(VerificationsTest, WhoSaysThatItIsAnotherProducerLeavesNothingBehind) {
  coordinator_.answers = {ErrorCode::kInvalidProducerIdMapping};
  EXPECT_EQ(produce({.sequence = -1, .epoch = INT16_MAX}).error, ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(produce({}).error, ErrorCode::kNone);
}

// A producer has one verification at a time, and each rejected batch needs its own.
TEST_F(VerificationsTest, AnOverloadDelaysOnlyItsOwnProducer) {
  for (const std::int64_t factor : {2, 10}) {
    std::vector<Sent*> backlog;
    for (int i = 0; i < factor; ++i) backlog.push_back(&send({.producer = factor}));
    Sent& other = send({.producer = 100 + factor});
    for (int round = 1; round <= factor; ++round) {
      coordinator_.answers = {ErrorCode::kCoordinatorLoadInProgress};
      scheduler_.run_for(round == 1 ? milliseconds(1) : coordinator_.takes);
      EXPECT_EQ(std::ranges::count_if(backlog, [](Sent* sent) { return sent->running->is_done(); }),
                round - 1);
      ASSERT_EQ(other.running->is_done(), round > 1);
    }
    EXPECT_TRUE(other.outcome().is_ok());
    EXPECT_TRUE(produce({.producer = factor}).is_ok());
    for (Sent* sent : backlog) EXPECT_EQ(sent->outcome().error, ErrorCode::kNotEnoughReplicas);
  }
}

}  // namespace
}  // namespace penstock::replication::verifications_test
