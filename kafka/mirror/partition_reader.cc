#include "kafka/mirror/partition_reader.h"

#include <fmt/format.h>

#include "kafka/client/fetch_by_name.h"
#include "kafka/error_codes.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"

namespace penstock::mirror {

namespace {

constexpr std::int32_t kReaderFetchBytes = 4 << 20;
// Only offsets below the end are fetched, so a request waits only for a slow read.
constexpr std::int32_t kReaderWaitMs = 2000;
constexpr int kReaderAttemptsMax = 3;

base::Errc errc_of_response(kafka::ErrorCode error) {
  using enum kafka::ErrorCode;
  if (error == kTopicAuthorizationFailed || error == kGroupAuthorizationFailed ||
      error == kClusterAuthorizationFailed)
    return base::Errc::kPermissionDenied;
  if (error == kUnknownTopicOrPartition) return base::Errc::kNotFound;
  if (error == kOffsetOutOfRange) return base::Errc::kOutOfRange;
  return kafka::is_retriable(error) ? base::Errc::kUnavailable : base::Errc::kInvalidArgument;
}

FetchedBatches batches_of(kafka::FetchResponse::PartitionData row) {
  FetchedBatches batches{.records = std::move(row.records).value_or(kafka::RecordsRef{})};
  if (!row.aborted_transactions) return batches;
  for (const auto& aborted : *row.aborted_transactions)
    batches.aborted.emplace(aborted.first_offset, aborted.producer_id);
  return batches;
}

}  // namespace

base::Result<> check_error_code(std::int16_t code, const std::optional<std::string>& message) {
  if (code == 0) return {};
  const kafka::ErrorCode error = kafka::find_error_code(code).value_or(kafka::ErrorCode::kUnknownServerError);
  return base::fail(errc_of_response(error),
                    message && !message->empty() ? *message : std::string(kafka::error_name(error)));
}

base::Result<> PartitionReader::check(std::int16_t code) const {
  const base::Result<> checked = check_error_code(code);
  return checked ? checked
                 : base::fail(checked.error().context(fmt::format("partition {}-{}", topic_, partition_)));
}

aio::Task<base::Result<std::int64_t>> PartitionReader::list_offset(LogBound bound) const {
  const std::int64_t timestamp =
      bound == LogBound::kStart ? kafka::kEarliestTimestamp : kafka::kLatestTimestamp;
  kafka::ListOffsetsRequest request;
  request.isolation_level = bound == LogBound::kLastStable ? 1 : 0;
  request.topics.push_back(
      {.name = topic_, .partitions = {{.partition_index = partition_, .timestamp = timestamp}}});
  CO_TRY_ASSIGN(const auto response, co_await admin_.list_offsets(std::move(request)));
  if (response.topics.empty() || response.topics.front().partitions.empty())
    co_return base::fail(base::Errc::kCorrupt, "the ListOffsets response lacks " + topic_);
  CO_TRY(check(response.topics.front().partitions.front().error_code));
  const std::int64_t offset = response.topics.front().partitions.front().offset;
  if (offset < 0) CO_TRY(check(kafka::to_wire(kafka::ErrorCode::kOffsetNotAvailable)));
  co_return offset;
}

aio::Task<base::Result<FetchedBatches>> PartitionReader::fetch(std::int64_t offset, bool is_committed) const {
  kafka::FetchByName request;
  request.max_wait_ms = kReaderWaitMs;
  request.min_bytes = 1;
  request.isolation_level = is_committed ? 1 : 0;
  request.max_bytes = kReaderFetchBytes;
  request.topics.emplace_back().topic = topic_;
  auto& wanted = request.topics.front().partitions.emplace_back();
  wanted.partition = partition_;
  wanted.fetch_offset = offset;
  wanted.partition_max_bytes = kReaderFetchBytes;
  for (int attempt = 1;; ++attempt) {
    CO_TRY_ASSIGN(auto response, co_await admin_.ask_leader(topic_, partition_, request));
    CO_TRY(check(response.error_code));
    // A broker that throttles a client returns no partitions.
    if (response.responses.empty() || response.responses.front().partitions.empty())
      co_return FetchedBatches{};
    auto& row = response.responses.front().partitions.front();
    const base::Result<> checked = check(row.error_code);
    if (checked) co_return batches_of(std::move(row));
    if (checked.error().code() != base::Errc::kUnavailable || attempt == kReaderAttemptsMax)
      co_return base::fail(checked.error());
  }
}

}  // namespace penstock::mirror
