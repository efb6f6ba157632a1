// Writes a complete copy of the leader's log beside the segments of a follower's log.
//
// The files end in .cleaned, so a restart removes them and the follower's log is untouched. Log::begin_anew()
// puts a finished copy in the place of all segments in one atomic step.
//
// Threads:  one at a time, which may block. The destructor blocks too.
// Lifetime: the owner holds begin_rewriting() until the copy is destroyed.
// Errors:   after an error the copy can only be destroyed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "broker/storage/leader_epoch_cache.h"
#include "broker/storage/producer_state.h"
#include "broker/storage/segment_writer.h"

namespace penstock::storage {

class LogCopy {
 public:
  // `first` is the first segment of the follower's log. No batch may be newer than `leader_epoch`.
  // Each segment holds an open file, so those after the first `segments_max` ignore segment.bytes and
  // segment.ms.
  LogCopy(SegmentPtr first, const LogConfig& config, LeaderEpoch leader_epoch, std::size_t segments_max)
      : first_(std::move(first)),
        config_(config),
        leader_epoch_(leader_epoch),
        segments_max_(segments_max),
        end_(first_->base()) {}
  // Removes the files unless the log has taken them.
  ~LogCopy();
  LogCopy(const LogCopy&) = delete;
  LogCopy& operator=(const LogCopy&) = delete;
  LogCopy(LogCopy&&) = delete;
  LogCopy& operator=(LogCopy&&) = delete;

  // Appends whole batches. ERRORS: kCorrupt (checksum, offset or epoch), and those of SegmentWriter.
  base::Result<> append(base::ByteSpan batches);
  // Syncs the files. REQUIRES: a batch was appended.
  base::Result<> finish();

  // Returns the offset after the last batch.
  Offset end() const { return end_; }
  const std::vector<SegmentPtr>& segments() const { return segments_; }
  const LeaderEpochCache& epochs() const { return epochs_; }

 private:
  base::Result<> verify(const kafka::RecordBatchView& batch) const;
  bool needs_new_segment(const kafka::RecordBatchView& batch) const;
  base::Result<> write_pending();

  const SegmentPtr first_;
  LogConfig config_;
  const LeaderEpoch leader_epoch_;
  const std::size_t segments_max_;
  Offset end_;
  std::optional<SegmentWriter> writer_;
  base::Bytes pending_;                          // These batches go to the writer in one write.
  std::int64_t first_ms_ = kafka::kNoTimestamp;  // The first timestamp in the writer's segment.
  ProducerState producers_ =
      ProducerState::of_open_transactions();  // It derives the index of aborted transactions.
  LeaderEpochCache epochs_;
  std::vector<SegmentPtr> segments_;
};

}  // namespace penstock::storage
