#include "broker/replication/offset_search.h"

#include <algorithm>

#include "broker/replication/read_beside.h"
#include "broker/replication/remote_tier.h"

namespace penstock::replication {

namespace {

using kafka::ErrorCode;

// This is the default of request.timeout.ms. A search that queues for longer has lost its client.
constexpr base::Duration kSearchQueueTimeMax = base::seconds(30);

// Clients retry all three.
ErrorCode remote_search_error(const base::Error& error) {
  if (error.code() == base::Errc::kTimedOut) return ErrorCode::kRequestTimedOut;
  return error.code() == base::Errc::kUnavailable ? ErrorCode::kReplicaNotAvailable
                                                  : ErrorCode::kKafkaStorageError;
}

// Remote storage has been searched below `searched_until`, or will be after this search.
aio::Task<FoundOffset> search_local(PartitionSet& set, PartitionKey key, std::int64_t timestamp,
                                    kafka::Offset searched_until) {
  const auto look = [=](const storage::LogView& view) -> base::Result<FoundOffset::value_type> {
    if (view.local_start > std::max(view.log_start, searched_until))
      return base::fail(base::Errc::kUnavailable, "local retention deleted segments during the search");
    return timestamp == kMaxTimestamp ? view.offset_of_max_timestamp() : view.offset_for_timestamp(timestamp);
  };
  const auto found =
      co_await read_beside(set, key, &DiskReads::consumers, look, set.reactor().now() + kSearchQueueTimeMax);
  Partition* partition = set.find(key);
  if (partition == nullptr) co_return std::unexpected(ErrorCode::kNotLeaderOrFollower);
  if (!found && found.error().code() == base::Errc::kTimedOut)
    co_return std::unexpected(ErrorCode::kRequestTimedOut);
  if (!found) co_return std::unexpected(partition->read_error(found.error()));
  co_return *found;
}

// The largest timestamp is usually local, and the object store is then not needed.
aio::Task<FoundOffset> search_largest(PartitionSet& set, PartitionKey key, base::MonoTime deadline) {
  const FoundOffset local = co_await search_local(set, key, kMaxTimestamp, kafka::Offset{INT64_MAX});
  if (!local) co_return local;
  const auto summary = set.remote_tier()->summarize(*set.find(key));
  if (!summary) co_return std::unexpected(remote_search_error(summary.error()));
  if (summary->max_timestamp_ms < 0 || (*local && (*local)->timestamp > summary->max_timestamp_ms))
    co_return local;
  const auto remote = co_await set.remote_tier()->find_by_time(key, summary->max_timestamp_ms, deadline);
  if (!remote) co_return std::unexpected(remote_search_error(remote.error()));
  co_return remote->found ? remote->found : *local;
}

}  // namespace

aio::Task<FoundOffset> search_by_time(PartitionSet& set, PartitionKey key, std::int64_t timestamp,
                                      base::MonoTime remote_deadline) {
  Partition* partition = set.find(key);
  if (partition == nullptr) co_return std::unexpected(ErrorCode::kNotLeaderOrFollower);
  if (partition->log_start_offset() == partition->log().local_start_offset())
    co_return co_await search_local(set, key, timestamp, kafka::Offset{0});
  if (set.remote_tier() == nullptr) co_return std::unexpected(ErrorCode::kKafkaStorageError);
  if (timestamp == kMaxTimestamp) co_return co_await search_largest(set, key, remote_deadline);
  const auto remote = co_await set.remote_tier()->find_by_time(key, timestamp, remote_deadline);
  if (!remote) co_return std::unexpected(remote_search_error(remote.error()));
  if (remote->found) co_return remote->found;
  co_return co_await search_local(set, key, timestamp, remote->searched_until);
}

OffsetAnswer tiered_offset(PartitionSet& set, Partition& partition, std::int64_t timestamp) {
  if (set.remote_tier() == nullptr) return {.error = ErrorCode::kKafkaStorageError};
  const auto summary = set.remote_tier()->summarize(partition);
  if (!summary) return {.error = remote_search_error(summary.error())};
  std::optional<kafka::Offset> end = summary->tiered_end;
  if (!end && timestamp == kEarliestPendingUploadTimestamp &&
      partition.log_start_offset() == partition.log().local_start_offset())
    end = partition.log_start_offset();
  if (!end) return {};
  const kafka::Offset offset = *end - (timestamp == kLatestTieredTimestamp ? 1 : 0);
  return {.offset = offset, .leader_epoch = partition.log().epoch_at(offset).value_or(kafka::kNoLeaderEpoch)};
}

}  // namespace penstock::replication
