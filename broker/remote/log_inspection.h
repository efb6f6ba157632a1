// Reads the inputs of the tiering decisions and of an upload from a replica's log.
//
// Threads: lineage_of() runs on the log's reactor. The other functions wait for the disk, so run them on the
//          blocking pool, and then check that the leader epoch and the log's generation are unchanged.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/error.h"
#include "broker/remote/local_log.h"
#include "broker/remote/segment_indexes.h"
#include "broker/storage/log.h"

namespace penstock::remote {

Lineage lineage_of(const storage::Log& log);

// REQUIRES: `view` and `lineage` were taken together. ERRORS: those of storage::Segment, except that a
// corrupt segment only lacks its timestamp.
base::Result<LocalLog> inspect_log(const storage::LogView& view, Lineage lineage, std::int64_t now_ms);

// Returns the index files of the sealed segment `index`. A missing or corrupt producer snapshot is rebuilt
// from an earlier one and the batches since. ERRORS: those of storage::Segment.
base::Result<IndexFiles> read_index_files(const storage::LogView& view, const Lineage& lineage,
                                          std::size_t index);

// Rewrites each missing or corrupt producer snapshot at the start of a segment up to `until`. After the
// earlier segments are dropped, only that snapshot knows which transactions were open there. ERRORS: kCorrupt
// if no earlier snapshot is left, and those of storage::Segment and of the disk.
base::Result<> ensure_producer_snapshots(const storage::LogView& view, Offset until);

}  // namespace penstock::remote
