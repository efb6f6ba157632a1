// What is loaded from the log is what was live: its bytes, and random histories by seed.
#include "base/random.h"
#include "broker/coordinator/transaction/transaction_records.h"
#include "kafka/messages/transaction_log_value.h"
#include "tests/unit/broker/coordinator/transaction/shard_fixture.h"

namespace penstock::coordinator::replay_test {
namespace {

using Records = ShardFixture;

kafka::TransactionLogValue value_of(const CoordinatorRecord& record) {
  return **decode_value<kafka::TransactionLogValue>(base::ByteSpan(*record.value));
}

TEST_F(Records, AreThoseOfKafka) {
  const Producer producer = started(init());
  const CoordinatorRecord& first = writer.records.at(0);
  base::ByteWriter key;
  key.write_int16(0);
  key.write_int16(8);
  key.write_text(kId);
  EXPECT_EQ(first.key, key.take());
  EXPECT_EQ((base::Bytes{first.value->begin(), first.value->begin() + 2}), (base::Bytes{0, 1}));
  EXPECT_EQ(value_of(first).transaction_partitions, std::nullopt);
  EXPECT_EQ(value_of(first).previous_producer_id, producer.id.value());
  EXPECT_EQ(value_of(first).transaction_start_timestamp_ms, -1);
  add(producer, {{"t", {0, 1}}}, kId, {}, 2);
  const auto ongoing = value_of(writer.records.at(1));
  EXPECT_EQ(ongoing.transaction_status, 1);
  EXPECT_EQ(ongoing.client_transaction_version, 2);
  EXPECT_EQ(ongoing.transaction_partitions->at(0).partition_ids, (std::vector<std::int32_t>{0, 1}));
  cluster_version = 0;
  end(producer, true);
  EXPECT_EQ((*writer.records.at(2).value)[1], 0);
  EXPECT_EQ(value_of(writer.records.at(2)).previous_producer_id, -1);
}

TEST_F(Records, MalformedOnesAreErrors) {
  add(started(init()));
  const CoordinatorRecord& record = writer.records.back();
  const auto replay = [&](base::ByteSpan key, base::ByteSpan value) {
    return shard->replay(kafka::Offset(9), kafka::kNoProducerId, key, value, 0).has_value();
  };
  EXPECT_TRUE(replay(record.key, *record.value));
  for (std::size_t length = 0; length < record.key.size(); ++length)
    EXPECT_FALSE(replay(base::ByteSpan(record.key).first(length), *record.value));
  for (std::size_t length = 0; length < record.value->size(); ++length)
    EXPECT_FALSE(replay(record.key, base::ByteSpan(*record.value).first(length)));
  base::Bytes odd = *record.value;
  odd[2 + 8 + 2 + 4] = 6;  // The status, behind version, producer id, epoch and time-out.
  EXPECT_FALSE(replay(record.key, odd));
  EXPECT_EQ(shard->foreign_record_count(), 0U);
  base::Bytes key = record.key;
  key[1] = 1;
  EXPECT_TRUE(replay(key, *record.value));
  EXPECT_EQ(shard->foreign_record_count(), 1U);
}

// Clients that do anything at any time, of both versions; markers and commits are early or late.
class RandomHistory : public ShardFixture, public ::testing::WithParamInterface<int> {
 public:
  struct Client {
    std::string id;
    std::int16_t version;
    Producer producer;
    std::optional<RequestId> pending;
  };

  void hear(Client& client) {
    if (!client.pending || !is_answered(*client.pending)) return;
    const auto& response = answers.at(*client.pending);
    client.pending.reset();
    if (const auto* init = std::get_if<InitProducer::Response>(&response); init && init->error_code == 0)
      client.producer = {kafka::ProducerId(init->producer_id), kafka::ProducerEpoch(init->producer_epoch)};
    if (const auto* end = std::get_if<EndTransaction::Response>(&response); end && end->producer_id >= 0)
      client.producer = {kafka::ProducerId(end->producer_id), kafka::ProducerEpoch(end->producer_epoch)};
  }
  void step(base::Random& random) {
    Client& client = clients[random.below(clients.size())];
    hear(client);
    switch (random.below(12)) {
      case 0:
        client.pending = init(client.id, random.below(2) == 0 ? Producer{} : client.producer, 2'000);
        break;
      case 1:
      case 2:
      case 3:
      case 4:
        client.pending =
            add(client.producer, {{"t", {static_cast<std::int32_t>(random.below(5))}}}, client.id,
                base::milliseconds(random.below(2) * 100), client.version == kEndV2 ? 2 : 0);
        break;
      case 5:
      case 6:
        client.pending = end(client.producer, random.below(3) != 0, client.version, client.id);
        break;
      case 7:
      case 8:
        write_some(random);
        break;
      case 9:
        advance(static_cast<std::int64_t>(random.below(1'500)));
        break;
      case 10:
        writer.failure = random.below(4) == 0 ? std::optional(base::Errc::kUnavailable) : std::nullopt;
        break;
      default:
        commit_all();
    }
  }
  void write_some(base::Random& random) {
    for (const MarkerOrder& order : std::exchange(markers.sent, {}))
      if (random.below(4) == 0 || error(ask(done(order))) != 0) markers.sent.push_back(order);
  }
  // But for what the log does not have.
  std::map<std::string, Transaction> state() const {
    std::map<std::string, Transaction> all;
    for (const Client& client : clients) {
      const Transaction* transaction = shard->transaction(client.id);
      if (transaction == nullptr) continue;
      all[client.id] = *transaction;
      all[client.id].last_epoch = kafka::kNoProducerEpoch;
    }
    return all;
  }

  std::vector<Client> clients;
};

TEST_P(RandomHistory, IsTheSameAfterLoading) {
  base::SeededRandom random(static_cast<std::uint64_t>(GetParam()));
  commits_at_once = random.below(2) == 0;
  for (int i = 0; i < 4; ++i)
    clients.push_back({"id-" + std::to_string(i / 2), i % 2 == 0 ? kEndV1 : kEndV2, {}, {}});
  for (int round = 0; round < 5; ++round) {
    for (int i = 0; i < 100; ++i) step(random);
    const auto live = state();
    reload();
    EXPECT_EQ(state(), live);
    for (Client& client : clients) client.pending.reset();
  }
  // Nothing is left open, and everybody can begin anew.
  writer.failure.reset();
  commits_at_once = true;
  commit_all();
  advance(3'000);
  write_markers();
  for (const auto& [id, transaction] : state()) EXPECT_TRUE(transaction.is_idle()) << id;
  const Producer fresh = started(init("id-0"));
  EXPECT_EQ(error(add(fresh, {{"t", {0}}}, "id-0")), 0);
  EXPECT_EQ(error(end(fresh, true, kEndV2, "id-0")), 0);
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomHistory, ::testing::Range(0, 100));

}  // namespace
}  // namespace penstock::coordinator::replay_test
