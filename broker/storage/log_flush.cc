// Durability of a Log: flushing, and the jobs that write its side files.
#include <fmt/format.h>

#include <algorithm>

#include "broker/storage/log_state.h"
#include "broker/storage/logger.h"

namespace penstock::storage {

base::Result<> FlushJob::run() {
  for (const SegmentPtr& segment : sealed_) TRY(segment->save_side_files());
  for (BackgroundJob& job : first_) TRY(job.run());
  for (const auto& file : files_) TRY(file->sync());
  if (is_directory_dirty_) TRY(disk_->sync_directory(directory_));
  return last_ ? last_->run() : base::Result<>{};
}

FlushJob Log::make_flush_job(RestartPoint restart_point) {
  LogState& s = *state_;
  FlushJob job;
  job.generation_ = s.files->generation;
  job.target_ = s.flushed.recovery_point();
  if (s.truncation) return job;  // What is there is not what will be.
  job.target_ = s.log_end;
  job.disk_ = &s.files->disk;
  job.directory_ = s.options.directory;
  const bool has_side_files = s.flushed.is_directory_dirty() || s.active.is_aborted_unsaved();
  const bool has_data = s.log_end > s.flushed.recovery_point() || !s.flushed.segments().empty();
  const bool is_point_wanted = restart_point == RestartPoint::kNow;
  if (!has_data && !has_side_files && !(is_point_wanted && bytes_to_recover() > 0)) return job;
  job.is_directory_dirty_ = s.flushed.is_directory_dirty();
  for (const FlushState::Unflushed& waiting : s.flushed.segments()) {
    job.sealed_.push_back(waiting.segment);
    job.files_.push_back(waiting.file);
  }
  job.files_.push_back(s.active.file());
  if (s.epochs.has_changed()) job.first_.push_back(s.epochs.save());
  if (s.active.is_aborted_unsaved()) job.first_.push_back(s.active.save_aborted());
  const bool is_restart_point = s.flushed.take_restart_point(is_point_wanted);
  if (is_restart_point) {
    job.first_.push_back(s.active.save_indexes());
    if (s.options.has_producer_state) job.first_.push_back(s.save_producers(s.log_end));
  }
  if (is_restart_point || !job.sealed_.empty()) job.last_ = s.save_manifest(job.sealed_, is_restart_point);
  return job;
}

void Log::finish_flush(const FlushJob& job, const base::Result<>& outcome) {
  LogState& s = *state_;
  if (!outcome) {
    // After a failed fsync the kernel may have dropped the pages: nothing later can be trusted.
    fail(outcome.error().context("failed to flush " + s.options.directory));
    return;
  }
  if (job.generation_ != s.files->generation) return;  // Truncated meanwhile.
  const bool is_all = job.target_ == s.log_end;
  if (is_all) s.active.aborted_saved();
  s.flushed.note_flushed(job.target_, job.sealed_, is_all);
}

base::Result<> Log::flush() {
  FlushJob job = make_flush_job();
  const base::Result<> outcome = job.run();
  finish_flush(job, outcome);
  return outcome;
}

bool Log::is_flush_due(std::int64_t now_ms) const {
  return state_->flushed.is_due(state_->config, state_->log_end, now_ms);
}

std::vector<BackgroundJob> Log::take_jobs() { return std::exchange(state_->jobs, {}); }

base::Result<> Log::run_jobs() {
  base::Result<> first;
  for (BackgroundJob& job : take_jobs()) {
    auto outcome = job.run();
    if (!outcome && first) first = base::fail(outcome.error().context(job.what));
  }
  return first;
}

void Log::fail(const base::Error& error) {
  if (!state_->poison)
    logger.error("Log {} has failed and rejects further appends: {}", state_->options.directory,
                 error.what());
  (void)state_->poisoned_by(error);
}

bool Log::is_poisoned() const { return state_->poison.has_value(); }

BackgroundJob LogState::save_manifest(std::vector<SegmentPtr> segments, bool is_checkpoint) const {
  // The recovery point says where a topic's log ends, so most active segments need no entry.
  const bool is_active_recorded = options.is_quorum_log || (is_checkpoint && !active.aborted().empty());
  auto write = [log = files, generation = files->generation.load(), segments = std::move(segments),
                last = is_active_recorded ? active.snapshot() : nullptr, end = log_end,
                epoch = epochs.all().latest().value_or(kafka::kNoLeaderEpoch)]() -> base::Result<> {
    const std::lock_guard lock(log->mutex);
    if (log->is_log_gone || log->generation != generation) return {};
    ManifestEntries entries;
    // It may have been sealed and then compacted or deleted meanwhile.
    if (last && !last->files()->is_gone) {
      ManifestEntry& entry = entries[last->base()] = last->manifest_entry();
      entry.end = end;
      entry.epoch = epoch;
    }
    for (const SegmentPtr& segment : segments) {
      if (!segment->files()->is_gone) entries[segment->base()] = segment->manifest_entry();
    }
    return log->manifest.record(entries);
  };
  return {fmt::format("failed to write the segment manifest of {}", options.directory), std::move(write)};
}

BackgroundJob LogState::save_producers(Offset offset) {
  return snapshots.save(producers, offset, [this](Offset known) { return is_segment_base(known); });
}

}  // namespace penstock::storage
