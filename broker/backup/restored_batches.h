// Prepares the batches of a chunk for the cluster that they are restored into.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"
#include "broker/backup/transaction_cut.h"
#include "broker/replication/restored_append.h"

namespace penstock::backup {

using replication::kProducerIdShift;
using replication::prepare_chunk;
using replication::RestoredRun;

// Keeps the records from `start_offset` up to `end_offset`. With `transactions`, it replaces the commit
// markers that the cut does not include with abort markers. ERRORS: kCorrupt.
base::Result<base::Bytes> trim_chunk(base::Bytes chunk, std::int64_t start_offset, std::int64_t end_offset,
                                     const TransactionCut* transactions);

}  // namespace penstock::backup
