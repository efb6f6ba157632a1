// Writes sealed segments anew of which a disk has lost something. What is sound is copied, what is missing
// comes from another replica.
//
// In a log that is not compacted all replicas have the same batches, so the damaged stretch is enough. In a
// compacted one each has kept others, and with a part of each a deleted key comes back: one replica still has
// its record, the other no longer its tombstone. There all comes from one replica, from the log start through
// the damage and through what was compacted here; behind that nothing was removed yet.
//
// Threads: one at a time, which may block; so does the end of a SegmentMend.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "broker/storage/batch_scanner.h"
#include "broker/storage/leader_epoch_cache.h"
#include "broker/storage/log.h"
#include "broker/storage/producer_state.h"
#include "broker/storage/segment_check.h"
#include "broker/storage/segment_writer.h"

namespace penstock::storage {

struct MendPlan {
  std::vector<SegmentPtr> old;  // Adjacent: for Log::replace().
  LogView view;                 // Of the log, and the place of the first of them there.
  std::size_t first = 0;
  Offset end{0};            // Behind the last of them.
  LeaderEpochCache epochs;  // Between.
  std::vector<Damage> missing;
  bool is_compacted = false;
  LogConfig config;
};

// How to mend a segment of `log`. On the log's reactor. ERRORS: kConflict (it is not the log's any more),
// kUnavailable (the high watermark is still below).
base::Result<MendPlan> plan_mend(const Log& log, const SegmentPtr& damaged, std::vector<Damage> damage);

class SegmentMend {
 public:
  explicit SegmentMend(MendPlan plan) : plan_(std::move(plan)) {}
  ~SegmentMend();  // Removes what was written and not taken.
  SegmentMend(const SegmentMend&) = delete;
  SegmentMend& operator=(const SegmentMend&) = delete;

  // Copies about `bytes`. ERRORS: those of SegmentWriter; kCorrupt (there is more damage: check again).
  base::Result<> advance(std::int64_t bytes);
  // From where on another replica is asked for batches. None: advance().
  std::optional<Offset> wanted() const { return wanted_; }
  // What it has there. ERRORS: kCorrupt, kOutOfRange (this does not fit), kUnavailable (it is not as far, or
  // has nothing there).
  base::Result<> take(base::ByteSpan batches, Offset high_watermark);

  bool is_done() const { return is_done_; }
  const std::vector<SegmentPtr>& written() const { return written_; }  // For Log::replace(), when it is done.
  const MendPlan& plan() const { return plan_; }
  std::int64_t bytes() const { return bytes_; }  // Copied and taken.

 private:
  base::Result<> begin();
  base::Result<> begin_transactions();
  base::Result<> keep(const kafka::RecordBatchView& batch);
  base::Result<> mark_end(Offset end);
  base::Result<> end_segment();
  base::Result<> finish();
  base::Result<> flush(std::size_t bytes_max);

  const MendPlan plan_;
  std::optional<SegmentWriter> writer_;
  bool has_written_ = false;
  std::unique_ptr<base::File> file_;
  std::optional<BatchScanner> scanner_;  // Over what is sound up to the next stretch.
  std::size_t stretch_ = 0;              // Of plan_.missing, the next or the one at hand.
  std::optional<Offset> wanted_;
  Offset next_{0};  // Behind what was written.
  // For the transactions that were aborted, where no list of them can be taken over: in a compacted log, or
  // when it is damaged, too.
  bool is_aborted_derived_ = false;
  ProducerState producers_ = ProducerState::of_open_transactions();
  base::Bytes kept_;  // On its way to the writer.
  std::int64_t bytes_ = 0;
  std::vector<SegmentPtr> written_;
  bool is_done_ = false;
};

}  // namespace penstock::storage
