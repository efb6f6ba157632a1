// Records how much of each segment has reached the disk, so that the next start can tell a file that was
// removed or truncated from a file that is small because of compaction or because it has no aborted
// transactions.
//
// Every entry is a lower bound. It is written after the data is synced, and it is removed before the broker
// truncates, replaces or deletes the segment. A missing manifest proves nothing, and causes no deletion.
//
// The file name ends in ".deleted" because Kafka and earlier releases remove such files when they open a log.
// A manifest that exists therefore describes the files as the last broker left them.
//
// Threads: Any thread that may block, while it holds LogFiles::mutex.
// On disk: docs/internals/formats/segment.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/disk.h"
#include "base/error.h"
#include "kafka/ids.h"

namespace penstock::storage {

inline constexpr std::string_view kManifestFile = "segment-manifest.deleted";

struct ManifestEntry {
  std::int64_t size_bytes = 0;
  // The number of entries in the segment's transaction index.
  std::int64_t aborted_count = 0;
  // The CRC-32C of those entries, or -1 if it is not known.
  std::int64_t aborted_crc = -1;
  // The log end offset and its epoch. Only the entry of the active segment has them.
  kafka::Offset end{-1};
  kafka::LeaderEpoch epoch{-1};
  friend bool operator==(const ManifestEntry&, const ManifestEntry&) = default;
};

// The key is the base offset of the segment.
using ManifestEntries = std::map<kafka::Offset, ManifestEntry>;

// Returns nullopt if the manifest is missing or malformed. ERRORS: kIo, kLimitExceeded.
base::Result<std::optional<ManifestEntries>> read_manifest(base::Disk& disk, const std::string& directory);

class SegmentManifest {
 public:
  SegmentManifest(base::Disk& disk, std::string directory) : disk_(disk), directory_(std::move(directory)) {}

  // From now on a manifest that cannot be updated is always removed, because its reader concludes from a
  // missing entry that the segment was never synced.
  void require_all_entries() { are_all_required_ = true; }

  // ERRORS: kIo, kLimitExceeded.
  base::Result<> load();
  const ManifestEntries& entries() const { return entries_; }

  // Both functions write the file only if its content changes. If the disk is full, forget() removes the file
  // so that retention can still free space, and the next record() writes it again. ERRORS: kIo. The recorded
  // size of a segment never decreases: a segment that lost batches stays recognizable.
  base::Result<> record(const ManifestEntries& entries);
  base::Result<> forget(std::span<const kafka::Offset> bases);

 private:
  base::Result<> save(bool is_old_file_wrong);

  base::Disk& disk_;
  const std::string directory_;
  ManifestEntries entries_;
  bool is_unsaved_ = false;
  bool are_all_required_ = false;
};

}  // namespace penstock::storage
