// Reads the markers that end transactions.
//
// Threads: It has pure functions.
#pragma once

#include <cstdint>
#include <optional>

#include "kafka/backup/history.h"
#include "kafka/record_batch.h"

namespace penstock::backup {

struct EndOfTransaction {
  bool is_commit = false;
  std::int32_t coordinator_epoch = 0;
  CommitMarker marker{};  // Its has_own_epoch is false, because only the transaction's records can tell.
};

// Returns nullopt for any other batch, and for a marker that compaction has emptied.
std::optional<EndOfTransaction> read_marker(const kafka::RecordBatchView& batch);

}  // namespace penstock::backup
