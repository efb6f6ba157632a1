// What a log says of its producers: the newest snapshot that fits, and the batches behind it.
//
// Threads: any that may block. It changes only snapshots and the files of evicted producers.
// Bounds:  producers expire and are evicted while they are read, so a rebuild keeps to the budget.
// On disk: docs/internals/formats/producer-snapshot.md.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/storage/log_view.h"
#include "broker/storage/producer_files.h"
#include "broker/storage/producer_state.h"

namespace penstock::storage {

struct RebuiltProducers {
  ProducerState state;
  std::vector<ProducerFile> evicted;
  std::vector<Offset> snapshots;  // Those that are left, ascending. The others were removed.
  bool has_removed_snapshots = false;
  // Aborted transactions that an index lacks: of the active segment, and sealed ones that have them now.
  std::vector<AbortedEntry> aborted;
  std::vector<SegmentPtr> amended;
};

// Returns a time by which all batches of the segment had arrived, at the latest `now_ms`.
std::int64_t written_by_ms(const Segment& segment, std::int64_t now_ms);

// The result has the limits of `empty`. Snapshots above `snapshot_max` are not trusted. No batch has arrived
// after `last_write_ms`. ERRORS: kIo, kCorrupt, kLimitExceeded, kConflict (stale).
base::Result<RebuiltProducers> rebuild_producers(const LogView& view, std::vector<Offset> snapshots,
                                                 Offset snapshot_max, ProducerState empty,
                                                 std::int64_t last_write_ms = INT64_MAX);

// Writes every producer that has not expired to new files, which it appends to `written` even if it fails
// later. ERRORS: those of producer_files.h.
base::Result<> write_all_producers(const LogView& view, std::int64_t expiration_ms, std::int64_t now_ms,
                                   std::vector<ProducerFile>& written);

// Returns the open transactions where segment `i` of `view` begins: from the snapshot there, or an earlier
// one and the batches since. Changes no file. ERRORS: kIo, kCorrupt, kLimitExceeded, kConflict (stale).
base::Result<ProducerState> transactions_before(const LogView& view, std::size_t i);

// Returns the producer snapshot at the start of segment `i`. If its file is missing or corrupt, the result
// has all open transactions, but only the newest 100,000 or so other producers. ERRORS: as
// transactions_before().
base::Result<base::Bytes> snapshot_before(const LogView& view, std::size_t i);

}  // namespace penstock::storage
