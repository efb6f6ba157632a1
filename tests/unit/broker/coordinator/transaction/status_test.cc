// What each request gets in each state, as Kafka 4.4 answers.
#include "tests/unit/broker/coordinator/transaction/shard_fixture.h"

namespace penstock::coordinator::status_test {
namespace {

using kafka::ErrorCode;

constexpr ErrorCode kOk = ErrorCode::kNone;
constexpr ErrorCode kUnknown = ErrorCode::kInvalidProducerIdMapping;
constexpr ErrorCode kState = ErrorCode::kInvalidTxnState;
constexpr ErrorCode kBusy = ErrorCode::kConcurrentTransactions;

struct Row {
  const char* status;
  ErrorCode init, add, commit, abort;
};

// One row per state; clients that keep their epoch, and those that get a new one with each end.
constexpr Row kV1[] = {
    {"none", kOk, kUnknown, kUnknown, kUnknown},
    {"Empty", kOk, kOk, kState, kState},
    {"Ongoing", kBusy, kOk, kOk, kOk},
    {"PrepareCommit", kBusy, kBusy, kBusy, kBusy},
    {"PrepareAbort", kBusy, kBusy, kBusy, kBusy},
    {"CompleteCommit", kOk, kOk, kOk, kState},
    {"CompleteAbort", kOk, kOk, kState, kOk},
};
constexpr Row kV2[] = {
    {"none", kOk, kUnknown, kUnknown, kUnknown},
    {"Empty", kOk, kOk, kState, kOk},
    {"Ongoing", kBusy, kOk, kOk, kOk},
    {"PrepareCommit", kBusy, kBusy, kBusy, kBusy},
    {"PrepareAbort", kBusy, kBusy, kBusy, kBusy},
    {"CompleteCommit", kOk, kOk, kState, kOk},
    {"CompleteAbort", kOk, kOk, kState, kOk},
};

class Status : public ShardFixture {
 public:
  // Brings a new id into the state; the producer as its client knows it.
  Producer reach(const std::string& id, const std::string& wanted, std::int16_t version) {
    if (wanted == "none") return {kafka::ProducerId(1), kafka::ProducerEpoch(0)};
    Producer producer = started(init(id));
    if (wanted != "Empty") add(producer, {{"t", {0}}}, id);
    if (wanted != "Empty" && wanted != "Ongoing") {
      const Producer after = ended(end(producer, wanted.ends_with("Commit"), version, id));
      if (version == kEndV2) producer = after;
    }
    if (wanted.starts_with("Complete")) write_markers();
    EXPECT_EQ(status(id), wanted);
    return producer;
  }
  void expect(const Row& row, std::int16_t version) {
    SCOPED_TRACE(std::string(row.status) + ", EndTxn version " + std::to_string(version));
    const auto id = [&](const char* request) {
      return std::string(request) + row.status + std::to_string(version);
    };
    reach(id("init"), row.status, version);
    const RequestId asked = init(id("init"));
    advance(2'000);  // Nobody writes the markers: it has waited in vain.
    EXPECT_EQ(error(asked), wire(row.init));
    EXPECT_EQ(error(add(reach(id("add"), row.status, version), {{"u", {1}}}, id("add"))), wire(row.add));
    EXPECT_EQ(error(end(reach(id("commit"), row.status, version), true, version, id("commit"))),
              wire(row.commit));
    EXPECT_EQ(error(end(reach(id("abort"), row.status, version), false, version, id("abort"))),
              wire(row.abort));
  }
};

TEST_F(Status, Version1) {
  for (const Row& row : kV1) expect(row, kEndV1);
}

TEST_F(Status, Version2) {
  for (const Row& row : kV2) expect(row, kEndV2);
}

TEST_F(Status, PartitionsAreVerifiedOnlyWhileTheirTransactionIsOpen) {
  const std::pair<const char*, ErrorCode> rows[] = {
      {"none", kUnknown}, {"PrepareCommit", kBusy}, {"PrepareAbort", kBusy}};
  for (const auto& [wanted, expected] : rows)
    EXPECT_EQ(error(verify(reach(wanted, wanted, kEndV2), {{"t", {0}}}, wanted)), wire(expected)) << wanted;
  for (const char* wanted : {"Empty", "CompleteCommit", "CompleteAbort"}) {
    const auto& answer = get<AddPartitions>(verify(reach(wanted, wanted, kEndV2), {{"t", {0}}}, wanted));
    EXPECT_EQ(answer.error, kOk);
    EXPECT_EQ(answer.missing, (TopicPartitions{{"t", {0}}})) << wanted;
  }
  const Producer producer = reach("open", "Ongoing", kEndV2);
  const auto& answer = get<AddPartitions>(verify(producer, {{"t", {0, 1}}, {"u", {0}}}, "open"));
  EXPECT_EQ(answer.error, kOk);
  EXPECT_EQ(answer.missing, (TopicPartitions{{"t", {1}}, {"u", {0}}}));
}

TEST_F(Status, OtherProducersAreRefused) {
  const Producer producer = reach(kId, "Ongoing", kEndV2);
  const Producer other{producer.id + 1, producer.epoch};
  const Producer newer{producer.id, producer.epoch + 1};
  for (const std::int16_t version : {kEndV1, kEndV2}) {
    EXPECT_EQ(error(end(other, true, version)), wire(kUnknown));
    EXPECT_EQ(error(end(newer, true, version)), wire(ErrorCode::kProducerFenced));
  }
  EXPECT_EQ(error(add(other)), wire(kUnknown));
  EXPECT_EQ(error(add(newer)), wire(ErrorCode::kProducerFenced));
  EXPECT_EQ(error(verify(other)), wire(kUnknown));
  EXPECT_EQ(error(verify(newer)), wire(ErrorCode::kProducerFenced));
  EXPECT_EQ(status(), "Ongoing");
}

TEST_F(Status, OddRequestsAreRefused) {
  const auto refused = [&](auto change) {
    kafka::InitProducerIdRequest request;
    request.transactional_id = kId;
    request.transaction_timeout_ms = 1'000;
    change(request);
    return error(ask(InitProducer{request, kafka::ProducerId(1)}));
  };
  EXPECT_EQ(refused([](auto& request) { request.transactional_id = ""; }), wire(ErrorCode::kInvalidRequest));
  EXPECT_EQ(refused([](auto& request) { request.producer_id = 5; }), wire(ErrorCode::kInvalidRequest));
  EXPECT_EQ(refused([](auto& request) { request.producer_epoch = 5; }), wire(ErrorCode::kInvalidRequest));
  for (const std::int32_t timeout_ms : {0, -1, 900'001})
    EXPECT_EQ(refused([&](auto& request) { request.transaction_timeout_ms = timeout_ms; }),
              wire(ErrorCode::kInvalidTransactionTimeout));
  EXPECT_EQ(refused([](auto& request) { request.enable2_pc = true; }),
            wire(ErrorCode::kTransactionalIdAuthorizationFailed));
  EXPECT_EQ(refused([](auto& request) { request.keep_prepared_txn = true; }),
            wire(ErrorCode::kUnsupportedVersion));
  EXPECT_EQ(error(add({}, {{"t", {0}}}, "")), wire(ErrorCode::kInvalidRequest));
  EXPECT_EQ(error(end({}, true, kEndV2, "")), wire(ErrorCode::kInvalidRequest));
  EXPECT_EQ(error(ask(DescribeTransaction{""})), wire(ErrorCode::kInvalidRequest));
  EXPECT_EQ(shard->entry_count(), 0U);
}

}  // namespace
}  // namespace penstock::coordinator::status_test
