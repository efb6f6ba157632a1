#include "cli/console/record_fetch.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "kafka/error_codes.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"

namespace penstock::console {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using PartitionData = kafka::FetchResponse::PartitionData;

namespace {

constexpr std::int32_t kFetchBytes = 1 << 20;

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

}  // namespace

Result<Place> place_of(const std::string& topic, const TopicMetadata& metadata, std::int64_t index) {
  for (const auto& one : metadata.partitions) {
    if (one.partition_index == index && one.leader_id >= 0)
      return Place{{topic, one.partition_index}, metadata.topic_id, kafka::NodeId(one.leader_id)};
  }
  return fail(Errc::kUnavailable, fmt::format("Partition {}-{} has no leader.", topic, index));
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

}  // namespace penstock::console
