#include "cli/console/record_fetch.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "kafka/client/partition_reader.h"

namespace penstock::console {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr std::int32_t kFetchBytes = 1 << 20;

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

Result<kafka::NodeId> leader_of(const view::Topic& topic, std::int32_t partition) {
  const view::Partition* known = topic.partition(partition);
  if (known != nullptr && known->leader) return kafka::NodeId(*known->leader);
  return fail(Errc::kUnavailable, fmt::format("Partition {}-{} has no leader.", topic.name, partition));
}

Task<Result<Step>> read_step(const Call& call, view::TopicPartition where, RecordQuery query) {
  const kafka::PartitionReader reader(call.admin, where, kFetchBytes);
  // Only a read_committed fetch lists the aborted transactions, but it ends at the last stable offset.
  auto data = co_await reader.fetch_existing(query.from, true);
  // A transaction that is aborted before the next response must not appear as committed.
  const std::int64_t last_stable = data ? data->last_stable : 0;
  if (data && query.from >= last_stable) data = co_await reader.fetch_existing(query.from, false);
  if (!data && data.error().code() == Errc::kOutOfRange) {
    // Retention was faster than the reader, or the log has been truncated.
    CO_TRY_ASSIGN(const std::int64_t start, co_await reader.list_offset(kafka::LogBound::kStart));
    co_return Step{.next = start > query.from ? std::min(start, query.to) : query.to};
  }
  if (!data) co_return fail(data.error().context("Failed to fetch records from topic " + where.topic));
  if (query.from >= data->high_watermark) co_return Step{.next = query.to};
  auto step =
      co_await scan_and_decode(call, {data->records.bytes, data->aborted, last_stable}, query, where.topic);
  if (step && step->next == query.from)
    co_return fail(Errc::kUnavailable, "The broker returned no records. Try again.");
  co_return step;
}

}  // namespace penstock::console
