// Epochs and producer ids: who goes on, who is shut out, and what a repeated request gets.
#include "broker/coordinator/transaction/transaction_records.h"
#include "tests/unit/broker/coordinator/transaction/shard_fixture.h"

namespace penstock::coordinator::producer_test {
namespace {

using kafka::ErrorCode;
using kafka::ProducerEpoch;

class Producers : public ShardFixture {
 public:
  // A client with the last epoch that it may have.
  Producer exhausted() {
    Producer producer = started(init());
    Transaction old = *shard->transaction(kId);
    old.epoch = ProducerEpoch(32'765);
    writer.records.push_back(*transaction_record(kId, old, 2));
    reload();
    producer = started(init());
    EXPECT_EQ(producer.epoch, kLastClientEpoch);
    return producer;
  }
};

TEST_F(Producers, EachStartShutsTheLastOneOut) {
  const Producer first = started(init());
  const Producer second = started(init());
  EXPECT_EQ(second, (Producer{first.id, ProducerEpoch(1)}));
  EXPECT_EQ(error(add(first)), wire(ErrorCode::kProducerFenced));
  EXPECT_EQ(error(init(kId, first)), wire(ErrorCode::kProducerFenced));
  EXPECT_EQ(error(add(second)), 0);
}

TEST_F(Producers, AClientThatSaysWhoItWasMayAskAgain) {
  const Producer first = started(init());
  const Producer second = started(init(kId, first));
  EXPECT_EQ(second, (Producer{first.id, ProducerEpoch(1)}));
  EXPECT_EQ(started(init(kId, first)), second);
  const Producer successor = started(init());
  EXPECT_EQ(successor.epoch, ProducerEpoch(2));
  EXPECT_EQ(error(init(kId, second)), wire(ErrorCode::kProducerFenced));
  EXPECT_EQ(error(init(kId, {first.id + 1, first.epoch})), wire(ErrorCode::kProducerFenced));
}

TEST_F(Producers, ASuccessorEndsTheOpenTransactionAndWaitsForThat) {
  const Producer first = started(init());
  add(first);
  const RequestId second = init();
  EXPECT_FALSE(is_answered(second));
  ASSERT_EQ(markers.sent.size(), 1U);
  EXPECT_FALSE(markers.sent[0].is_commit);
  EXPECT_EQ(markers.sent[0].producer_epoch, first.epoch + 1);
  write_markers();
  EXPECT_EQ(started(second), (Producer{first.id, first.epoch + 2}));
  EXPECT_EQ(error(end(first, true)), wire(ErrorCode::kProducerFenced));
}

TEST_F(Producers, AZombieCannotAbortTheTransactionOfItsSuccessor) {
  const Producer first = started(init());
  const Producer second = started(init());
  add(second);
  EXPECT_EQ(error(init(kId, first)), wire(ErrorCode::kProducerFenced));
  EXPECT_EQ(status(), "Ongoing");
  EXPECT_EQ(ended(end(second, true)).epoch, second.epoch + 1);
}

TEST_F(Producers, EachEndGivesANewEpoch) {
  Producer producer = started(init());
  for (int i = 1; i <= 3; ++i) {
    add(producer);
    const Producer next = ended(end(producer, i != 2));
    EXPECT_EQ(next, (Producer{producer.id, ProducerEpoch(static_cast<std::int16_t>(i))}));
    EXPECT_EQ(markers.sent.at(0).producer_epoch, next.epoch);
    EXPECT_EQ(markers.sent.at(0).transaction_version, 2);
    EXPECT_EQ(error(end(producer, i != 2)), wire(ErrorCode::kConcurrentTransactions));
    write_markers();
    EXPECT_EQ(ended(end(producer, i != 2)), next);  // A retry.
    EXPECT_EQ(error(end(producer, i == 2)),
              wire(i == 2 ? ErrorCode::kProducerFenced : ErrorCode::kInvalidTxnState));
    producer = next;
  }
}

TEST_F(Producers, ALateEndIsNotTakenForOneOfTheNextTransaction) {
  const Producer first = started(init());
  add(first);
  const Producer second = ended(end(first, true));
  write_markers();
  add(second);
  EXPECT_EQ(error(end(first, true)), wire(ErrorCode::kProducerFenced));
  EXPECT_EQ(error(end(first, false)), wire(ErrorCode::kProducerFenced));
  EXPECT_EQ(status(), "Ongoing");
}

TEST_F(Producers, Version1KeepsItsEpoch) {
  const Producer producer = started(init());
  add(producer);
  const auto& response = get<EndTransaction>(end(producer, true, kEndV1));
  EXPECT_EQ(response.error_code, 0);
  EXPECT_EQ(response.producer_id, -1);
  EXPECT_EQ(response.producer_epoch, -1);
  EXPECT_EQ(markers.sent.at(0).producer_epoch, producer.epoch);
  EXPECT_EQ(markers.sent.at(0).transaction_version, 0);
  write_markers();
  EXPECT_EQ(error(end(producer, true, kEndV1)), 0);
  EXPECT_EQ(error(add(producer)), 0);
}

TEST_F(Producers, WhatWasNotBegunIsAbortedWithoutMarkers) {
  const Producer producer = started(init());
  const Producer next = ended(end(producer, false));
  EXPECT_EQ(next.epoch, producer.epoch + 1);
  EXPECT_EQ(status(), "CompleteAbort");
  EXPECT_TRUE(markers.sent.empty());
  EXPECT_EQ(ended(end(producer, false)), next);
  EXPECT_EQ(error(add(next)), 0);
}

TEST_F(Producers, AnExhaustedEpochGivesANewProducerId) {
  const Producer last = exhausted();
  add(last);
  const Producer next = ended(end(last, true));
  EXPECT_EQ(next, (Producer{kafka::ProducerId(last_producer_id), ProducerEpoch(0)}));
  EXPECT_EQ(markers.sent.at(0).producer_id, last.id);
  EXPECT_EQ(markers.sent.at(0).producer_epoch, ProducerEpoch(32'767));
  reload();  // The new id is in the log before it is used.
  write_markers();
  EXPECT_EQ(ended(end(last, true)), next);
  EXPECT_EQ(error(add(next)), 0);
  EXPECT_EQ(error(end(last, true)), wire(ErrorCode::kInvalidProducerIdMapping));
}

TEST_F(Producers, AStartWithAnExhaustedEpochGivesANewProducerId) {
  const Producer last = exhausted();
  const Producer next = started(init(kId, last));
  EXPECT_EQ(next, (Producer{kafka::ProducerId(last_producer_id), ProducerEpoch(0)}));
  EXPECT_EQ(started(init(kId, last)), next);
  EXPECT_EQ(started(init()).epoch, ProducerEpoch(1));
  EXPECT_EQ(error(init(kId, last)), wire(ErrorCode::kProducerFenced));
}

TEST_F(Producers, NoClientGetsTheEpochThatFences) {
  const Producer last = exhausted();
  add(last);
  advance(60'000);
  write_markers();
  EXPECT_EQ(shard->transaction(kId)->epoch, ProducerEpoch(32'767));
  const Producer next = ended(end(last, false));
  EXPECT_EQ(next, (Producer{kafka::ProducerId(last_producer_id), ProducerEpoch(0)}));
  EXPECT_EQ(ended(end(last, false)), next);
  EXPECT_EQ(error(add(next)), 0);
}

TEST_F(Producers, AnEndWithoutAFreshIdIsToBeTriedAgain) {
  const Producer last = exhausted();
  add(last);
  kafka::EndTxnRequest request;
  request.transactional_id = kId;
  request.producer_id = last.id.value();
  request.producer_epoch = last.epoch.value();
  EXPECT_EQ(error(ask(EndTransaction{request, kafka::kNoProducerId}, kEndV2)),
            wire(ErrorCode::kCoordinatorNotAvailable));
  EXPECT_EQ(status(), "Ongoing");
}

}  // namespace
}  // namespace penstock::coordinator::producer_test
