#include "tests/sim/age_writer.h"

#include <utility>

#include <fmt/core.h>

#include "base/aio/gate.h"
#include "kafka/error_codes.h"
#include "kafka/messages/init_producer_id_request.h"
#include "kafka/messages/init_producer_id_response.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/produce_response.h"

namespace penstock::sim {

using kafka::ErrorCode;

namespace {
constexpr std::uint64_t kSteadyKeys = 5;
// A day has so many visits, less what the work itself takes.
constexpr int kVisitsPerDay = 12;
}  // namespace

void AgeWriter::start() {
  client_.reactor().post([this] { aio::start_detached(run(this)); });
}

aio::Task<> AgeWriter::run(AgeWriter* self) {
  Client& client = self->client_;
  co_await client.create_topic(self->options_.topic, 1, self->options_.replicas, self->options_.configs);
  while (true) {
    if (self->must_rest_) {
      self->is_resting_ = true;
    } else {
      co_await self->visit();
    }
    co_await client.pause(2 * self->plan_.day() / kVisitsPerDay);
  }
}

aio::Task<> AgeWriter::visit() {
  producer_id_ = -1;
  constexpr std::uint64_t kBatchesMax = 3;
  for (std::uint64_t left = 1 + client_.random().below(kBatchesMax); left > 0; --left)
    co_await write(some_records());
}

aio::Task<> AgeWriter::begin() {
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  request.transaction_timeout_ms = 60'000;
  const auto answer = co_await client_.call(client_.any_broker(), std::move(request));
  if (!answer || answer->error_code != 0) {
    co_await client_.pause(base::milliseconds(50));
    co_return;
  }
  producer_id_ = answer->producer_id;
  producer_epoch_ = answer->producer_epoch;
  sequence_ = 0;
}

std::vector<AgeWriter::Pair> AgeWriter::some_records() {
  std::vector<Pair> records;
  constexpr std::uint64_t kRecordsMax = 3;
  for (std::uint64_t left = 1 + client_.random().below(kRecordsMax); left > 0; --left) {
    std::string value = fmt::format("{:0{}}", ++count_, options_.value_bytes);
    constexpr std::uint64_t kGuestOneIn = 3;
    if (!options_.has_keys) {
      records.push_back({"", std::move(value)});
    } else if (client_.random().below(kGuestOneIn) != 0) {
      records.push_back({fmt::format("steady-{}", client_.random().below(kSteadyKeys)), std::move(value)});
    } else if (guest_) {
      records.push_back({*std::exchange(guest_, std::nullopt), std::nullopt});
    } else {
      guest_ = fmt::format("guest-{}", count_);
      records.push_back({*guest_, std::move(value)});
    }
  }
  return records;
}

aio::Task<> AgeWriter::write(std::vector<Pair> records) {
  std::optional<std::int64_t> offset;
  std::int64_t at_ms = 0;
  while (!offset) {
    while (producer_id_ < 0) co_await begin();
    at_ms = client_.reactor().wall_ms();
    offset = co_await produce(make_batch(records, at_ms));
    // What the brokers knew of it has expired while it waited.
    if (!offset) producer_id_ = -1;
  }
  written_.push_back({.at_ms = at_ms, .offset = *offset, .producer_id = producer_id_});
  for (Pair& record : records) {
    if (options_.has_keys) newest_[record.key] = {.at_ms = at_ms, .value = std::move(record.value)};
  }
}

kafka::RecordsRef AgeWriter::make_batch(const std::vector<Pair>& records, std::int64_t at_ms) {
  kafka::RecordBatchBuilder builder({.producer_id = kafka::ProducerId(producer_id_),
                                     .producer_epoch = kafka::ProducerEpoch(producer_epoch_),
                                     .base_sequence = sequence_});
  for (const Pair& record : records) {
    const auto key = options_.has_keys ? std::optional(base::as_bytes(record.key)) : std::nullopt;
    const auto value = record.value ? std::optional(base::as_bytes(*record.value)) : std::nullopt;
    builder.append(at_ms, key, value);
  }
  sequence_ += static_cast<std::int32_t>(records.size());
  producers_[producer_id_] = at_ms;
  return kafka::RecordsRef::shared(*builder.build());
}

aio::Task<std::optional<std::int64_t>> AgeWriter::produce(kafka::RecordsRef batch) {
  while (true) {
    if (const int leader = client_.leader_of(0); leader > 0) {
      kafka::ProduceRequest request;
      request.acks = -1;
      request.timeout_ms = 1000;
      auto& topic = request.topic_data.emplace_back();
      topic.name = options_.topic;
      topic.topic_id = client_.topic_id();
      topic.partition_data.push_back({.index = 0, .records = batch});
      const auto answer = co_await client_.call(leader, std::move(request));
      if (answer && answer->responses.size() == 1 && answer->responses[0].partition_responses.size() == 1) {
        const auto& result = answer->responses[0].partition_responses[0];
        const auto code = static_cast<ErrorCode>(result.error_code);
        if (code == ErrorCode::kNone) co_return result.base_offset;
        if (!kafka::is_retriable(code)) co_return std::nullopt;
      }
    }
    co_await client_.refresh(options_.topic);
    co_await client_.pause(base::milliseconds(50));
  }
}

}  // namespace penstock::sim
