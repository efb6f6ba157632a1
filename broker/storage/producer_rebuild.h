// What a log says of its producers: the newest snapshot that fits, and the batches behind it.
//
// Threads: any that may block; touches the files of snapshots alone.
// On disk: docs/internals/formats/producer-snapshot.md.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/storage/log_view.h"
#include "broker/storage/producer_state.h"

namespace penstock::storage {

struct RebuiltProducers {
  ProducerState state;
  std::vector<Offset> snapshots;  // Those that are left, ascending. The others were removed.
  bool has_removed_snapshots = false;
  // Aborted transactions that an index lacks: of the active segment, and sealed ones that have them now.
  std::vector<AbortedEntry> aborted;
  std::vector<SegmentPtr> amended;
};

// The result has the limits of `empty`. Snapshots above `snapshot_max` are not trusted. ERRORS: kIo,
// kCorrupt, kLimitExceeded, kConflict (stale).
base::Result<RebuiltProducers> rebuild_producers(const LogView& view, std::vector<Offset> snapshots,
                                                 Offset snapshot_max, ProducerState empty);

// Returns the open transactions where segment `i` of `view` begins: from the snapshot there, or an earlier
// one and the batches since. Changes no file. ERRORS: kIo, kCorrupt, kLimitExceeded, kConflict (stale).
base::Result<ProducerState> transactions_before(const LogView& view, std::size_t i);

// Returns the producer snapshot at the start of segment `i`. If its file is missing or corrupt, the result
// has all open transactions, but only the newest 100,000 or so other producers. ERRORS: as
// transactions_before().
base::Result<base::Bytes> snapshot_before(const LogView& view, std::size_t i);

}  // namespace penstock::storage
