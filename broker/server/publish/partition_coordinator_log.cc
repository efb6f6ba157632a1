#include "broker/server/publish/partition_coordinator_log.h"

#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include <fmt/format.h>  // Ids in texts.

#include "base/aio/completion.h"
#include "base/aio/gate.h"
#include "base/aio/sleep.h"
#include "broker/replication/read_beside.h"
#include "kafka/error_codes.h"

namespace penstock::server {

using base::Errc;
using base::fail;
using kafka::ErrorCode;

namespace {

// A wait ends with the partition's leadership. Below min.insync.replicas it may take days; it is begun anew
// every hour, so that one that nobody wants any more does not stay for so long.
constexpr auto kCommitWaitMax = std::chrono::hours(1);

// How often a standby looks whether leaders still load.
constexpr auto kLoadsPause = base::milliseconds(20);

std::unexpected<base::Error> failure(const std::string& name, ErrorCode code, std::string_view what) {
  const std::string text = fmt::format("{}: {}: {}", name, what, kafka::error_name(code));
  switch (code) {
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kUnknownTopicId:
      return fail(Errc::kConflict, text);
    case ErrorCode::kNotEnoughReplicas:
    case ErrorCode::kNotEnoughReplicasAfterAppend:
      return fail(Errc::kUnavailable, text);
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
      return fail(Errc::kLimitExceeded, text);
    case ErrorCode::kRequestTimedOut:
      return fail(Errc::kTimedOut, text);
    default:
      return fail(Errc::kIo, text);
  }
}

// As clients of a coordinator are to hear it.
coordinator::RecordWriter::Written written(const replication::AppendOutcome& outcome) {
  switch (outcome.error) {
    case ErrorCode::kNone:
      return outcome.end_offset - 1;
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kKafkaStorageError:
      return std::unexpected(ErrorCode::kNotCoordinator);
    case ErrorCode::kNotEnoughReplicas:
      return std::unexpected(ErrorCode::kCoordinatorNotAvailable);
    default:
      return std::unexpected(outcome.error);
  }
}

// They are under no checksum, and who follows them believes them.
base::Result<> check_offsets(base::ByteSpan batches, kafka::Offset end) {
  kafka::BatchCursor cursor(batches);
  kafka::Offset next{0};
  while (true) {
    TRY_ASSIGN(const auto batch, cursor.next());
    if (!batch) return {};
    if (batch->base_offset() < next || batch->next_offset() > end)
      return fail(Errc::kCorrupt,
                  fmt::format("the batch at offset {} is outside the expected offset range {} to {}",
                              batch->base_offset(), next, end));
    next = batch->next_offset();
  }
}

// Ends with the partition's leadership at the latest; refers to nothing that goes before the partition set.
aio::Task<> report_commit(replication::PartitionSet& set, replication::PartitionKey key, kafka::Offset end,
                          aio::Completion<std::optional<ErrorCode>> done) {
  ErrorCode error = ErrorCode::kRequestTimedOut;
  while (error == ErrorCode::kRequestTimedOut && !done.is_set())
    error = co_await set.wait_committed(key, end, kCommitWaitMax);
  // Committed it is, even when the ISR has shrunk since.
  done.set(error == ErrorCode::kNotEnoughReplicasAfterAppend ? ErrorCode::kNone : error);
}

}  // namespace

base::Result<kafka::Offset> PartitionCoordinatorLog::append(base::Bytes batch) {
  const replication::AppendOutcome outcome = set_.append_internal(key_, batch);
  if (!outcome.is_ok()) return failure(name_, outcome.error, "append");
  return outcome.end_offset - 1;
}

coordinator::RecordWriter::Written PartitionCoordinatorLog::append_in_transaction(
    base::Bytes batch, const coordinator::BatchProducer& producer) {
  return written(
      set_.append_internal(key_, batch,
                           storage::TransactionAppend{.version = producer.transaction_version,
                                                      .guard = producer.guard,
                                                      .is_guard_required = producer.is_guard_required}));
}

coordinator::RecordWriter::Written PartitionCoordinatorLog::append_marker(
    const coordinator::EndMarker& marker) {
  return written(set_.append_internal({.key = key_,
                                       .producer_id = marker.producer_id,
                                       .producer_epoch = marker.producer_epoch,
                                       .coordinator_epoch = marker.coordinator_epoch,
                                       .is_commit = marker.is_commit,
                                       .transaction_version = marker.transaction_version,
                                       .commit_time_ms = marker.commit_time_ms}));
}

base::Result<> PartitionCoordinatorLog::delete_before(kafka::Offset offset) {
  TRY_ASSIGN(replication::Partition * partition, find_led("prune"));
  if (offset <= partition->log().log_start_offset()) return {};
  const ErrorCode error = partition->delete_records(offset).error;
  if (error != ErrorCode::kNone) return failure(name_, error, "prune");
  set_.start_background_work(*partition);
  return {};
}

aio::Task<base::Result<>> PartitionCoordinatorLog::wait_committed(kafka::Offset offset) {
  if (closed_.is_cancelled()) co_return fail(Errc::kShuttingDown, name_ + ": commit");
  aio::Completion<std::optional<ErrorCode>> done;
  const auto registration = closed_.token().on_cancel([done] { done.set(std::nullopt); });
  aio::start_detached(report_commit(set_, key_, offset + 1, done));
  const std::optional<ErrorCode> outcome = co_await done.wait();
  if (!outcome) co_return fail(Errc::kShuttingDown, name_ + ": commit");
  const ErrorCode error = *outcome;
  if (error != ErrorCode::kNone) co_return failure(name_, error, "commit");
  co_return base::Result<>{};
}

base::Result<replication::Partition*> PartitionCoordinatorLog::find(std::string_view what) const {
  replication::Partition* partition = set_.find(key_);
  if (partition == nullptr)
    return fail(Errc::kConflict,
                fmt::format("{}: {}: the partition's log is not open on this broker", name_, what));
  return partition;
}

base::Result<replication::Partition*> PartitionCoordinatorLog::find_led(std::string_view what) const {
  TRY_ASSIGN(replication::Partition * partition, find(what));
  const ErrorCode error = partition->check_leader(kafka::kNoLeaderEpoch);
  if (error != ErrorCode::kNone) return failure(name_, error, what);
  return partition;
}

base::Result<coordinator::CoordinatorLog::Bounds> PartitionCoordinatorLog::bounds(Reader reader) const {
  const bool is_leader = reader == Reader::kLeader;
  TRY_ASSIGN(replication::Partition * partition, is_leader ? find_led("load") : find("follow"));
  const storage::Log& stored = partition->log();
  return Bounds{.start = stored.log_start_offset(),
                .end = is_leader ? stored.log_end_offset() : stored.high_watermark(),
                .high_watermark = stored.high_watermark(),
                .epoch = partition->leader_epoch(),
                .history = stored.committed_generation(),
                .cleaned_until = stored.cleaned_until().value_or(stored.log_start_offset()),
                .deletions_kept_ms = stored.config().compaction.delete_retention_ms};
}

aio::Task<base::Result<>> PartitionCoordinatorLog::read(kafka::Offset from, std::size_t bytes_max,
                                                        Consumer consume) {
  CO_TRY(find_led("read"));
  replication::DiskReads* reads = set_.disk_reads();
  if (reads == nullptr) co_return co_await read_all(from, bytes_max, std::move(consume));
  CO_TRY(co_await reads->replays.enter(set_.reactor(), base::MonoTime::max(), closed_.token()));
  ++reads->loads_running;
  auto done = co_await read_all(from, bytes_max, std::move(consume));
  --reads->loads_running;
  reads->replays.leave();
  co_return done;
}

aio::Task<base::Result<>> PartitionCoordinatorLog::read_all(kafka::Offset from, std::size_t bytes_max,
                                                            Consumer consume) {
  // Committed or not: a new leader loads all that it has.
  const storage::ReadRequest wanted{
      .from = from, .bytes_max = static_cast<std::int64_t>(bytes_max), .is_memory_required = true};
  kafka::Offset end{0};
  const auto found = co_await replication::read_beside(set_, key_, &replication::DiskReads::loads,
                                                       [&](const storage::LogView& view) {
                                                         end = view.log_end;
                                                         return view.read(wanted);
                                                       });
  if (!found && found.error().code() == Errc::kNotFound)
    co_return failure(name_, ErrorCode::kNotLeaderOrFollower, "read");
  if (!found) co_return fail(found.error().context(name_ + ": read"));
  co_return co_await consume_beside(found->records.bytes, end, consume);
}

aio::Task<base::Result<>> PartitionCoordinatorLog::read_committed(kafka::Offset from, std::size_t bytes_max,
                                                                  Consumer consume, aio::CancelToken hurry) {
  const storage::ReadRequest wanted{
      .from = from, .bytes_max = static_cast<std::int64_t>(bytes_max), .is_memory_required = true};
  replication::DiskReads* reads = set_.disk_reads();
  if (reads == nullptr) co_return co_await read_in_place(wanted, consume);
  CO_TRY(co_await reads->standbys.enter(set_.reactor(), base::MonoTime::max(), hurry));
  while (reads->loads_running > 0 && !hurry.is_cancelled())
    std::ignore = co_await aio::sleep_for(set_.reactor(), kLoadsPause, hurry);
  auto done = co_await read_in_place(wanted, consume);
  reads->standbys.leave();
  co_return done;
}

aio::Task<base::Result<>> PartitionCoordinatorLog::read_in_place(storage::ReadRequest wanted,
                                                                 const Consumer& consume) {
  CO_TRY_ASSIGN(replication::Partition * partition, find("follow"));
  // A view would have holes.
  if (partition->log().is_truncating())
    co_return fail(Errc::kUnavailable, name_ + ": the log is being truncated");
  const replication::LogStamp stamp = partition->stamp();
  wanted.end = partition->high_watermark();
  auto read = [&wanted, view = partition->log().view()]() mutable {
    const storage::LogView held = std::move(view);  // Let go of there.
    return held.read(wanted);
  };
  const auto found = co_await aio::run_blocking(set_.reactor(), std::move(read));
  CO_TRY_ASSIGN(partition, find("follow"));
  if (partition->stamp() != stamp)
    co_return fail(Errc::kConflict, name_ + ": the log changed during the read");
  if (!found && found.error().code() == Errc::kIo) partition->fail(found.error());
  if (!found && found.error().code() == Errc::kCorrupt) set_.report_damage(key_);
  if (!found) co_return fail(found.error().context(name_ + ": follow"));
  co_return co_await consume_beside(found->records.bytes, wanted.end, consume);
}

aio::Task<base::Result<>> PartitionCoordinatorLog::consume_beside(base::ByteSpan batches, kafka::Offset end,
                                                                  const Consumer& consume) {
  const auto done = co_await aio::run_blocking(set_.reactor(), [&]() -> base::Result<> {
    TRY(check_offsets(batches, end));
    return consume(batches);
  });
  if (!done && done.error().code() == Errc::kCorrupt) set_.report_damage(key_);
  if (!done) co_return fail(done.error().context(name_));
  co_return base::Result<>{};
}

}  // namespace penstock::server
