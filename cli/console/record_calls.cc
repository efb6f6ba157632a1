#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/aio/sleep.h"
#include "cli/console/calls.h"
#include "cli/console/record_scan.h"
#include "cli/view/group_state.h"
#include "kafka/error_codes.h"
#include "kafka/hashing.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/init_producer_id_request.h"
#include "kafka/messages/init_producer_id_response.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/produce_response.h"
#include "kafka/record_batch_builder.h"

namespace penstock::console {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using PartitionData = kafka::FetchResponse::PartitionData;

namespace {

constexpr std::int32_t kFetchBytes = 1 << 20;
constexpr std::int64_t kRecordsMax = 100;
constexpr std::size_t kSearchBytesMax = 1024;
constexpr std::int32_t kProduceTimeoutMs = 4000;

struct Place {
  view::TopicPartition where;
  base::Uuid topic_id;
  kafka::NodeId leader;
};

Result<Place> place_of(const std::string& topic, const TopicMetadata& metadata, std::int64_t index) {
  for (const auto& one : metadata.partitions) {
    if (one.partition_index == index && one.leader_id >= 0)
      return Place{{topic, one.partition_index}, metadata.topic_id, kafka::NodeId(one.leader_id)};
  }
  return fail(Errc::kUnavailable, fmt::format("Partition {}-{} has no leader.", topic, index));
}

// It does not wait for records: that would hold up the session's other calls to this broker.
Task<Result<PartitionData>> fetch(kafka::AdminClient& admin, Place place, std::int64_t offset,
                                  bool is_committed) {
  kafka::FetchRequest request;
  request.max_bytes = kFetchBytes;
  request.isolation_level = is_committed ? 1 : 0;
  auto& topic = request.topics.emplace_back();
  topic.topic = place.where.topic;
  topic.topic_id = place.topic_id;
  auto& partition = topic.partitions.emplace_back();
  partition.partition = place.where.partition;
  partition.fetch_offset = offset;
  partition.partition_max_bytes = kFetchBytes;
  CO_TRY_ASSIGN(auto told, co_await admin.ask_broker(place.leader, std::move(request)));
  if (told.error_code != 0) co_return fail(view::refusal(told.error_code));
  if (!told.responses.empty() && !told.responses[0].partitions.empty())
    co_return std::move(told.responses[0].partitions[0]);
  co_return fail(
      Errc::kLimitExceeded,
      fmt::format("The broker throttled this request because you exceeded your quota. Try again in {} ms.",
                  told.throttle_time_ms));
}

Result<RecordQuery> query_of(const Json& values) {
  RecordQuery query{.key = text_in(values, "key"),
                    .text = text_in(values, "text"),
                    .keeps_last = value_in(values, "keepLast") == true,
                    .is_whole = value_in(values, "whole") == true};
  TRY_ASSIGN(query.from, needed_number(values, "from", 0, INT64_MAX - 1));
  TRY_ASSIGN(query.to,
             needed_number(values, "to", query.from + 1, query.is_whole ? query.from + 1 : INT64_MAX));
  TRY_ASSIGN(const std::int64_t limit, needed_number(values, "limit", 1, kRecordsMax));
  query.limit = static_cast<std::size_t>(limit);
  if (query.text && query.text->size() > kSearchBytesMax)
    return fail(Errc::kInvalidArgument, "The search text is too long.");
  return query;
}

// Scans a second time if the first scan needed schemas that were not cached.
Task<Result<Step>> scan_and_decode(const Call& call, Fetched fetched, RecordQuery query, std::string topic) {
  RecordSchemas::Ids missing;
  if (!call.schemas.empty()) {
    query.decode = [&](decode::EncodedField field) {
      field.topic = topic;
      return call.schemas.decode(field, missing);
    };
  }
  const auto scan = [&] { return scan_records(fetched, query); };
  auto step = co_await aio::run_blocking(call.reactor, scan);
  if (missing.empty()) co_return step;
  co_await call.schemas.fetch(std::exchange(missing, {}));
  co_return co_await aio::run_blocking(call.reactor, scan);
}

Task<Result<Step>> read_step(const Call& call, Place place, RecordQuery query) {
  // Only who reads committed records is told which are aborted; only who does not, gets those behind them.
  CO_TRY_ASSIGN(auto data, co_await fetch(call.admin, place, query.from, true));
  // Of this answer: what is aborted before the next one must not pass for committed.
  const std::int64_t last_stable = data.last_stable_offset;
  if (data.error_code == 0 && query.from >= last_stable) {
    CO_TRY_ASSIGN(data, co_await fetch(call.admin, place, query.from, false));
  }
  if (data.error_code == kafka::to_wire(kafka::ErrorCode::kOffsetOutOfRange)) {
    // Retention was faster than the reader, or the log has been cut.
    CO_TRY_ASSIGN(auto starts,
                  co_await view::log_offsets(call.admin, {place.where}, kafka::kEarliestTimestamp));
    co_return Step{.next =
                       starts[place.where] > query.from ? std::min(starts[place.where], query.to) : query.to};
  }
  if (data.error_code != 0)
    co_return fail(
        view::refusal(data.error_code).context("Failed to fetch records from topic " + place.where.topic));
  if (query.from >= data.high_watermark) co_return Step{.next = query.to};
  Fetched fetched{.batches = data.records ? data.records->bytes : base::ByteSpan(),
                  .last_stable = last_stable};
  if (data.aborted_transactions) {
    for (const auto& one : *data.aborted_transactions)
      fetched.aborted.emplace(one.first_offset, one.producer_id);
  }
  auto step = co_await scan_and_decode(call, std::move(fetched), query, place.where.topic);
  if (step && step->next == query.from)
    co_return fail(Errc::kUnavailable, "The broker returned no records. Try again.");
  co_return step;
}

// With a producer id, so that a request that is sent again writes nothing twice.
Task<Result<base::Bytes>> batch_of(const Call& call) {
  std::vector<kafka::RecordHeader> headers;
  const auto bytes_in = [](const Json& values, const char* name) -> std::optional<base::ByteSpan> {
    const Json& value = value_in(values, name);
    return value.is_string() ? std::optional(base::as_bytes(value.get_ref<const std::string&>()))
                             : std::nullopt;
  };
  // Anything else would be written as null, which in a compacted topic deletes the key.
  for (const char* name : {"key", "value"}) {
    if (!bytes_in(call.values, name) && !value_in(call.values, name).is_null())
      co_return fail(Errc::kInvalidArgument, fmt::format("{} must be a string or null.", name));
  }
  for (const Json& header : value_in(call.values, "headers")) {
    const auto key = bytes_in(header, "key");
    if (!key) co_return fail(Errc::kInvalidArgument, "Each header must have a key.");
    headers.push_back({base::as_text(*key), bytes_in(header, "value")});
  }
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  CO_TRY_ASSIGN(const auto producer, co_await call.admin.ask_broker(kafka::kNoNode, request));
  if (producer.error_code != 0) co_return fail(view::refusal(producer.error_code));
  kafka::RecordBatchBuilder batch({.producer_id = kafka::ProducerId(producer.producer_id),
                                   .producer_epoch = kafka::ProducerEpoch(producer.producer_epoch),
                                   .base_sequence = 0});
  batch.append(call.reactor.wall_ms(), bytes_in(call.values, "key"), bytes_in(call.values, "value"), headers);
  co_return batch.build();
}

// Where Java's producer would put it.
Result<std::int64_t> partition_of(const Call& call, std::int32_t count) {
  if (!value_in(call.values, "partition").is_null() || count == 0)
    return needed_number(call.values, "partition", 0, count - 1);
  if (const auto key = text_in(call.values, "key"))
    return kafka::partition_for_key(base::as_bytes(*key), count);
  return static_cast<std::int64_t>(call.random.below(static_cast<std::uint64_t>(count)));
}

}  // namespace

Answer records_call(const Call& call) {
  CO_TRY_ASSIGN(const std::string topic, needed_text(call.values, "topic"));
  CO_TRY_ASSIGN(const RecordQuery query, query_of(call.values));
  CO_TRY_ASSIGN(const TopicMetadata metadata, co_await metadata_of(call.admin, topic));
  CO_TRY_ASSIGN(const auto index,
                needed_number(call.values, "partition", 0, std::ssize(metadata.partitions) - 1));
  CO_TRY_ASSIGN(const Place place, place_of(topic, metadata, index));
  CO_TRY_ASSIGN(const Step step, co_await read_step(call, place, query));
  co_return json_of(step, place.where.partition);
}

Answer produce_call(const Call& call) {
  CO_TRY_ASSIGN(const std::string name, needed_text(call.values, "topic"));
  CO_TRY_ASSIGN(const TopicMetadata metadata, co_await metadata_of(call.admin, name));
  CO_TRY_ASSIGN(const auto index, partition_of(call, static_cast<std::int32_t>(metadata.partitions.size())));
  CO_TRY_ASSIGN(const Place place, place_of(name, metadata, index));
  CO_TRY_ASSIGN(base::Bytes batch, co_await batch_of(call));
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kProduceTimeoutMs;
  auto& topic = request.topic_data.emplace_back();
  topic.name = name;
  topic.topic_id = place.topic_id;
  topic.partition_data.push_back({place.where.partition, kafka::RecordsRef::shared(std::move(batch))});
  const auto told = co_await call.admin.ask_broker(place.leader, std::move(request));
  if (!told) co_return fail(told.error().context("The record may or may not have been written"));
  if (told->responses.empty() || told->responses[0].partition_responses.empty())
    co_return fail(Errc::kCorrupt, "The broker returned an empty Produce response.");
  const auto& result = told->responses[0].partition_responses[0];
  if (result.error_code == 0) co_return Json{{"partition", index}, {"offset", result.base_offset}};
  const base::Error refused = view::refusal(result.error_code, result.error_message);
  co_return fail(refused.code() == Errc::kUnavailable
                     ? refused.context("The record may or may not have been written")
                     : refused);
}

}  // namespace penstock::console
