#include "broker/storage/segment_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <ranges>
#include <set>

#include "broker/storage/batch_scanner.h"
#include "broker/storage/logger.h"

namespace penstock::storage {

namespace {

using base::Errc;

base::Result<> rename_if_there(base::Disk& disk, const std::string& from, const std::string& to) {
  auto renamed = disk.rename(from, to);
  if (!renamed && renamed.error().code() != Errc::kNotFound) return base::fail(renamed.error());
  return {};
}

constexpr std::string_view kSnapshotSuffix = ".snapshot";

base::Result<> remove_all_snapshots(const LogFiles& log) {
  TRY_ASSIGN(const auto entries, log.disk.list(log.directory));
  for (const auto& entry : entries) {
    if (entry.name.ends_with(kSnapshotSuffix)) TRY(log.disk.remove(log.directory + "/" + entry.name));
  }
  return log.disk.sync_directory(log.directory);
}

}  // namespace

void SegmentChanges::remove(std::vector<SegmentPtr> segments) {
  const std::lock_guard lock(mutex_);
  for (SegmentPtr& segment : segments) {
    Change& change = changes_.emplace_back();
    change.old.push_back(std::move(segment));
  }
}

void SegmentChanges::swap(std::vector<SegmentPtr> old, std::vector<SegmentPtr> by, Snapshots snapshots) {
  ++files_->swaps_pending;
  const std::lock_guard lock(mutex_);
  changes_.push_back({.old = std::move(old), .by = std::move(by), .snapshots = snapshots});
}

bool SegmentChanges::is_empty() const {
  const std::lock_guard lock(mutex_);
  return changes_.empty();
}

base::Result<> SegmentChanges::run() {
  while (true) {
    TRY_ASSIGN(const bool is_done, run_next());
    if (!is_done) return {};
  }
}

base::Result<> SegmentChanges::remove_deleted(std::span<const Offset> bases) {
  TRY(run());
  {
    const std::lock_guard lock(files_->mutex);
    if (files_->is_log_gone) return {};
  }
  // The removal of a large file takes longer than others want to wait for the mutex.
  const auto remove = [this](Offset base, std::string_view suffix) {
    return files_->disk.remove(files_->path(base, suffix) + std::string(kDeletedSuffix));
  };
  for (const Offset base : bases) {
    for (const std::string_view suffix : kSegmentSuffixes) TRY(remove(base, suffix));
    TRY(remove(base, kSnapshotSuffix));
  }
  return {};
}

// False when there is nothing left to do.
base::Result<bool> SegmentChanges::run_next() {
  Change done;  // Its segments are let go of without the mutex.
  {
    // Against jobs that still write side files, and for the order.
    const std::lock_guard lock(files_->mutex);
    Change* next = nullptr;
    {
      const std::lock_guard queue_lock(mutex_);
      if (files_->is_log_gone || changes_.empty()) return false;
      next = &changes_.front();  // Others only add behind it.
    }
    TRY(next->by.empty() ? remove_old(*next) : swap_in(*next));
    const std::lock_guard queue_lock(mutex_);
    done = std::move(changes_.front());
    changes_.pop_front();
  }
  if (!done.by.empty()) --files_->swaps_pending;
  return true;
}

// One update of the manifest covers all queued removals, because retention queues one for each segment. A
// swap keeps its entries until it is committed: they may be the only proof that the old segments are
// incomplete.
base::Result<> SegmentChanges::forget_old(const Change& next) {
  const auto is_recorded = [this](const SegmentPtr& segment) {
    return files_->manifest.entries().contains(segment->base());
  };
  std::vector<Offset> bases;
  if (std::ranges::any_of(next.old, is_recorded)) {
    const std::lock_guard lock(mutex_);
    for (const Change& change : changes_) {
      if (&change != &next && !change.by.empty()) continue;
      for (const SegmentPtr& segment : change.old) bases.push_back(segment->base());
    }
  }
  return files_->manifest.forget(bases);
}

base::Result<> SegmentChanges::remove_old(Change& change) {
  const auto rename = [this](const Segment& segment, std::string_view suffix) {
    const std::string name = files_->path(segment.base(), suffix);
    return rename_if_there(files_->disk, name, name + std::string(kDeletedSuffix));
  };
  TRY(forget_old(change));
  for (const SegmentPtr& segment : change.old) {
    segment->files()->is_gone = true;
    for (const std::string_view suffix : kSegmentSuffixes) TRY(rename(*segment, suffix));
  }
  if (change.by.empty()) return rename(*change.old.front(), kSnapshotSuffix);
  return {};
}

base::Result<> SegmentChanges::swap_in(Change& change) {
  base::Disk& disk = files_->disk;
  const auto rename_all = [&](const Segment& segment, const auto& suffixes, std::string_view from,
                              std::string_view to) {
    base::Result<> done;
    for (const std::string_view suffix : suffixes) {
      const std::string name = files_->path(segment.base(), suffix);
      if (done) done = rename_if_there(disk, name + std::string(from), name + std::string(to));
    }
    return done;
  };
  if (change.step == Step::kCommit) {
    if (files_->is_gapless) {
      TRY(files_->expect_gaps());
      TRY(disk.sync_directory(files_->directory));
    }
    if (change.snapshots == Snapshots::kRemove) TRY(remove_all_snapshots(*files_));
    // The one that counts comes last.
    constexpr std::string_view kSideFilesFirst[] = {".index", ".timeindex", ".txnindex", ".log"};
    for (const SegmentPtr& segment : std::views::reverse(change.by))
      TRY(rename_all(*segment, kSideFilesFirst, kCleanedSuffix, kSwapSuffix));
    TRY(disk.sync_directory(files_->directory));
    change.step = Step::kRemoveOld;
  }
  if (change.step == Step::kRemoveOld) {
    TRY(remove_old(change));
    TRY(disk.sync_directory(files_->directory));
    change.step = Step::kRename;
  }
  for (const SegmentPtr& segment : change.by) TRY(rename_all(*segment, kSegmentSuffixes, kSwapSuffix, ""));
  TRY(disk.sync_directory(files_->directory));
  ManifestEntries written;
  for (const SegmentPtr& segment : change.by) written[segment->base()] = segment->manifest_entry();
  TRY(files_->manifest.record(written));
  for (const SegmentPtr& segment : change.by) segment->forget_unsaved();
  return {};
}

namespace {

// Files of a directory that belong to segments and have a further suffix, by base offset.
struct Unfinished {
  std::map<Offset, std::vector<std::string>> swaps;  // Without ".swap": "00000000000000000042.log"
  std::vector<std::string> cleaned;
  std::optional<Offset> first_cleaned;
  std::map<Offset, std::vector<std::string>> others;  // Final names.
};

base::Result<Unfinished> find_unfinished(base::Disk& disk, const std::string& directory) {
  Unfinished found;
  TRY_ASSIGN(const auto entries, disk.list(directory));
  for (const auto& entry : entries) {
    const std::size_t dot = entry.name.find('.');
    const auto base = parse_segment_file_name(std::string_view(entry.name).substr(0, dot));
    if (!base || entry.is_directory || dot == std::string::npos) continue;
    const std::string_view suffix = std::string_view(entry.name).substr(dot);
    if (entry.name.ends_with(kSwapSuffix)) {
      found.swaps[*base].push_back(entry.name.substr(0, entry.name.size() - kSwapSuffix.size()));
    } else if (entry.name.ends_with(kCleanedSuffix)) {
      found.cleaned.push_back(entry.name);
      found.first_cleaned = std::min(found.first_cleaned.value_or(*base), *base);
    } else if (std::ranges::find(kSegmentSuffixes, suffix) != std::end(kSegmentSuffixes)) {
      found.others[*base].push_back(entry.name);
    }
  }
  return found;
}

}  // namespace

base::Result<Offset> end_of_segment(base::Disk& disk, const std::string& stem, std::string_view suffix,
                                    Offset base) {
  TRY_ASSIGN(const auto file, disk.open(stem + ".log" + std::string(suffix), base::OpenMode::kRead));
  TRY_ASSIGN(const std::int64_t size, file->size());
  OffsetIndex offsets(base);
  if (const auto content = base::read_file(disk, stem + ".index" + std::string(suffix), kSideFileBytesMax))
    offsets = OffsetIndex::decode(base, *content, size);
  BatchScanner scanner(*file, offsets.is_empty() ? 0 : offsets.last_position(), size,
                       BatchScanner::kScanBytes);
  Offset end = base;
  while (true) {
    TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) return end;
    end = batch->next_offset();
  }
}

base::Result<> complete_swaps(base::Disk& disk, const std::string& directory) {
  TRY_ASSIGN(Unfinished found, find_unfinished(disk, directory));
  const auto path = [&](const std::string& name) { return directory + "/" + name; };
  // Some of the new files had not got their name yet: the old ones are all there. In this order, as a crash
  // must not leave a .swap that looks whole.
  for (const auto& [base, names] : found.swaps) {
    if (base < found.first_cleaned.value_or(Offset{INT64_MAX})) continue;
    for (const std::string& name : names) TRY(disk.remove(path(name) + std::string(kSwapSuffix)));
  }
  if (found.first_cleaned)
    found.swaps.erase(found.swaps.lower_bound(*found.first_cleaned), found.swaps.end());
  for (const std::string& name : found.cleaned) TRY(disk.remove(path(name)));
  SegmentManifest manifest(disk, directory);
  TRY(manifest.load());
  for (auto swap = found.swaps.begin(); swap != found.swaps.end(); ++swap) {
    const Offset base = swap->first;
    const std::string stem = path(segment_file_name(base, ""));
    if (!disk.exists(stem + ".log" + std::string(kSwapSuffix))) continue;  // It has its name already.
    TRY_ASSIGN(Offset end, end_of_segment(disk, stem, kSwapSuffix, base));
    // There is one change at a time: what lies between its segments is old.
    if (std::next(swap) != found.swaps.end()) end = std::next(swap)->first;
    logger.info(
        "Completing an interrupted segment swap in {}: the rewritten segment replaces offsets [{}, {})",
        directory, base, end);
    for (auto old = found.others.lower_bound(base);
         old != found.others.end() && (old->first == base || old->first < end); ++old) {
      TRY(manifest.forget(std::array{old->first}));
      for (const std::string& name : old->second) TRY(disk.remove(path(name)));
    }
  }
  if (found.swaps.empty()) return {};
  TRY(disk.sync_directory(directory));
  for (const auto& [base, names] : found.swaps) {
    for (const std::string_view suffix : kSegmentSuffixes) {
      const std::string name = path(segment_file_name(base, suffix));
      TRY(rename_if_there(disk, name + std::string(kSwapSuffix), name));
    }
  }
  return disk.sync_directory(directory);
}

}  // namespace penstock::storage
