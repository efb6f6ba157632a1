// Proves without a clock that the gaps in a compacted source hide nothing that the copy needs.
//
// Compaction removes a tombstone only after the earlier values of its key, and a marker only after the
// records of its transaction. A gap is therefore harmless if the source has every copied record after the gap
// was seen. A survey reads ahead to see the gaps, and then reads the copied offsets again. The copy may then
// append the batches that are still as the survey saw them.
//
// It knows the copied records only if it has seen every append since the local log was empty.
//
// Bounds:  16,384 checkpoints of 16 bytes, for about 1 GiB of batches. A longer log needs several surveys,
//          each of which reads all copied offsets.
// Threads: a deterministic value.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "kafka/record_batch.h"

namespace penstock::mirror {

class SourceSurvey {
 public:
  void on_local_log(std::int64_t start, std::int64_t end);
  void on_appended(base::ByteSpan batches);

  // Each replica compacts its own log, so a survey holds for one broker of the source.
  void discard() { phase_ = Phase::kNone; }

  // Resumes an interrupted survey, or starts one. Returns false if none can succeed.
  bool start(std::int64_t log_start, std::int64_t high_watermark);
  // These two require a running survey. read() returns whether it is still running.
  std::int64_t fetch_offset() const { return read_.offset; }
  bool read(base::ByteSpan records);

  // Returns how many bytes of `batches`, which follow the copy, may be appended. Zero means that they end
  // before the next checkpoint, so fetch them again. Nothing means that no survey covers them.
  std::optional<std::size_t> proven_bytes(base::ByteSpan batches);

 private:
  // The digest covers the offset and the record count of each batch from the copy's start up to `offset`.
  struct Checkpoint {
    std::int64_t offset = 0;
    std::uint64_t digest = 0;

    void add(const kafka::RecordBatchView& batch);
    bool operator==(const Checkpoint&) const = default;
  };
  enum class Phase : std::uint8_t { kNone, kReadAhead, kReadCopied, kProven };

  void read_ahead(base::ByteSpan records);
  bool read_copied(base::ByteSpan records);

  std::optional<std::int64_t> first_offset_;
  std::optional<Checkpoint> copied_;
  std::optional<Checkpoint> before_last_append_;
  Phase phase_ = Phase::kNone;
  Checkpoint read_;
  std::int64_t end_offset_ = 0;
  std::vector<Checkpoint> checkpoints_;
  int short_responses_ = 0;
};

}  // namespace penstock::mirror
