#include "broker/storage/truncation.h"

#include <string_view>
#include <utility>

namespace penstock::storage {

base::Result<> Truncation::run() {
  const std::lock_guard lock(mutex_);
  if (!outcome_) {
    outcome_ = cut();
    // What is dropped is let go of here, where it may wait for the disk.
    plan_ = {};
  }
  if (!*outcome_) return base::fail(outcome_->error());
  return {};
}

base::Result<Truncation::Outcome> Truncation::cut() {
  Outcome outcome;
  {
    // Jobs made before write nothing of what is cut off. One that had begun has ended now.
    const std::lock_guard lock(plan_.files->mutex);
    if (plan_.files->is_log_gone) return base::fail(base::Errc::kConflict, "the log was closed or deleted");
    plan_.files->snapshot_saved.reset();
  }
  for (const SegmentPtr& segment : plan_.dropped) outcome.dropped.push_back(segment->base());
  // Names that may be taken again are free afterwards.
  plan_.changes->remove(std::move(plan_.dropped));
  TRY(plan_.changes->run());
  if (plan_.last) {
    TRY_ASSIGN(outcome.active, ActiveSegment::cut(*plan_.last, std::move(plan_.file), plan_.offset));
  } else {
    if (plan_.seed) TRY(write_seed());
    TRY_ASSIGN(auto file, plan_.files->open_active(plan_.offset, base::OpenMode::kTruncate));
    outcome.active = ActiveSegment(plan_.files, plan_.offset, std::move(file), 0);
  }
  TRY(plan_.seed ? plan_.files->disk.sync_directory(plan_.files->directory) : remove_snapshots());
  if (plan_.is_synced) {
    if (!outcome.dropped.empty()) TRY(plan_.files->disk.sync_directory(plan_.files->directory));
    TRY(outcome.active.file()->sync());
  }
  if (!plan_.has_producer_state) return outcome;
  LogView left;
  left.sealed_segments = plan_.kept;
  left.active = outcome.active.snapshot();
  left.high_watermark = plan_.high_watermark;
  left.log_end = plan_.offset;
  TRY_ASSIGN(outcome.producers, rebuild_producers(left, std::move(plan_.snapshots),
                                                  outcome.active.producers_known_until(plan_.offset),
                                                  std::move(plan_.producers)));
  return outcome;
}

base::Result<> Truncation::write_seed() {
  LogFiles& files = *plan_.files;
  TRY(remove_snapshots());
  TRY(truncate_producer_files(files, Offset{0}, 0));
  // The old segments must not come back in front of the new one.
  TRY(files.disk.sync_directory(files.directory));
  TRY(plan_.seed->save_epochs.run());
  const std::lock_guard lock(files.mutex);
  if (files.is_log_gone) return base::fail(base::Errc::kConflict, "the log was closed or deleted");
  TRY(base::write_file_atomically(files.disk, files.path(plan_.offset, ".snapshot"),
                                  plan_.seed->producer_snapshot));
  plan_.snapshots = {plan_.offset};
  return {};
}

// Of what is cut off; those of a log that begins anew say nothing of what comes. Looks at the directory, as
// one whose removal was left to a job that is outdated now is in no list.
base::Result<> Truncation::remove_snapshots() {
  const Offset kept_until = plan_.last ? plan_.offset : Offset{-1};
  std::erase_if(plan_.snapshots, [&](Offset snapshot) { return snapshot > kept_until; });
  TRY_ASSIGN(const auto entries, plan_.files->disk.list(plan_.files->directory));
  for (const auto& entry : entries) {
    const std::size_t dot = entry.name.find('.');
    if (dot == std::string::npos || entry.name.substr(dot) != ".snapshot") continue;
    const auto snapshot = parse_segment_file_name(std::string_view(entry.name).substr(0, dot));
    if (!snapshot || *snapshot <= kept_until) continue;
    TRY(plan_.files->disk.remove(plan_.files->directory + "/" + entry.name));
  }
  return {};
}

}  // namespace penstock::storage
