// The snapshots beside the log.
#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "broker/raft/logger.h"
#include "broker/raft/snapshot.h"
#include "broker/raft/storage_raft_log.h"

namespace penstock::raft {

std::string StorageRaftLog::snapshot_path(const OffsetAndEpoch& id) const {
  return options_.directory + "/" + snapshot_file_name(id);
}

std::optional<std::int64_t> StorageRaftLog::snapshot_bytes(const OffsetAndEpoch& id) const {
  const SnapshotInfo* info = snapshots_.find(id);
  return info == nullptr ? std::nullopt : std::optional(info->size_bytes);
}

void StorageRaftLog::add_snapshot(const OffsetAndEpoch& id, const SnapshotInfo& info) {
  snapshots_.add(id, info);
  history_.fold_until(id.offset);
}

void StorageRaftLog::add_fetched_snapshot(const OffsetAndEpoch& id, const SnapshotInfo& info,
                                          QuorumRecords quorum) {
  snapshots_.add(id, info);
  fetched_ = Fetched{id, std::move(quorum)};
}

base::Result<> StorageRaftLog::start_at(const OffsetAndEpoch& id) {
  BASE_ASSERT(fetched_ && fetched_->id == id, "the log must start at the last fetched snapshot");
  TRY(log_->truncate_fully_and_start_at(id.offset, storage::DeletionReason::kSnapshot));
  const bool has_voters = fetched_->quorum.voters.has_value();
  history_ = QuorumHistory(std::move(fetched_->quorum), has_voters, options_.static_voters);
  fetched_.reset();
  for (const auto& old : snapshots_.forget_before(id)) unneeded_.push_back(snapshot_path(old));
  return {};
}

base::Result<storage::BackgroundJob> StorageRaftLog::begin_purge(std::int64_t now_ms) {
  TRY(log_->roll(now_ms));
  purge_offset_ = end_offset();
  const std::string path = purge_marker_path();
  return storage::BackgroundJob{"failed to create " + path, [disk = options_.disk, path] {
                                  return base::write_file_atomically(*disk, path, {});
                                }};
}

base::Result<> StorageRaftLog::delete_before(const OffsetAndEpoch& oldest, const char* reason,
                                             std::int64_t now_ms) {
  // A snapshot is of what is committed.
  log_->set_high_watermark(std::max(log_->high_watermark(), oldest.offset));
  TRY(log_->increment_log_start_offset(oldest.offset, storage::DeletionReason::kSnapshot));
  for (std::size_t deleted = 1; deleted > 0;) {
    TRY_ASSIGN(deleted, log_->apply_retention(now_ms));
  }
  for (const auto& old : snapshots_.forget_before(oldest)) {
    logger.info("Deleting metadata snapshot {} {}; the metadata log now starts at offset {}",
                snapshot_file_name(old), reason, oldest.offset);
    unneeded_.push_back(snapshot_path(old));
  }
  return {};
}

base::Result<std::vector<storage::BackgroundJob>> StorageRaftLog::clean(const SnapshotRetention& retention,
                                                                        std::int64_t now_ms) {
  TRY(log_->roll_if_old(now_ms));
  while (const auto oldest = snapshots_.next_oldest(retention, log_->size_bytes(), now_ms))
    TRY(delete_before(*oldest, "due to retention", now_ms));
  // A fetched snapshot is ahead of the log until start_at() has run.
  const auto latest = snapshots_.latest();
  const bool is_purged =
      purge_offset_ && latest && latest->offset >= *purge_offset_ && latest->offset <= end_offset();
  if (is_purged) {
    TRY(delete_before(*latest, "to remove replaced credentials", now_ms));
    purge_offset_.reset();
  }
  // Snapshots first: a log that begins behind its oldest snapshot is put right when it is opened.
  std::vector<storage::BackgroundJob> jobs;
  for (std::string& path : std::exchange(unneeded_, {})) {
    jobs.push_back({"failed to remove " + path, [disk = options_.disk, path] { return disk->remove(path); }});
  }
  for (auto& job : log_->take_jobs()) jobs.push_back(std::move(job));
  if (is_purged) {
    const std::string path = purge_marker_path();
    jobs.push_back({"failed to remove " + path, [disk = options_.disk, path] { return disk->remove(path); }});
  }
  return jobs;
}

}  // namespace penstock::raft
