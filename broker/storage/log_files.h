// The directory of one log, for all who may touch it on any thread: the log, its segments and its jobs.
//
// Who writes, renames or removes a file by its name holds `mutex`, and looks first whether that is still
// wanted: after a truncation, a removal or the end of the log the name may be another file's. Who only reads
// looks afterwards (SegmentFiles::is_gone).
//
// Lifetime: shared; may outlive the log.
// Threads:  any. The disk is waited for under `mutex`.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/disk.h"
#include "base/error.h"
#include "broker/storage/log_types.h"
#include "broker/storage/offset_index.h"
#include "broker/storage/segment_manifest.h"
#include "broker/storage/time_index.h"
#include "broker/storage/transaction_index.h"

namespace penstock::storage {

class ActiveFiles;
class FileBatch;
class SegmentCache;

// As much as Kafka reads of a file beside the log. A bound in its way would keep a log closed for good.
constexpr std::int64_t kSideFileBytesMax = INT32_MAX;

// An empty file of this name says that no offset is left out in the log: neither it nor the one that it was
// copied from was ever compacted. Only there is a gap damage.
constexpr std::string_view kGaplessFile = "gapless";

// A file of this name says that the log lost committed records from its end. See Log::is_missing_records().
constexpr std::string_view kMissingRecordsFile = "missing-records";

// What is known of the files of one segment.
struct SegmentFiles {
  // They are no longer this segment's, or about to be so. Set under LogFiles::mutex.
  std::atomic<bool> is_gone = false;
  // This process wrote or verified the batches from this position on, and no read has found them evicted from
  // the page cache. Earlier batches are verified whenever they are read.
  std::atomic<std::int64_t> trusted_from = INT64_MAX;
  // The rest under LogFiles::mutex.
  bool is_sealed = false;  // Its .log has the blocks that it needs and no more.
  // One more than there are entries on disk; 0: none. A job made earlier may run later; it has fewer.
  std::size_t index_entries_written = 0;
  std::size_t aborted_written = 0;  // Entries on disk, likewise.
};

// Never the same twice in a process: a log that is opened anew is not taken for the one before.
std::uint64_t next_log_generation();

struct LogFiles {
  LogFiles(base::Disk& d, std::string name, std::shared_ptr<SegmentCache> cache,
           std::shared_ptr<ActiveFiles> active)
      : disk(d),
        directory(std::move(name)),
        open_segments(std::move(cache)),
        active_files(std::move(active)),
        manifest(d, directory) {}

  base::Disk& disk;
  const std::string directory;
  const std::shared_ptr<SegmentCache> open_segments;
  const std::shared_ptr<ActiveFiles> active_files;  // May be null.
  std::atomic<std::int32_t> index_interval_bytes = 4096;
  std::atomic<int> swaps_pending = 0;  // Segments whose files do not have their names yet.

  std::atomic<bool> is_rewritten = false;  // begin_rewriting()
  std::atomic<bool> is_gapless = false;    // kGaplessFile is there.

  // Another one once the log is truncated. Set by its reactor.
  std::atomic<std::uint64_t> generation = next_log_generation();

  std::mutex mutex;
  bool is_log_gone = false;
  SegmentManifest manifest;
  FileBatch* batch = nullptr;  // While it is set, write_derived() adds to it.
  std::uint64_t epochs_version_saved = 0;
  std::optional<Offset> snapshot_saved;  // The newest of producer state that is known to be on disk.
  std::vector<Offset> cleaned;           // The segments of which a writer made .cleaned files.

  // "<directory>/00000000000000000042.log"
  std::string path(Offset base, std::string_view suffix) const;
  // Before a gap comes into the log; once in its life. Waits for the disk, though not for a sync.
  base::Result<> expect_gaps();
  // Of the segment that is appended to. ERRORS: those of ActiveFile::open().
  base::Result<std::shared_ptr<base::File>> open_active(Offset base, base::OpenMode mode) const;
  // Atomically writes a file that recovery can rebuild, and then removes others. REQUIRES: `mutex` is held.
  base::Result<> write_derived(const std::string& name, base::ByteSpan content,
                               const std::vector<std::string>& obsolete = {});
  // Nothing when the segment has gone, or when a job that was made later has written more.
  base::Result<> write_indexes(SegmentFiles& files, Offset base, const OffsetIndex& offsets,
                               const TimeIndex& times);
  // Likewise.
  base::Result<> write_aborted(SegmentFiles& files, Offset base, const AbortedList& aborted);
};

// 20 digits, as Kafka names segment files.
std::string segment_file_name(Offset base, std::string_view suffix);
// ERRORS: kCorrupt unless it is 20 digits.
base::Result<Offset> parse_segment_file_name(std::string_view stem);

}  // namespace penstock::storage
