#include "broker/raft/lost_disk_guard.h"

#include <string_view>

namespace penstock::raft {
namespace {

constexpr std::string_view kPossibleLossMarker = "started-empty\n";
constexpr std::string_view kCertainLossMarker = "lost-metadata-log\n";
constexpr std::int64_t kCatchUpMarkerBytesMax = 4096;

}  // namespace

void LostDiskGuard::saw_candidate(base::MonoTime now, const OffsetAndEpoch& log_end) {
  if (log_end.offset <= Offset(0)) return;
  has_seen_records_ = true;
  // A candidate that has stopped requesting votes must not block the others indefinitely.
  if (log_end < newest_ && now < newest_seen_at_ + timeout_) return;
  newest_ = log_end;
  newest_seen_at_ = now;
}

void LostDiskGuard::saw_leader() {
  if (state_ == State::kOff) return;
  has_seen_records_ = true;
  state_ = State::kWatching;
}

bool LostDiskGuard::allows(base::MonoTime now, const OffsetAndEpoch& log_end) {
  if (state_ == State::kOff) return true;
  // The first election of a new cluster is among empty logs.
  if (loss_ == DiskLoss::kPossible && !has_seen_records_ && log_end.offset <= Offset(0)) return true;
  if (state_ == State::kWatching) {
    state_ = State::kWithholding;
    withholding_since_ = now;
  }
  if (loss_ == DiskLoss::kCertain || now < withholding_since_ + timeout_) return false;
  state_ = State::kTimedOut;
  return !(log_end < newest_) || now >= newest_seen_at_ + timeout_;
}

std::string catch_up_marker_path(const std::string& directory) { return directory + "/catching-up"; }

base::Result<DiskLoss> read_catch_up_marker(base::Disk& disk, const std::string& directory) {
  const std::string path = catch_up_marker_path(directory);
  if (!disk.exists(path)) return DiskLoss::kNone;
  TRY_ASSIGN(const auto content, base::read_file(disk, path, kCatchUpMarkerBytesMax));
  // Unknown content selects the stricter rule.
  return base::as_text(content) == kPossibleLossMarker ? DiskLoss::kPossible : DiskLoss::kCertain;
}

base::Result<> write_catch_up_marker(base::Disk& disk, const std::string& directory, DiskLoss loss) {
  const std::string path = catch_up_marker_path(directory);
  if (loss == DiskLoss::kNone) {
    TRY(disk.remove(path));
    return disk.sync_directory(directory);
  }
  const std::string_view content = loss == DiskLoss::kPossible ? kPossibleLossMarker : kCertainLossMarker;
  return base::write_file_atomically(disk, path, base::as_bytes(content));
}

}  // namespace penstock::raft
