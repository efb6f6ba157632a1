// Moves records from a source to an accumulator, for as long as that has space.
//
// Lifetime: the source and the accumulator outlive it.
// Threads:  one.
#pragma once

#include <optional>

#include "cli/producer/record_source.h"

namespace penstock::producer {

class RecordFeeder {
 public:
  RecordFeeder(RecordSource& source, Accumulator& accumulator, std::optional<base::milliseconds> wait_max)
      : source_(source), accumulator_(accumulator), wait_max_(wait_max) {}

  // Returns when it has more to do, or MonoTime::max() if only an event can change that.
  base::MonoTime feed(base::MonoTime now, std::int64_t wall_ms);

  // Returns whether a record waits for a partition that the topic may have gained.
  bool needs_metadata() const { return waiting_ && waiting_->partition >= accumulator_.partition_count(); }
  void note_metadata(base::MonoTime now) { metadata_at_ = now; }

  bool has_ended() const { return has_ended_; }
  // Returns the record that has left the source, and waits for buffer space or for its partition.
  const std::optional<OutgoingRecord>& waiting() const { return waiting_; }

 private:
  // Returns false if the record has to wait.
  bool place(const OutgoingRecord& record, base::MonoTime now, std::int64_t wall_ms);

  RecordSource& source_;
  Accumulator& accumulator_;
  const std::optional<base::milliseconds> wait_max_;
  std::optional<OutgoingRecord> waiting_;
  base::MonoTime waiting_since_{};
  base::MonoTime metadata_at_{};
  base::MonoTime missing_at_{};  // A lookup then found that a partition is missing.
  bool has_ended_ = false;
};

}  // namespace penstock::producer
