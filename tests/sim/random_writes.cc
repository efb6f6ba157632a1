#include "tests/sim/random_writes.h"

#include <tuple>
#include <utility>

#include "kafka/messages/delete_records_request.h"
#include "kafka/messages/delete_records_response.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/produce_response.h"
#include "kafka/record_batch_builder.h"
#include "tests/sim/transaction_client.h"

namespace penstock::sim {

aio::Task<bool> produce_once(Client& client, std::string topic, std::size_t value_bytes) {
  co_await client.refresh(topic);
  base::Random& random = client.random();
  kafka::RecordBatchBuilder builder({});
  for (std::uint64_t left = 1 + random.below(6); left > 0; --left) {
    // Most keys are unique, so that compaction leaves some batches unchanged.
    const std::string key = std::to_string(random.below(5) == 0 ? random.below(2) : random.next());
    std::string value = std::to_string(random.next());
    value.resize(value.size() + value_bytes, '.');
    builder.append(client.reactor().wall_ms() - static_cast<std::int64_t>(random.below(500)),
                   base::as_bytes(key),
                   random.below(5) == 0 ? std::nullopt : std::optional(base::as_bytes(value)));
  }
  co_return co_await produce_batch(client, std::move(topic), builder.build().value());
}

aio::Task<bool> produce_batch(Client& client, std::string topic, base::Bytes batch) {
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 1000;
  auto& data = request.topic_data.emplace_back();
  data.name = topic;
  data.topic_id = client.topic_id();
  data.partition_data.push_back({.index = 0, .records = kafka::RecordsRef::shared(std::move(batch))});
  if (client.leader_of(0) <= 0 || client.topic() != topic) co_return false;
  const auto response = co_await client.call(client.leader_of(0), std::move(request));
  co_return response && response->responses.at(0).partition_responses.at(0).error_code == 0;
}

aio::Task<> produce_batches(Client& client, std::string topic, int batches, std::size_t value_bytes) {
  while (batches > 0) {
    batches -= co_await produce_once(client, topic, value_bytes) ? 1 : 0;
    co_await client.pause(base::milliseconds(200));
  }
}

aio::Task<> transact(Client& client, std::string id) {
  TransactionClient producer(client,
                             {.transactional_id = std::move(id), .topic = "ledger", .timeout_ms = 900'000});
  while (client.topic() != "ledger") co_await client.refresh("ledger");
  while (!co_await producer.begin()) co_await client.pause(base::seconds(1));
  for (int left = 3; left > 0; --left) {
    for (const int partition : {0, 1}) {
      const auto value = static_cast<std::int64_t>(client.random().below(1'000'000));
      if (!co_await producer.write(partition, {value, value + 1})) co_return;
    }
    if (left == 1 && client.random().below(2) == 0) co_return;
    if (!co_await producer.end(client.random().below(3) > 0) || !producer.may_go_on()) co_return;
  }
}

aio::Task<> delete_records_below(Client& client, std::string topic, std::int64_t offset) {
  co_await client.refresh(topic);
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = 1000;
  request.topics.emplace_back().name = topic;
  request.topics.front().partitions.push_back({.partition_index = 0, .offset = offset});
  if (client.leader_of(0) > 0) std::ignore = co_await client.call(client.leader_of(0), request);
}

}  // namespace penstock::sim
