// Derives the leader epoch history of a log from its batches, when the log is opened.
//
// Threads: The thread that opens the log.
// ERRORS:  kIo, kLimitExceeded, kUnsupported (the last segment has another message format).
#pragma once

#include "broker/storage/epoch_history.h"
#include "broker/storage/segment_list.h"

namespace penstock::storage {

// Returns whether the batches on both sides of each epoch's start have the epochs that `epochs` states.
// Batches from `flushed_end` on do not count, because the checkpoint file may be older than they are.
base::Result<bool> agrees_with_batches(const LeaderEpochCache& epochs, const SegmentList& segments,
                                       Offset log_start, Offset flushed_end);

// Reads all segments. Epochs that start before the first one stay, because their records may be tiered.
base::Result<> rebuild_epochs(EpochHistory& epochs, const SegmentList& segments);

}  // namespace penstock::storage
