// Whether the .txnindex of a sealed segment says what its batches say: which transactions were aborted. It
// has no checksum.
//
// A transaction may have begun in an earlier segment. So the snapshot of producers at the segment's beginning
// is read too, when the first batch of a transaction comes. Where there is none, as after a crash, nothing is
// said of an index that may be right, and for one that is not earlier segments are read.
//
// Threads: one at a time, which may block.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "broker/storage/log_view.h"
#include "broker/storage/producer_state.h"
#include "broker/storage/segment.h"

namespace penstock::storage {

class AbortedCheck {
 public:
  struct Where {
    LogView view{};              // Of its log, and its place there.
    std::size_t i = 0;           // 0: nothing before it counts.
    bool may_have_gaps = false;  // The index may tell of transactions whose batches compaction has removed.
  };
  AbortedCheck(SegmentPtr segment, Where where) : segment_(std::move(segment)), where_(std::move(where)) {}

  // Before the first batch: what the index has; none: it cannot be read.
  void set_index(std::optional<base::Bytes> index);
  // The next batch; all of it if it is a marker. ERRORS: kLimitExceeded (too many open files).
  base::Result<> add(const kafka::RecordBatchView& batch);
  // After the last one: what the index should have, if that is something else.
  std::optional<AbortedList> judge() const;

 private:
  base::Result<> begin();
  void note_begin(const kafka::RecordBatchView& batch);
  bool is_equal(const AbortedList& entries) const;
  bool has_all(const AbortedList& entries) const;

  const SegmentPtr segment_;
  const Where where_;
  AbortedList index_;
  bool is_index_whole_ = false;
  bool has_begun_ = false;
  bool is_known_ = true;  // Which transactions were open at the beginning.
  ProducerState producers_ = ProducerState::of_open_transactions();
  AbortedList aborted_;
  std::vector<bool> is_optional_;  // Where compaction may have left nothing of it but the marker.
  // For each of them where the next transaction of another producer began; -1: nowhere here.
  std::vector<Offset> begun_after_;
  std::map<kafka::ProducerId, std::vector<std::size_t>> waiting_;  // Those that have none yet.
};

}  // namespace penstock::storage
