#include "tests/sim/applications.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include <fmt/format.h>

#include "kafka/record_batch_builder.h"
#include "tests/sim/log_contents.h"
#include "tests/sim/random_writes.h"
#include "tests/sim/transaction_client.h"

namespace penstock::sim {

namespace {

constexpr base::Duration kApplicationPauseMax = base::milliseconds(600);
constexpr std::int64_t kFastClockMs = 1'800'000;
constexpr std::uint64_t kTableKeys = 20;

aio::Task<> find_topic(Client& client, std::string topic) {
  while (client.topic() != topic) {
    co_await client.refresh(topic);
    co_await client.pause(base::milliseconds(100));
  }
}

aio::Task<> begin_unless_ready(Client& client, TransactionClient& producer) {
  while (!producer.may_go_on() && !co_await producer.begin()) co_await client.pause(base::seconds(1));
}

// Writes the offsets from `from` up to `to` as values, and commits `to` as the position.
aio::Task<bool> process_offsets(TransactionClient& producer, ConsumedPartition input, std::int64_t from,
                                std::int64_t to) {
  std::vector<TransactionClient::Value> values(static_cast<std::size_t>(to - from));
  std::iota(values.begin(), values.end(), from);
  const bool is_written = co_await producer.announce({0}) && co_await producer.write(0, std::move(values)) &&
                          co_await producer.commit_position(std::move(input), to);
  co_return co_await producer.end(is_written) && is_written;
}

}  // namespace

Client& Applications::add_client() {
  clients_.push_back(std::make_unique<Client>(
      network_, fmt::format("application-{}-{}", first_broker_, clients_.size()), 3, first_broker_));
  clients_.back()->abort_failed_connections();
  return *clients_.back();
}

void Applications::start() {
  const auto launch = [this](auto run) {
    ++producers_;
    Client& client = add_client();
    client.reactor().post([&client, run] { aio::start_detached(run(client)); });
  };
  launch([this](Client& client) { return run_bank(client); });
  launch([this](Client& client) { return run_table(client); });
  launch([this](Client& client) { return run_connector(client); });
  for (const ApplicationJob& job : kApplicationJobs)
    launch([this, job](Client& client) { return run_feed(client, job.input); });
  start_jobs();
}

void Applications::start_only_jobs() {
  stop();
  start_jobs();
}

void Applications::start_jobs() {
  for (const ApplicationJob& job : kApplicationJobs) {
    ++jobs_;
    Client& client = add_client();
    client.reactor().post([this, &client, job] { aio::start_detached(run_job(client, job)); });
  }
}

aio::Task<> Applications::produce_number(Client& client, std::string topic, std::int64_t key,
                                         std::int64_t value) {
  std::array<std::uint8_t, kValueBytes> key_bytes{};
  std::array<std::uint8_t, kValueBytes> value_bytes{};
  base::store_be(key_bytes.data(), key);
  base::store_be(value_bytes.data(), value);
  kafka::RecordBatchBuilder builder({});
  builder.append(client.reactor().wall_ms(), base::ByteSpan(key_bytes), base::ByteSpan(value_bytes));
  const base::Bytes batch = builder.build().value();
  while (true) {
    co_await client.refresh(topic);
    if (co_await produce_batch(client, topic, batch)) co_return;
    co_await client.pause(kApplicationPauseMax);
  }
}

aio::Task<> Applications::run_bank(Client& client) {
  TransactionClient producer(client, {.transactional_id = "bank",
                                      .topic = "transfers",
                                      .is_old = inputs_.uses_old_transactions,
                                      .timeout_ms = 60'000});
  co_await find_topic(client, "transfers");
  while (!is_stopping_) {
    co_await begin_unless_ready(client, producer);
    const std::int64_t transfer = inputs_.transfers++;
    bool is_written = co_await producer.announce({0, 1});
    for (const int partition : {0, 1}) {
      const bool is_ahead = inputs_.has_fast_clock && partition == 0 && transfer % 7 == 1;
      producer.set_clock_ahead_ms(is_ahead ? kFastClockMs : 0);
      is_written = is_written && co_await producer.write(partition, {transfer});
      co_await client.pause(kApplicationPauseMax / 2);
    }
    std::ignore = co_await producer.end(is_written && client.random().below(5) > 0);
  }
  // A new epoch is granted only after the markers of the last transaction have been written.
  while (!co_await producer.begin()) co_await client.pause(base::seconds(1));
  --producers_;
}

aio::Task<> Applications::run_feed(Client& client, std::string topic) {
  while (!is_stopping_) {
    co_await produce_number(client, topic, 0, 0);
    co_await client.pause(kApplicationPauseMax);
  }
  --producers_;
}

aio::Task<> Applications::run_table(Client& client) {
  while (!is_stopping_) {
    const auto key = static_cast<std::int64_t>(client.random().below(kTableKeys));
    inputs_.updates.push_back({client.reactor().wall_ms(), key});
    co_await produce_number(client, "profiles", key, std::ssize(inputs_.updates) - 1);
    co_await client.pause(kApplicationPauseMax);
  }
  --producers_;
}

aio::Task<> Applications::run_connector(Client& client) {
  while (!is_stopping_) {
    co_await produce_number(client, "rows", 0, inputs_.rows++);
    co_await produce_number(client, "connect-offsets", 0, inputs_.rows);
    // A burst lets a row and its position arrive while a backup reads the ends of the topics.
    if (client.random().below(4) == 0) co_await client.pause(kApplicationPauseMax);
  }
  --producers_;
}

aio::Task<> Applications::run_job(Client& client, ApplicationJob job) {
  TransactionClient producer(client, {.transactional_id = job.group,
                                      .topic = job.output,
                                      .is_old = inputs_.uses_old_transactions,
                                      .timeout_ms = 60'000});
  while (true) {
    co_await begin_unless_ready(client, producer);
    const bool is_input_complete = is_stopping_ && producers_ == 0;
    if (!is_input_complete) co_await client.pause(2 * kApplicationPauseMax);
    const auto log = co_await read_log_offsets(client, job.input, 0);
    const ConsumedPartition input{job.group, job.input, client.topic_id(), 0};
    const auto position = log ? co_await producer.position(input) : std::nullopt;
    if (!position) {
      co_await client.pause(kApplicationPauseMax);
      continue;
    }
    // This is what auto.offset.reset=earliest does.
    const std::int64_t from = *position < log->start || *position > log->end ? log->start : *position;
    if (from == log->end && is_input_complete) break;
    // The job stays behind its input, as one with a backlog does.
    const std::int64_t to = is_input_complete ? log->end : std::min(log->end, from + 2);
    co_await find_topic(client, job.output);
    if (to > from && co_await process_offsets(producer, input, from, to) && job.purges_input &&
        inputs_.allows_purges && client.random().below(4) == 0)
      co_await delete_records_below(client, job.input, to);
  }
  while (!co_await producer.begin()) co_await client.pause(base::seconds(1));
  --jobs_;
}

}  // namespace penstock::sim
