// Fetch, offset lookup and epoch lookup of a Partition.

#include <algorithm>

#include "broker/replication/logger.h"
#include "broker/replication/partition.h"

namespace penstock::replication {

using kafka::ErrorCode;
using kafka::Offset;

// What the disk refuses now it may refuse any reader; damaged bytes concern those alone who want them.
ErrorCode Partition::read_error(const base::Error& error) {
  if (error.code() == base::Errc::kOutOfRange) return ErrorCode::kOffsetOutOfRange;
  if (error.code() == base::Errc::kUnavailable) return ErrorCode::kNotLeaderOrFollower;  // Ask again.
  if (error.code() == base::Errc::kIo) fail(error);
  if (error.code() == base::Errc::kCorrupt && damage_listener_) damage_listener_(replica_.key);
  if (error.code() == base::Errc::kUnsupported)
    logger.error("Failed to read partition {}: {}", replica_.name, error.what());
  return ErrorCode::kKafkaStorageError;
}

// KIP-320: whether the reader's log agrees with ours up to its fetch offset. False: `outcome` is the answer.
bool Partition::is_readable(const ReadRequest& request, ReadOutcome& outcome) const {
  if (request.last_fetched_epoch == kafka::kNoLeaderEpoch) return true;
  const storage::EpochEndOffset end = replica_.log->end_offset_for_epoch(request.last_fetched_epoch);
  const bool is_unknown = end.epoch == kafka::kNoLeaderEpoch || end.end_offset == kafka::kNoOffset;
  // A fetch below the log start is out of range even when the logs have also diverged.
  if (is_unknown || request.offset < replica_.log->log_start_offset()) {
    outcome.error = ErrorCode::kOffsetOutOfRange;
    return false;
  }
  if (end.epoch < request.last_fetched_epoch || end.end_offset < request.offset) {
    outcome.diverging = end;
    return false;
  }
  return true;
}

// A replica that follows serves consumers too, up to the high watermark that it knows.
ErrorCode Partition::check_reader(const ReadRequest& request) const {
  const ErrorCode error = check_leader(request.current_leader_epoch);
  const bool is_served = error == ErrorCode::kNotLeaderOrFollower && request.is_follower_enough &&
                         role() == Role::kFollower && request.isolation != Isolation::kLogEnd;
  return is_served ? ErrorCode::kNone : error;
}

ReadOutcome Partition::read(const ReadRequest& request) {
  ReadOutcome outcome;
  outcome.error = check_reader(request);
  if (!outcome.is_ok()) return outcome;
  const bool is_in_range =
      request.offset >= replica_.log->log_start_offset() && request.offset <= replica_.log->log_end_offset();
  const bool is_agreed = is_readable(request, outcome);
  if (!outcome.is_ok()) return outcome;
  if (is_agreed && !is_in_range) {
    outcome.error = ErrorCode::kOffsetOutOfRange;
    return outcome;
  }
  outcome.high_watermark = replica_.log->high_watermark();
  outcome.last_stable_offset = replica_.log->last_stable_offset();
  outcome.log_start_offset = replica_.log->log_start_offset();
  const bool is_remote = request.offset < replica_.log->local_start_offset();
  // KIP-405: a follower does not copy tiered records. It continues from the local log start instead.
  if (is_remote && is_agreed && request.isolation == Isolation::kLogEnd) {
    outcome.error = ErrorCode::kOffsetMovedToTieredStorage;
    return outcome;
  }
  const Offset end = readable_end(request.isolation);
  const bool wants_bytes = request.bytes_max > 0 || request.is_one_batch_guaranteed;
  if (!is_agreed || request.offset >= end || !wants_bytes) return outcome;

  const storage::ReadRequest wanted{.from = request.offset,
                                    .bytes_max = std::max<std::int64_t>(request.bytes_max, 0),
                                    .end = end,
                                    .is_one_batch_required = request.is_one_batch_guaranteed,
                                    .is_memory_required = request.is_memory_required,
                                    .is_committed = request.isolation == Isolation::kReadCommitted,
                                    .skips_tail_cache = request.skips_tail_cache};
  if (is_remote) {
    outcome.remote = std::make_unique<RemoteRead>(wanted, stamp());
    return outcome;
  }
  auto result = replica_.log->read_cached(wanted);
  if (!result) {
    outcome.error = read_error(result.error());
  } else if (*result) {
    outcome.records = std::move((*result)->records);
    outcome.aborted = std::move((*result)->aborted);
  } else {
    outcome.cold = std::make_unique<ColdRead>(replica_.log->view(), wanted, stamp(), std::nullopt);
  }
  return outcome;
}

std::int64_t ColdRead::run(std::int64_t bytes_max) {
  const storage::LogView held = std::exchange(view, {});  // Let go of here, not on the reactor.
  request.bytes_max = std::min(request.bytes_max, bytes_max);
  result = held.read(request);
  return *result ? static_cast<std::int64_t>((*result)->records.size()) : 0;
}

bool Partition::finish_read(ReadOutcome& outcome) {
  const std::unique_ptr<ColdRead> cold = std::move(outcome.cold);
  base::Result<storage::ReadResult>& result = *cold->result;
  if (cold->stamp != stamp() || (!result && result.error().code() == base::Errc::kConflict)) return false;
  if (result) {
    outcome.records = std::move(result->records);
    outcome.aborted = std::move(result->aborted);
  } else {
    outcome.error = read_error(result.error());
  }
  return true;
}

// A failure of the object store says nothing about this disk, so it never takes the partition offline. Nor
// does it become OFFSET_OUT_OF_RANGE, which would make the consumer skip records.
bool Partition::finish_remote_read(ReadOutcome& outcome, base::Result<storage::ReadResult> result) const {
  const std::unique_ptr<RemoteRead> remote = std::move(outcome.remote);
  if (remote->stamp != stamp() || remote->request.from < replica_.log->log_start_offset()) return false;
  if (result) {
    outcome.records = std::move(result->records);
    outcome.aborted = std::move(result->aborted);
  } else {
    const bool is_loading = result.error().code() == base::Errc::kUnavailable;
    outcome.error = is_loading ? ErrorCode::kReplicaNotAvailable : ErrorCode::kKafkaStorageError;
  }
  return true;
}

storage::EpochEndOffset Partition::end_of_epoch(kafka::LeaderEpoch epoch) const {
  return replica_.log->end_offset_for_epoch(epoch);
}

bool Partition::is_high_watermark_behind(Isolation isolation) const {
  return isolation != Isolation::kLogEnd && as_leader()->is_high_watermark_behind();
}

std::optional<OffsetAnswer> Partition::known_offset(std::int64_t timestamp, Isolation isolation,
                                                    kafka::LeaderEpoch current_leader_epoch) const {
  if (const ErrorCode error = check_leader(current_leader_epoch); error != ErrorCode::kNone) {
    return OffsetAnswer{.error = error};
  }
  switch (timestamp) {
    case kLatestTimestamp: {
      if (is_high_watermark_behind(isolation)) return OffsetAnswer{.error = ErrorCode::kOffsetNotAvailable};
      return OffsetAnswer{.offset = readable_end(isolation), .leader_epoch = replica_.leader_epoch};
    }
    case kEarliestTimestamp:
    case kEarliestLocalTimestamp: {
      const Offset start = timestamp == kEarliestTimestamp ? replica_.log->log_start_offset()
                                                           : replica_.log->local_start_offset();
      return OffsetAnswer{.offset = start,
                          .leader_epoch = replica_.log->epoch_at(start).value_or(kafka::kNoLeaderEpoch)};
    }
    case kUncompactedTimestamp:
      return OffsetAnswer{.offset = replica_.log->view().is_gapless ? replica_.log->log_start_offset()
                                                                    : replica_.log->log_end_offset(),
                          .leader_epoch = replica_.leader_epoch};
    case kLatestTieredTimestamp:
    case kEarliestPendingUploadTimestamp:
      return replica_.log->config().is_tiered ? std::nullopt : std::optional(OffsetAnswer{});
    default:
      return std::nullopt;
  }
}

OffsetAnswer Partition::found_offset(const std::optional<storage::TimestampOffset>& found,
                                     Isolation isolation, kafka::LeaderEpoch current_leader_epoch) const {
  if (const ErrorCode error = check_leader(current_leader_epoch); error != ErrorCode::kNone) {
    return {.error = error};
  }
  const Offset end = readable_end(isolation);
  if (found && found->offset < end) {
    return {.timestamp = found->timestamp, .offset = found->offset, .leader_epoch = found->epoch};
  }
  if (is_high_watermark_behind(isolation)) return {.error = ErrorCode::kOffsetNotAvailable};
  return {};
}

}  // namespace penstock::replication
