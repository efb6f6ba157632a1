#include "kafka/client/partition_reader.h"

#include <fmt/format.h>

#include "kafka/client/by_name.h"
#include "kafka/client/messages.h"

namespace penstock::kafka {

base::Error PartitionReader::error_of(ErrorCode code) const {
  return response_error(code).context("partition " + where_.to_string());
}

aio::Task<base::Result<std::int64_t>> PartitionReader::list_offset(LogBound bound) const {
  const std::int64_t timestamp = bound == LogBound::kStart ? kEarliestTimestamp : kLatestTimestamp;
  CO_TRY_ASSIGN(const auto listed,
                co_await admin_.list_offsets({where_}, timestamp, bound == LogBound::kLastStable));
  const auto& offset = listed.at(where_);
  if (offset && *offset >= 0) co_return *offset;
  co_return base::fail(error_of(offset ? ErrorCode::kOffsetNotAvailable : offset.error()));
}

aio::Task<base::Result<FetchedBatches>> PartitionReader::fetch(std::int64_t offset, bool is_committed) const {
  constexpr std::int32_t kWaitMs = 2000;
  return send(offset, is_committed, kWaitMs);
}

aio::Task<base::Result<FetchedBatches>> PartitionReader::fetch_existing(std::int64_t offset,
                                                                        bool is_committed) const {
  CO_TRY_ASSIGN(FetchedBatches fetched, co_await send(offset, is_committed, 0));
  if (fetched.records.bytes.empty() &&
      offset < (is_committed ? fetched.last_stable : fetched.high_watermark)) {
    CO_TRY_ASSIGN(fetched, co_await fetch(offset, is_committed));
  }
  if (fetched.high_watermark >= 0) co_return fetched;
  co_return base::fail(
      base::Errc::kLimitExceeded,
      fmt::format("The broker throttled this request because you exceeded your quota. Try again in {} ms.",
                  fetched.throttle_ms));
}

aio::Task<base::Result<FetchedBatches>> PartitionReader::send(std::int64_t offset, bool is_committed,
                                                              std::int32_t wait_ms) const {
  constexpr int kAttemptsMax = 3;
  const ByName<FetchRequest> request{view::fetch_request({.where = where_,
                                                          .offset = offset,
                                                          .bytes_max = fetch_bytes_,
                                                          .wait_ms = wait_ms,
                                                          .is_committed = is_committed})};
  for (int attempt = 1;; ++attempt) {
    CO_TRY_ASSIGN(auto response, co_await admin_.ask_leader(where_.topic, where_.partition, request));
    FetchedBatches fetched = view::to_batches(std::move(response));
    if (fetched.error == ErrorCode::kNone) co_return fetched;
    admin_.forget_leaders(where_.topic);
    if (!is_retriable(fetched.error) || attempt == kAttemptsMax)
      co_return base::fail(error_of(fetched.error));
  }
}

}  // namespace penstock::kafka
