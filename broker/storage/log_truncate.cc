// Dropping records from either end of a Log.
#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"
#include "broker/storage/log_copy.h"
#include "broker/storage/log_state.h"
#include "broker/storage/logger.h"
#include "broker/storage/tiered_start.h"
#include "broker/storage/truncation.h"

namespace penstock::storage {

namespace {

// What the state says of batches after `offset`.
void cut_state(LogState& s, Offset offset) {
  s.files->generation = next_log_generation();
  if (offset < s.high_watermark) s.committed_generation = next_log_generation();
  s.log_end = offset;
  s.log_start = std::min(s.log_start, offset);
  s.local_start = std::min(s.local_start, offset);
  s.high_watermark = std::min(s.high_watermark, offset);
  if (s.cleaned_until) s.cleaned_until = std::min(*s.cleaned_until, offset);
  s.tail.truncate_to(offset);
  if (s.epochs.truncate_from_end(offset)) s.jobs.push_back(s.epochs.save());
}

// Sets the state to that of an empty log at `offset`.
void restart_state(LogState& s, Offset offset) {
  s.flushed.truncate_to(offset, Offset{0});
  s.flushed.set_recovery_point(offset);
  cut_state(s, offset);
  s.committed_generation = next_log_generation();
  s.log_start = s.local_start = s.log_end = s.high_watermark = offset;
  s.tail.clear();
  s.epochs.clear();
  s.producers.clear();
  s.producers.set_end_offset(offset);
}

Truncation::Plan plan_for(LogState& s, Offset offset, DeletionReason reason) {
  return {.files = s.files,
          .changes = s.changes,
          .offset = offset,
          .kept = {},
          .last = nullptr,
          .file = nullptr,
          .dropped = {},
          .snapshots = s.snapshots.offsets(),
          .has_producer_state = s.options.has_producer_state,
          // Unclean recovery relies on the last leader having no diverged records. Raft flushes its own log.
          .is_synced = reason == DeletionReason::kDivergence && !s.options.is_quorum_log,
          .producers = s.producers.begin_rebuild(),
          .high_watermark = std::min(s.high_watermark, offset)};
}

// The truncation swaps the files, creates the active segment and rebuilds the producers from the copy. The
// recovery point stays, so that a start finds the copy's leader epochs even if their file was not written.
void replace_with_copy(LogState& s, const LogCopy& copy) {
  BASE_ASSERT(copy.end() > s.log_end, "a copy covers all of the log that it replaces");
  std::vector<SegmentPtr> old = s.sealed.replace(0, s.sealed.size(), copy.segments());
  old.push_back(s.active.snapshot());
  std::vector<Offset> old_bases(old.size());
  std::ranges::transform(old, old_bases.begin(), &Segment::base);
  Truncation::Plan plan = plan_for(s, copy.end(), DeletionReason::kRepair);
  plan.kept = s.sealed;
  s.flushed.truncate_to(s.log_end, Offset{0});
  for (const LeaderEpochCache::Entry& entry : copy.epochs().entries()) {
    if (entry.start >= s.log_end) s.epochs.assign(entry.epoch, entry.start);
  }
  cut_state(s, copy.end());
  s.committed_generation = next_log_generation();
  s.tail.clear();
  s.producers.clear();
  s.producers.set_end_offset(copy.end());
  s.truncation = std::make_shared<Truncation>(std::move(plan));
  s.changes->swap(std::move(old), copy.segments(), SegmentChanges::Snapshots::kRemove);
  s.jobs.push_back(
      {fmt::format("failed to remove the old segments of {} after refetching the log", s.options.directory),
       [pending = s.changes, bases = std::move(old_bases)] { return pending->remove_deleted(bases); }});
}

}  // namespace

base::Result<> Log::begin_truncation(Offset offset, DeletionReason reason) {
  LogState& s = *state_;
  TRY(s.check_usable());
  if (offset >= s.log_end) {
    // The leader may disagree about an epoch that begins at our end.
    s.epochs.truncate_from_end(offset);
    return {};
  }
  TRY(finish_truncation());
  // The producer state at an offset in remote storage is not known here. Restarting at that offset would also
  // raise the log start, and this replica would delete the remote segments below it if it became the leader.
  if (s.log_start <= offset && offset < s.local_start) return begin_anew(s.log_start, reason);
  if (offset < s.first_base()) return begin_anew(offset, reason);
  TRY(s.admit(reason, DeletionKind::kTail, offset, s.log_end));
  Truncation::Plan plan = plan_for(s, offset, reason);
  plan.last = s.active.snapshot();
  plan.file = s.active.file();
  if (offset < s.active.base()) {
    const std::size_t kept = s.sealed.count_until(offset);
    plan.dropped = s.sealed.replace(kept, s.sealed.size() - kept);
    plan.dropped.push_back(std::move(plan.last));
    plan.last = s.sealed.replace(kept - 1, 1).front();
    plan.file = nullptr;
  }
  plan.kept = s.sealed;
  s.flushed.truncate_to(offset, plan.last->base());
  cut_state(s, offset);
  s.truncation = std::make_shared<Truncation>(std::move(plan));
  return {};
}

base::Result<> Log::begin_anew(Offset offset, DeletionReason reason, const LogCopy* copy) {
  LogState& s = *state_;
  TRY(finish_truncation());
  TRY(s.check_usable());
  if (s.log_start < s.log_end) TRY(s.admit(reason, DeletionKind::kAll, s.log_start, s.log_end));
  logger.info("Discarding the contents of log {} and restarting it at offset {}", s.options.directory,
              offset);
  if (copy != nullptr) {
    replace_with_copy(s, *copy);
    return {};
  }
  if (s.sealed.empty() && s.active.size_bytes() == 0 && s.snapshots.offsets().empty() &&
      s.changes->is_empty()) {
    TRY(s.roll_to(offset, 0));  // Nothing but another name for its file.
  } else {
    Truncation::Plan plan = plan_for(s, offset, reason);
    plan.dropped = s.sealed.replace(0, s.sealed.size());
    plan.dropped.push_back(s.active.snapshot());
    s.truncation = std::make_shared<Truncation>(std::move(plan));
  }
  restart_state(s, offset);
  s.jobs.push_back(s.epochs.save());
  return {};
}

base::Result<> Log::begin_after_remote(TieredStart start) {
  LogState& s = *state_;
  const Offset offset = start.local_start;
  TRY(finish_truncation());
  TRY(s.check_usable());
  if (!s.config.is_tiered || offset <= s.log_end || offset < start.log_start) {
    return base::fail(base::Errc::kConflict,
                      fmt::format("log {} cannot continue at offset {}: it is not tiered, or ends later",
                                  s.options.directory, offset));
  }
  TRY(ProducerState::of_open_transactions().load_snapshot(start.producer_snapshot, offset));
  if (s.local_start < s.log_end)
    TRY(s.admit(DeletionReason::kLeaderLogStart, DeletionKind::kAll, s.local_start, s.log_end));
  if (!start.is_gapless) TRY(s.expect_gaps());
  Truncation::Plan plan = plan_for(s, offset, DeletionReason::kLeaderLogStart);
  plan.dropped = s.sealed.replace(0, s.sealed.size());
  plan.dropped.push_back(s.active.snapshot());
  restart_state(s, offset);
  s.log_start = start.log_start;
  start.epochs.truncate_from_end(offset);
  start.epochs.truncate_from_start(s.log_start);
  for (const LeaderEpochCache::Entry& entry : start.epochs.entries())
    s.epochs.assign(entry.epoch, entry.start);
  plan.seed = Truncation::Seed{std::move(start.producer_snapshot), s.epochs.save()};
  s.truncation = std::make_shared<Truncation>(std::move(plan));
  return {};
}

bool Log::is_truncating() const { return state_->truncation != nullptr; }
std::shared_ptr<Truncation> Log::truncation() const { return state_->truncation; }

base::Result<> Log::finish_truncation() {
  LogState& s = *state_;
  if (!s.truncation) return {};
  const std::shared_ptr<Truncation> done = std::exchange(s.truncation, nullptr);
  // It would go on without its producers, or on another file than it thinks.
  if (auto cut = done->run(); !cut) return s.poisoned_by(cut.error());
  Truncation::Outcome& outcome = **done->outcome_;
  s.files->generation = next_log_generation();  // Views of meanwhile have holes.
  s.active = std::move(outcome.active);
  s.flushed.note_names();
  if (!outcome.dropped.empty())
    s.queue(s.apply_changes(fmt::format("failed to remove the truncated segments of {}", s.options.directory),
                            std::move(outcome.dropped)));
  if (outcome.producers) s.take_producers(std::move(*outcome.producers));
  s.producers.on_log_start(s.log_start);
  return {};
}

base::Result<> Log::truncate_to(Offset offset, DeletionReason reason) {
  TRY(begin_truncation(offset, reason));
  return finish_truncation();
}

base::Result<> Log::truncate_fully_and_start_at(Offset offset, DeletionReason reason) {
  TRY(begin_anew(offset, reason));
  return finish_truncation();
}

base::Result<> Log::increment_log_start_offset(Offset offset, DeletionReason reason) {
  LogState& s = *state_;
  TRY(s.check_usable());
  if (offset <= s.log_start) return {};
  TRY(s.admit(reason, DeletionKind::kHead, s.log_start, offset));
  s.local_start = std::max(s.local_start, offset);
  s.log_start = offset;
  if (!s.config.is_tiered && s.epochs.truncate_from_start(offset)) s.jobs.push_back(s.epochs.save());
  s.producers.on_log_start(offset);
  return {};
}

void Log::note_log_start_saved(Offset saved) {
  LogState& s = *state_;
  if (s.epochs.truncate_from_start(std::min(saved, s.log_start))) s.jobs.push_back(s.epochs.save());
}

void Log::forget_remote_offsets() {
  LogState& s = *state_;
  if (s.log_start == s.local_start) return;
  s.log_start = s.local_start;
  note_log_start_saved(s.log_start);
  s.producers.on_log_start(s.log_start);
}

}  // namespace penstock::storage
