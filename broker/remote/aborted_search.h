// Collects the aborted transactions that overlap a remote read for a read_committed consumer.
//
// An aborted transaction is indexed in the segment of its marker, which may be a later remote segment or a
// local one. The search moves forward until a transaction index or a producer snapshot shows that every
// transaction of the read has ended, so its cost does not grow with the length of the log.
//
// Until is_complete(), pass add_remote() the range that RemoteLog::find() returns for position(), or call
// add_local() once position() has reached the local log start.
//
// Threads: This is a value. add_local() may wait for the disk.
#pragma once

#include <vector>

#include "base/error.h"
#include "broker/remote/remote_log.h"
#include "broker/remote/segment_indexes.h"
#include "broker/storage/log_view.h"

namespace penstock::remote {

class AbortedSearch {
 public:
  // The read returns the offsets [from, end).
  AbortedSearch(Offset from, Offset end) : position_(from), end_(end) {}

  bool is_complete() const { return is_complete_; }
  // The markers below this offset have been searched.
  Offset position() const { return position_; }

  // REQUIRES: `range` starts at position(), and `indexes` are those of its segment.
  void add_remote(const SegmentRange& range, const SegmentIndexes& indexes);
  // Completes the search. ERRORS: kConflict (the local log start has moved past position(), so continue in
  // remote storage), and those of LogView::aborted_transactions().
  base::Result<> add_local(const storage::LogView& view);

  // REQUIRES: is_complete().
  const std::vector<storage::AbortedTransaction>& aborted() const;

 private:
  Offset position_;
  Offset end_;
  bool is_complete_ = false;
  std::vector<storage::AbortedTransaction> aborted_;
};

}  // namespace penstock::remote
