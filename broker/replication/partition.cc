#include "broker/replication/partition.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>  // Ids in log lines.

#include "broker/replication/appender.h"
#include "broker/replication/logger.h"
#include "broker/replication/unsettled_writes.h"

namespace penstock::replication {

using kafka::ErrorCode;
using kafka::Offset;

namespace {
// Less than that of an idle log is looked through sooner than files are written for it.
constexpr std::int64_t kRecoveredBytesMax = 64 << 10;

// A restart or an earlier role can leave unsynced records behind. flush.messages applies to them too.
std::optional<Offset> inherited_flush_gate(const storage::Log& log) {
  if (log.log_end_offset() - log.recovery_point() < std::max<std::int64_t>(log.config().flush_messages, 1))
    return std::nullopt;
  return log.recovery_point();
}

void take_read_result(storage::ReadResult result, const storage::ReadRequest& request,
                      const storage::Log& log, ReadOutcome& outcome) {
  outcome.records = std::move(result.records);
  outcome.aborted = std::move(result.aborted);
  outcome.is_partial = result.end < request.end;
  outcome.is_in_older_segment = outcome.is_partial && result.start.segment_base != log.log_end().segment_base;
}

}  // namespace

Partition::Partition(PartitionKey key, std::string name, kafka::NodeId self,
                     std::unique_ptr<storage::Log> log, PartitionConfig config)
    : replica_{.key = key,
               .name = std::move(name),
               .self = self,
               .log = TrackedLog(std::move(log)),
               .config = std::move(config)} {}

Partition::~Partition() { release_log(); }

Offset Partition::high_watermark() const { return replica_.log->high_watermark(); }
Offset Partition::log_start_offset() const { return replica_.log->log_start_offset(); }
Offset Partition::log_end_offset() const { return replica_.log->log_end_offset(); }

Offset Partition::readable_end(Isolation isolation) const {
  switch (isolation) {
    case Isolation::kReadUncommitted:
      return replica_.log->high_watermark();
    case Isolation::kReadCommitted:
      return replica_.log->last_stable_offset();
    case Isolation::kLogEnd:
      return replica_.log->log_end_offset();
  }
  return replica_.log->high_watermark();
}

void Partition::become_leader(const LocalReplica& replica, base::MonoTime now) {
  if (has_failed_ || replica.leader_epoch < replica_.leader_epoch) return;
  // A new topic starts in epoch 0, so a loss that is noted then belongs to a deleted topic of the same name.
  if (replica_.log->is_missing_records() && replica.replicas.size() > 1 &&
      replica.leader_epoch > kafka::LeaderEpoch(0) && !replica_.config.is_unclean_election_enabled) {
    return refuse_leadership(replica);
  }
  replica_.log->forget_missing_records();
  const bool is_new_epoch = role() != Role::kLeader || replica.leader_epoch > replica_.leader_epoch;
  // The controller's answer to a proposal may have told it already.
  if (!is_new_epoch && replica.partition_epoch <= replica_.partition_epoch) return;
  replica_.partition_epoch = replica.partition_epoch;
  replica_.leader = replica_.self;
  // A reassignment can raise the epoch during a handover. Another broker may have led in a skipped epoch.
  const bool has_kept_leading =
      role() == Role::kLeader && replica.leader_epoch.value() - 1 == replica_.leader_epoch.value();
  Leader& leader = role() == Role::kLeader ? *as_leader() : role_.emplace<Leader>(replica_, *context_);
  if (is_new_epoch) {
    replica_.leader_epoch = replica.leader_epoch;
    if (!replica_.flush_gate) replica_.flush_gate = inherited_flush_gate(*replica_.log);
    leader.begin_epoch(replica, has_kept_leading, now);
    announce_leader();
  } else {
    leader.update(replica);
  }
  leader.advance_high_watermark(now);
  leader.acknowledgements().keep_mark(now);
  leader.answer_low_watermark_waiters();
}

void Partition::refuse_leadership(const LocalReplica& replica) {
  if (replica.leader_epoch > replica_.leader_epoch) {
    logger.error(
        "Partition {} is offline: this replica was elected leader, but it lost committed records, and its "
        "followers "
        "would delete their copies. Stop this broker and run an unclean leader election to elect another "
        "replica. "
        "To accept the loss instead, delete {}/missing-records and restart this broker.",
        replica_.name, replica_.log->directory());
  }
  replica_.partition_epoch = replica.partition_epoch;
  resign(Role::kOffline, kafka::kNoNode, replica.leader_epoch);
}

void Partition::follow(const LocalReplica& replica) {
  const bool is_older =
      replica.leader_epoch < replica_.leader_epoch ||
      (replica.leader_epoch == replica_.leader_epoch && replica.partition_epoch < replica_.partition_epoch);
  if (is_older) return;
  const bool has_leader = replica.leader != kafka::kNoNode && !has_failed_;
  const Role role = has_leader ? Role::kFollower : Role::kOffline;
  replica_.partition_epoch = replica.partition_epoch;
  if (role != this->role() || replica.leader != replica_.leader ||
      replica.leader_epoch != replica_.leader_epoch) {
    resign(role, replica.leader, replica.leader_epoch);
    // An epoch that was led here without a record is not where this log agrees with another; drops nothing
    // else.
    if (role == Role::kFollower)
      std::ignore = keep(replica_.log->begin_truncation(replica_.log->log_end_offset(),
                                                        storage::DeletionReason::kDivergence));
  }
  if (auto* follower = std::get_if<Follower>(&role_)) follower->update(replica);
}

void Partition::resign(Role role, kafka::NodeId leader, kafka::LeaderEpoch epoch) {
  BASE_ASSERT(role != Role::kLeader, "a partition resigns to follow or to be offline");
  if (Leader* former = as_leader()) {
    if (!has_failed_) former->acknowledgements().resign(leader, epoch);
    former->fail_waiters(has_failed_ ? ErrorCode::kKafkaStorageError : ErrorCode::kNotLeaderOrFollower);
  }
  if (role == Role::kFollower) {
    role_.emplace<Follower>(replica_);
  } else {
    role_.emplace<Offline>();
  }
  replica_.leader = leader;
  replica_.leader_epoch = std::max(replica_.leader_epoch, epoch);
  replica_.flush_gate = role == Role::kFollower ? inherited_flush_gate(*replica_.log) : std::nullopt;
  replica_.changes.notify_all();
  announce_leader();
}

void Partition::announce_leader() {
  if (context_->unsettled != nullptr)
    context_->unsettled->set_leader(replica_.key, replica_.leader, replica_.leader_epoch);
}

void Partition::set_config(PartitionConfig config) {
  replica_.config = std::move(config);
  replica_.log.mark_changed();
  replica_.changes.notify_fetcher();
  if (Leader* leader = as_leader()) leader->reconsider_followers();
}

void Partition::set_peers(PeersPtr peers, base::MonoTime now) {
  replica_.peers = std::move(peers);
  replica_.changes.announce_replica_change();
  if (Leader* leader = as_leader()) {
    leader->reconsider_followers();
    // Otherwise every sweep would visit every quiet partition after each change of a broker.
    if (replica_.stored().high_watermark() < replica_.stored().log_end_offset())
      leader->advance_high_watermark(now);
    leader->answer_low_watermark_waiters();
  }
}

std::unique_ptr<storage::Log> Partition::release_log() {
  if (!replica_.log) return nullptr;
  resign(Role::kOffline, replica_.leader, replica_.leader_epoch);
  replica_.changes.close();
  return replica_.log.release();
}

ErrorCode Partition::check_leader(kafka::LeaderEpoch current_leader_epoch) const {
  if (has_failed_) return ErrorCode::kKafkaStorageError;
  if (current_leader_epoch != kafka::kNoLeaderEpoch) {
    if (current_leader_epoch < replica_.leader_epoch) return ErrorCode::kFencedLeaderEpoch;
    if (current_leader_epoch > replica_.leader_epoch) return ErrorCode::kUnknownLeaderEpoch;
  }
  return role() == Role::kLeader ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

bool Partition::hand_over(kafka::LeaderEpoch epoch, kafka::NodeId successor, base::MonoTime until) {
  if (epoch != replica_.leader_epoch) return false;
  // A replica that has refused or given up the leadership has nothing to hand over.
  return role() != Role::kLeader || as_leader()->hand_over(successor, until);
}

std::optional<AppendOutcome> Partition::refuse_append(const AppendRequest& request) const {
  const ErrorCode error = check_leader(kafka::kNoLeaderEpoch);
  if (error != ErrorCode::kNone) return AppendOutcome{.error = error};
  return refusal_of(request, replica_, as_leader()->isr());
}

template <typename Append>
AppendOutcome Partition::append_as_leader(base::MonoTime now, std::int64_t wall_ms, Append append) {
  const ErrorCode error = check_leader(kafka::kNoLeaderEpoch);
  if (error != ErrorCode::kNone) return {.error = error};
  Appender::Result outcome = append(Appender(replica_, *as_leader(), now, wall_ms));
  if (outcome) return std::move(*outcome);
  fail(outcome.error());
  return {.error = ErrorCode::kKafkaStorageError};
}

AppendOutcome Partition::append(const AppendRequest& request, kafka::Decompressor& decompressor,
                                base::MonoTime now, std::int64_t wall_ms) {
  return append_as_leader(now, wall_ms,
                          [&](Appender appender) { return appender.append(request, decompressor); });
}

AppendOutcome Partition::append_checked(const AppendRequest& request, kafka::RecordVerdict verdict,
                                        base::MonoTime now, std::int64_t wall_ms) {
  return append_as_leader(
      now, wall_ms, [&](Appender appender) { return appender.append_checked(request, std::move(verdict)); });
}

AppendOutcome Partition::append_marker(const TransactionMarker& marker, base::MonoTime now,
                                       std::int64_t wall_ms) {
  return append_as_leader(now, wall_ms, [&](Appender appender) { return appender.append_marker(marker); });
}

void Partition::end_shared_write(base::MonoTime now) {
  if (!replica_.log->is_holding_writes()) return;
  if (const auto written = replica_.log->write_held(); !written) return fail(written.error());
  if (Leader* leader = as_leader()) leader->advance_high_watermark(now);
}

storage::FlushJob Partition::begin_flush() {
  BASE_ASSERT(is_flush_wanted(), "no flush is wanted");
  is_flushing_ = true;
  return replica_.log->make_flush_job(
      std::exchange(idle_flush_, std::nullopt).value_or(storage::Log::RestartPoint::kWhenDue));
}

void Partition::end_flush(const storage::FlushJob& job, const base::Result<>& outcome, base::MonoTime now,
                          std::int64_t wall_ms) {
  is_flushing_ = false;
  replica_.log->finish_flush(job, outcome);
  if (!outcome) return fail(outcome.error());
  if (!replica_.flush_gate) return;  // Resigned meanwhile.
  // What was appended while the flush ran may want one of its own.
  const bool is_due_again =
      replica_.log->recovery_point() < replica_.log->log_end_offset() && replica_.log->is_flush_due(wall_ms);
  replica_.flush_gate = is_due_again ? std::optional(job.target()) : std::nullopt;
  if (Leader* leader = as_leader()) leader->advance_high_watermark(now);
}

void Partition::want_flush_if_due(std::int64_t wall_ms) {
  if (replica_.flush_gate || !replica_.log->is_flush_due(wall_ms)) return;
  if (role() == Role::kLeader) {
    // What is visible stays so; only appends from here on wait.
    replica_.flush_gate = replica_.log->log_end_offset();
  } else if (!idle_flush_ && !is_flushing_) {
    // A follower has already acknowledged these records, so it keeps fetching.
    idle_flush_ = storage::Log::RestartPoint::kWhenDue;
  }
}

bool Partition::look_after_idle(bool are_files_scarce) {
  const storage::Log& stored = *std::as_const(replica_.log);
  const Offset end = stored.log_end_offset();
  if (std::exchange(end_looked_at_, end) != end) return false;
  const bool may_rest = are_files_scarce && !replica_.has_coordinator;
  if (stored.bytes_to_recover() >= kRecoveredBytesMax) {
    idle_flush_ = storage::Log::RestartPoint::kNow;
  } else if (may_rest && !stored.is_flushed()) {
    idle_flush_ = storage::Log::RestartPoint::kWhenDue;
  }
  return may_rest;
}

void Partition::fail(const base::Error& error) {
  if (has_failed_) return;
  logger.error("Taking partition {} offline on this broker after a storage error: {}", replica_.name,
               error.what());
  has_failed_ = true;
  replica_.log->fail(error);
  resign(Role::kOffline, replica_.leader, replica_.leader_epoch);
  if (failure_listener_) failure_listener_(error);
}

// An I/O error takes the partition offline, as does damage that a truncation has met. Anything else left the
// log as it was.
base::Result<> Partition::keep(base::Result<> done) {
  if (done) return done;
  if (done.error().code() == base::Errc::kIo || replica_.log->is_poisoned()) fail(done.error());
  return done;
}

DeleteOutcome Partition::delete_records(Offset before) {
  const ErrorCode error = check_leader(kafka::kNoLeaderEpoch);
  return error == ErrorCode::kNone ? as_leader()->delete_records(before) : DeleteOutcome{.error = error};
}

base::Result<> Partition::truncate_expired_tail(std::int64_t wall_ms) {
  if (role() != Role::kFollower || is_retention_paused_) return {};
  return run_as_follower(&Follower::truncate_expired_tail, wall_ms);
}

base::Result<std::size_t> Partition::apply_retention(std::int64_t wall_ms) {
  was_retention_skipped_ = is_retention_paused_;
  if (is_retention_paused_) return 0;
  const Offset before = replica_.log->log_start_offset();
  base::Result<std::size_t> dropped = replica_.log->apply_retention(wall_ms);
  if (replica_.log->log_start_offset() != before) replica_.changes.notify_all();
  return dropped;
}

base::Result<> Partition::expire_remote_offsets(Offset log_start, storage::DeletionReason reason) {
  TRY(replica_.log->increment_log_start_offset(log_start, reason));
  replica_.changes.notify_all();
  return {};
}

void Partition::forget_remote_offsets() {
  if (replica_.log->log_start_offset() == replica_.log->local_start_offset()) return;
  logger.info("Raising the log start offset of {} from {} to {}, where its local log begins", replica_.name,
              replica_.log->log_start_offset(), replica_.log->local_start_offset());
  replica_.log->forget_remote_offsets();
  replica_.changes.notify_all();
}

base::Result<> Partition::resume_retention(std::int64_t wall_ms) {
  is_retention_paused_ = false;
  if (!was_retention_skipped_) return {};
  const auto dropped = apply_retention(wall_ms);
  return dropped ? base::Result<>{} : keep(base::fail(dropped.error()));
}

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
                                    .skips_tail_cache = request.skips_tail_cache,
                                    .bytes_min = request.bytes_min};
  if (is_remote) {
    outcome.remote = std::make_unique<RemoteRead>(wanted, stamp());
    return outcome;
  }
  auto result = replica_.log->read_cached(wanted);
  if (!result) {
    outcome.error = read_error(result.error());
  } else if (*result) {
    take_read_result(std::move(**result), wanted, replica_.stored(), outcome);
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
    take_read_result(std::move(*result), cold->request, replica_.stored(), outcome);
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
    take_read_result(std::move(*result), remote->request, replica_.stored(), outcome);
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
