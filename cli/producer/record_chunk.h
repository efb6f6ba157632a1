// A RecordChunk holds copies of records in one compact buffer, until they are sent.
//
// Threads: values.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "cli/producer/accumulator.h"

namespace penstock::producer {

class RecordChunk {
 public:
  void add(const OutgoingRecord& record);
  // Returns the records in order, each once. A record is valid until the next call of any function.
  std::optional<OutgoingRecord> take();

  bool is_empty() const { return taken_bytes_ == bytes_.size(); }
  std::size_t size_bytes() const { return bytes_.size(); }
  // The buffer keeps its capacity.
  void clear() {
    bytes_.bytes().clear();
    taken_bytes_ = 0;
  }

 private:
  base::ByteWriter bytes_;
  std::size_t taken_bytes_ = 0;
  std::vector<kafka::RecordHeader> headers_;
};

}  // namespace penstock::producer
