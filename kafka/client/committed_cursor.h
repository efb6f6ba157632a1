// Iterates over the batches of a Fetch response, and tells which of them belong to aborted transactions.
//
// Lifetime: the bytes outlive the cursor and the batches that it returns.
// Threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "kafka/record_batch.h"

namespace penstock::kafka {

// Maps the first offset of each aborted transaction to its producer ID. Only a read_committed fetch has any.
using AbortedTransactions = std::multimap<std::int64_t, std::int64_t>;

class CommittedCursor {
 public:
  explicit CommittedCursor(base::ByteSpan bytes = {}, AbortedTransactions aborted = {})
      : batches_(bytes), aborted_(std::move(aborted)) {}

  // Also returns markers and aborted batches, because a reader's position must pass them. Returns nothing at
  // the end, or before a partial batch. ERRORS: those of BatchCursor::next().
  base::Result<std::optional<RecordBatchView>> next();
  // Returns whether the last batch that next() returned has aborted records.
  bool is_aborted() const { return is_aborted_; }

 private:
  BatchCursor batches_;
  AbortedTransactions aborted_;
  std::set<std::int64_t> aborting_producers_;
  bool is_aborted_ = false;
};

// Calls `visit` for each record until it returns false. Returns whether it reached the end of the batch.
// ERRORS: those of RecordBatchView::records(); kCorrupt.
template <typename Visit>
base::Result<bool> visit_records(const RecordBatchView& batch, Decompressor& decompressor,
                                 std::size_t bytes_max, const Visit& visit) {
  TRY_ASSIGN(const base::ByteSpan bytes, batch.records(decompressor, bytes_max));
  RecordCursor cursor(batch, bytes);
  for (Record record; cursor.next(record);) {
    if (!visit(record)) return false;
  }
  if (cursor.failed()) return base::fail(base::Errc::kCorrupt, cursor.failure());
  return true;
}

}  // namespace penstock::kafka
