#include "broker/replication/partition.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>  // Ids in log lines.

#include "broker/replication/logger.h"

namespace penstock::replication {

using kafka::ErrorCode;
using kafka::Offset;

namespace {
// Less than that of an idle log is looked through sooner than files are written for it.
constexpr std::int64_t kRecoveredBytesMax = 64 << 10;
}  // namespace

namespace {

// A restart or an earlier role can leave unsynced records behind. flush.messages applies to them too.
std::optional<Offset> inherited_flush_gate(const storage::Log& log) {
  if (log.log_end_offset() - log.recovery_point() < std::max<std::int64_t>(log.config().flush_messages, 1))
    return std::nullopt;
  return log.recovery_point();
}

}  // namespace

Partition::Partition(PartitionKey key, std::string name, kafka::NodeId self,
                     std::unique_ptr<storage::Log> log, PartitionConfig config)
    : key_(key),
      name_(std::move(name)),
      self_(self),
      log_(std::move(log)),
      config_(std::move(config)),
      end_on_trust_(log_->log_end_offset()),
      stable_offset_(log_->last_stable_offset()) {}

Partition::~Partition() { release_log(); }

Offset Partition::high_watermark() const { return log_->high_watermark(); }
Offset Partition::log_start_offset() const { return log_->log_start_offset(); }
Offset Partition::log_end_offset() const { return log_->log_end_offset(); }

Offset Partition::readable_end(Isolation isolation) const {
  switch (isolation) {
    case Isolation::kReadUncommitted:
      return log_->high_watermark();
    case Isolation::kReadCommitted:
      return log_->last_stable_offset();
    case Isolation::kLogEnd:
      return log_->log_end_offset();
  }
  return log_->high_watermark();
}

void Partition::become_leader(const LocalReplica& replica, base::MonoTime now) {
  if (replica.is_leader_recovering) unclean_epoch_ = replica.leader_epoch;
  if (has_failed_ || replica.leader_epoch < leader_epoch_) return;
  // A new topic starts in epoch 0, so a loss that is noted then belongs to a deleted topic of the same name.
  if (log_->is_missing_records() && replica.replicas.size() > 1 &&
      replica.leader_epoch > kafka::LeaderEpoch(0) && !config_.is_unclean_election_enabled) {
    return refuse_leadership(replica);
  }
  log_->forget_missing_records();
  const bool is_new_epoch = role_ != Role::kLeader || replica.leader_epoch > leader_epoch_;
  // The controller's answer to a proposal may have told it already.
  if (!is_new_epoch && replica.partition_epoch <= partition_epoch_) return;
  partition_epoch_ = replica.partition_epoch;
  leader_ = self_;
  if (is_new_epoch) {
    // A reassignment can raise the epoch during a handover. Another broker may have led in a skipped epoch.
    const bool has_kept_leading =
        role_ == Role::kLeader && replica.leader_epoch.value() - 1 == leader_epoch_.value();
    leader_epoch_ = replica.leader_epoch;
    epoch_start_offset_ = log_->log_end_offset();
    if (!has_kept_leading) acknowledged_end_ = epoch_start_offset_;
    log_->assign_epoch_start(leader_epoch_);
    if (!flush_gate_) flush_gate_ = inherited_flush_gate(*log_);
    const IsrState previous = std::exchange(isr_, IsrState(self_, replica, now));
    if (has_kept_leading) isr_.keep_successors(previous);
    isr_proposal_.reset();
    isr_growth_at_ = now;
    const bool was_leader = std::exchange(role_, Role::kLeader) == Role::kLeader;
    // An append of the epoch before may be lost with it; whoever waits asks again.
    if (was_leader) fail_commit_waiters(ErrorCode::kNotLeaderOrFollower);
    notify_all();
    logger.debug("Became leader of partition {} at offset {} in leader epoch {}", name_, epoch_start_offset_,
                 leader_epoch_);
  } else {
    isr_.update(self_, replica);
    announce_replica_change();
    isr_proposal_.reset();
  }
  advance_high_watermark(now);
  answer_low_watermark_waiters();
}

void Partition::refuse_leadership(const LocalReplica& replica) {
  if (replica.leader_epoch > leader_epoch_) {
    logger.error(
        "Partition {} is offline: this replica was elected leader, but it lost committed records, and its "
        "followers "
        "would delete their copies. Stop this broker and run an unclean leader election to elect another "
        "replica. "
        "To accept the loss instead, delete {}/missing-records and restart this broker.",
        name_, log_->directory());
  }
  partition_epoch_ = replica.partition_epoch;
  resign(Role::kOffline, kafka::kNoNode, replica.leader_epoch);
}

void Partition::follow(const LocalReplica& replica) {
  if (replica.is_leader_recovering) unclean_epoch_ = replica.leader_epoch;
  const bool is_older = replica.leader_epoch < leader_epoch_ ||
                        (replica.leader_epoch == leader_epoch_ && replica.partition_epoch < partition_epoch_);
  if (is_older) return;
  const bool has_leader = replica.leader != kafka::kNoNode && !has_failed_;
  const Role role = has_leader ? Role::kFollower : Role::kOffline;
  partition_epoch_ = replica.partition_epoch;
  is_dispensable_ = replica.is_dispensable;
  const bool was_in_isr = std::exchange(is_listed_in_isr_, std::ranges::count(replica.isr, self_) > 0);
  if (was_in_isr && is_out_of_sync_follower()) notify_all();
  if (role == role_ && replica.leader == leader_ && replica.leader_epoch == leader_epoch_) return;
  // A producer would duplicate the records that the next leader already has.
  while (!replication_waiters_.is_empty() && replica.leader_epoch.value() == leader_epoch_.value() + 1 &&
         replication_waiters_.front()->required <= isr_.end_offset_of(replica.leader))
    replication_waiters_.pop_front()->on_commit(ErrorCode::kNone);
  resign(role, replica.leader, replica.leader_epoch);
  // An epoch that was led here without a record is not where this log agrees with another; drops nothing
  // else.
  if (role == Role::kFollower)
    std::ignore = keep(log_->begin_truncation(log_->log_end_offset(), storage::DeletionReason::kDivergence));
}

void Partition::resign(Role role, kafka::NodeId leader, kafka::LeaderEpoch epoch) {
  BASE_ASSERT(role != Role::kLeader, "a partition resigns to follow or to be offline");
  role_ = role;
  leader_ = leader;
  leader_epoch_ = std::max(leader_epoch_, epoch);
  flush_gate_ = role == Role::kFollower ? inherited_flush_gate(*log_) : std::nullopt;
  isr_proposal_.reset();
  fail_commit_waiters(has_failed_ ? ErrorCode::kKafkaStorageError : ErrorCode::kNotLeaderOrFollower);
  notify_all();
}

void Partition::set_config(PartitionConfig config) {
  config_ = std::move(config);
  log_.mark_changed();
  notify_fetcher();
}

void Partition::set_peers(PeersPtr peers, base::MonoTime now) {
  peers_ = std::move(peers);
  announce_replica_change();
  advance_high_watermark(now);
  answer_low_watermark_waiters();
}

std::unique_ptr<storage::Log> Partition::release_log() {
  if (!log_) return nullptr;
  resign(Role::kOffline, leader_, leader_epoch_);
  while (ChangeWaiter* waiter = change_waiters_.pop_front()) waiter->on_change(0, true);
  return log_.release();
}

ErrorCode Partition::check_leader(kafka::LeaderEpoch current_leader_epoch) const {
  if (has_failed_) return ErrorCode::kKafkaStorageError;
  if (current_leader_epoch != kafka::kNoLeaderEpoch) {
    if (current_leader_epoch < leader_epoch_) return ErrorCode::kFencedLeaderEpoch;
    if (current_leader_epoch > leader_epoch_) return ErrorCode::kUnknownLeaderEpoch;
  }
  return role_ == Role::kLeader ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

void Partition::advance_high_watermark(base::MonoTime now) {
  if (role_ != Role::kLeader) return;
  answer_replication_waiters(now);
  const auto committed = isr_.committed(log_->log_end_offset(), config_.min_insync_replicas, now,
                                        config_.replica_lag_max, peers_.get());
  if (!committed) return;
  const Offset target = flush_gate_ ? std::min(*committed, *flush_gate_) : *committed;
  if (target <= log_->high_watermark()) return;
  log_->set_high_watermark(target);
  answer_commit_waiters();
  announce_committed();
}

// Behind the first offset of an open transaction nobody reads who wants committed records only. What its end
// sets free may be more than the marker, and is known only when nothing is held back any more; too much wakes
// them in vain, too little would let them wait.
void Partition::announce_committed() {
  // What is committed in several steps was announced with the first. Who reads that and waits again hears of
  // the next.
  const std::int64_t bytes = std::max<std::int64_t>(std::exchange(bytes_not_announced_, 0), 1);
  bytes_not_stable_ += bytes;
  const Offset stable = log_->last_stable_offset();
  const std::int64_t stable_bytes = std::exchange(stable_offset_, stable) != stable ? bytes_not_stable_ : 0;
  if (stable == log_->high_watermark()) bytes_not_stable_ = 0;
  notify(Readers::kOfCommitted, bytes, stable_bytes, false);
}

ErrorCode Partition::commit_verdict() const {
  return isr_.may_have_enough(config_.min_insync_replicas) ? ErrorCode::kNone
                                                           : ErrorCode::kNotEnoughReplicasAfterAppend;
}

void Partition::wait_commit(CommitWaiter& waiter) {
  BASE_ASSERT(role_ == Role::kLeader && !is_committed(waiter.required), "nothing to wait for");
  commit_waiters_.insert_by(waiter, [](const CommitWaiter& w) { return w.required; });
}

void Partition::wait_flush(CommitWaiter& waiter) {
  BASE_ASSERT(flush_gate_.has_value(), "no flush is wanted");
  flush_waiters_.insert_by(waiter, [](const CommitWaiter& w) { return w.required; });
}

void Partition::answer_commit_waiters() {
  const Offset committed = log_->high_watermark();
  while (!commit_waiters_.is_empty() && commit_waiters_.front()->required <= committed) {
    commit_waiters_.pop_front()->on_commit(commit_verdict());
  }
}

void Partition::answer_flush_waiters(Offset flushed) {
  while (!flush_waiters_.is_empty() && flush_waiters_.front()->required <= flushed) {
    flush_waiters_.pop_front()->on_commit(ErrorCode::kNone);
  }
}

void Partition::fail_commit_waiters(ErrorCode error) {
  while (CommitWaiter* waiter = commit_waiters_.pop_front()) waiter->on_commit(error);
  while (CommitWaiter* waiter = replication_waiters_.pop_front()) waiter->on_commit(error);
  while (CommitWaiter* waiter = flush_waiters_.pop_front()) waiter->on_commit(error);
  while (CommitWaiter* waiter = low_watermark_waiters_.pop_front()) waiter->on_commit(error);
}

void Partition::notify(Readers readers, std::int64_t bytes, std::int64_t stable_bytes, bool must_answer) {
  change_waiters_.for_each([&](ChangeWaiter& waiter) {
    const Readers kind = waiter.isolation == Isolation::kLogEnd ? Readers::kOfLogEnd : Readers::kOfCommitted;
    if (readers == Readers::kAll || readers == kind) {
      waiter.bytes_seen += waiter.isolation == Isolation::kReadCommitted ? stable_bytes : bytes;
      if (!must_answer && waiter.bytes_seen < waiter.bytes_wanted) return;
      waiter.on_change(std::exchange(waiter.bytes_seen, 0), must_answer);
    } else if (readers == Readers::kOfCommitted && waiter.hears_of_commits) {
      waiter.on_change(0, true);
    }
  });
}

void Partition::notify_all() {
  notify_fetcher();
  notify(Readers::kAll, 0, 0, true);
}

void Partition::notify_fetcher() {
  if (const auto changed = std::exchange(fetcher_changes_, {}).lock()) changed->insert(key_);
}

storage::FlushJob Partition::begin_flush() {
  BASE_ASSERT(is_flush_wanted(), "no flush is wanted");
  is_flushing_ = true;
  return log_->make_flush_job(
      std::exchange(idle_flush_, std::nullopt).value_or(storage::Log::RestartPoint::kWhenDue));
}

void Partition::end_flush(const storage::FlushJob& job, const base::Result<>& outcome, base::MonoTime now,
                          std::int64_t wall_ms) {
  is_flushing_ = false;
  log_->finish_flush(job, outcome);
  if (!outcome) return fail(outcome.error());
  if (!flush_gate_) return;  // Resigned meanwhile.
  // What was appended while the flush ran may want one of its own.
  const bool is_due_again = log_->recovery_point() < log_->log_end_offset() && log_->is_flush_due(wall_ms);
  flush_gate_ = is_due_again ? std::optional(job.target()) : std::nullopt;
  answer_flush_waiters(is_due_again ? job.target() : log_->log_end_offset());
  advance_high_watermark(now);
}

void Partition::want_flush_if_due(std::int64_t wall_ms) {
  if (flush_gate_ || !log_->is_flush_due(wall_ms)) return;
  if (role_ == Role::kLeader) {
    // What is visible stays so; only appends from here on wait.
    flush_gate_ = log_->log_end_offset();
  } else if (!idle_flush_ && !is_flushing_) {
    // A follower has already acknowledged these records, so it keeps fetching.
    idle_flush_ = storage::Log::RestartPoint::kWhenDue;
  }
}

bool Partition::look_after_idle(bool are_files_scarce) {
  const storage::Log& stored = *std::as_const(log_);
  const Offset end = stored.log_end_offset();
  if (std::exchange(end_looked_at_, end) != end) return false;
  const bool may_rest = are_files_scarce && !has_coordinator_;
  if (stored.bytes_to_recover() >= kRecoveredBytesMax) {
    idle_flush_ = storage::Log::RestartPoint::kNow;
  } else if (may_rest && !stored.is_flushed()) {
    idle_flush_ = storage::Log::RestartPoint::kWhenDue;
  }
  return may_rest;
}

void Partition::fail(const base::Error& error) {
  if (has_failed_) return;
  logger.error("Taking partition {} offline on this broker after a storage error: {}", name_, error.what());
  has_failed_ = true;
  log_->fail(error);
  resign(Role::kOffline, leader_, leader_epoch_);
  if (failure_listener_) failure_listener_(error);
}

Partition::DeleteOutcome Partition::delete_records(Offset before) {
  if (const ErrorCode error = check_leader(kafka::kNoLeaderEpoch); error != ErrorCode::kNone) {
    return {.error = error};
  }
  if (!config_.is_deletion_allowed) return {.error = ErrorCode::kPolicyViolation};
  const Offset target = before == Offset(-1) ? log_->high_watermark() : before;
  if (target < Offset(0) || target > log_->high_watermark()) return {.error = ErrorCode::kOffsetOutOfRange};
  if (auto moved = log_->increment_log_start_offset(target, storage::DeletionReason::kDeleteRecords);
      !moved) {
    return {.error = moved.error().code() == base::Errc::kOutOfRange ? ErrorCode::kOffsetOutOfRange
                                                                     : ErrorCode::kKafkaStorageError};
  }
  notify_all();
  return {.low_watermark = low_watermark()};
}

Offset Partition::low_watermark() const { return isr_.low_watermark(log_->log_start_offset(), peers_.get()); }

void Partition::wait_low_watermark(CommitWaiter& waiter) {
  BASE_ASSERT(role_ == Role::kLeader && low_watermark() < waiter.required, "nothing to wait for");
  low_watermark_waiters_.insert_by(waiter, [](const CommitWaiter& w) { return w.required; });
}

void Partition::answer_low_watermark_waiters() {
  if (low_watermark_waiters_.is_empty()) return;
  const Offset low = low_watermark();
  while (!low_watermark_waiters_.is_empty() && low_watermark_waiters_.front()->required <= low) {
    low_watermark_waiters_.pop_front()->on_commit(ErrorCode::kNone);
  }
}

base::Result<std::size_t> Partition::apply_retention(std::int64_t wall_ms) {
  was_retention_skipped_ = is_retention_paused_;
  if (is_retention_paused_) return 0;
  const Offset before = log_->log_start_offset();
  base::Result<std::size_t> dropped = log_->apply_retention(wall_ms);
  if (log_->log_start_offset() != before) notify_all();
  return dropped;
}

base::Result<> Partition::expire_remote_offsets(Offset log_start, storage::DeletionReason reason) {
  TRY(log_->increment_log_start_offset(log_start, reason));
  notify_all();
  return {};
}

void Partition::forget_remote_offsets() {
  if (log_->log_start_offset() == log_->local_start_offset()) return;
  logger.info("Raising the log start offset of {} from {} to {}, where its local log begins", name_,
              log_->log_start_offset(), log_->local_start_offset());
  log_->forget_remote_offsets();
  notify_all();
}

base::Result<> Partition::resume_retention(std::int64_t wall_ms) {
  is_retention_paused_ = false;
  if (!was_retention_skipped_) return {};
  const auto dropped = apply_retention(wall_ms);
  return dropped ? base::Result<>{} : keep(base::fail(dropped.error()));
}

}  // namespace penstock::replication
