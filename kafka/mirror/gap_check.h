// Decides whether to believe a fetch response that starts after the requested offset.
//
// While Kafka compacts a log, a fetch can skip whole segments whose records the next fetch returns again. A
// gap at the start of a response therefore counts only when two responses show it. A gap within a response
// needs no such check, because Kafka reads a response from one segment.
//
// Threads: a deterministic value.
#pragma once

#include <cstdint>

#include "base/bytes.h"

namespace penstock::mirror {

class GapCheck {
 public:
  // Returns false if the caller must discard the records and fetch the same offset again.
  bool accepts(std::int64_t offset, base::ByteSpan records);

 private:
  // An earlier response had no batch from the first of these offsets up to the second.
  std::int64_t gap_start_ = -1;
  std::int64_t gap_end_ = -1;
};

}  // namespace penstock::mirror
