// The answers of a connection that wait to be written, in order.
//
// Threads: one reactor.
#pragma once

#include <cstddef>
#include <deque>

#include "base/error.h"
#include "base/memory_budget.h"
#include "base/net/channel.h"
#include "broker/net/request_sink.h"

namespace penstock::net {

class OutQueue {
 public:
  // `memory` may be null.
  explicit OutQueue(base::MemoryBudget* memory) : charge_(memory) {}

  // Returns its size. The queue's memory counts for the API whose response first made it worth counting.
  std::size_t push(OutPart part, base::MemoryBudget::Account api);
  bool is_empty() const { return parts_.empty(); }
  // What waits, with what each part costs besides its bytes.
  std::size_t bytes() const { return bytes_; }
  std::size_t charged_bytes() const { return charge_.bytes(); }

  // One write of as much as the channel takes. REQUIRES: not empty. ERRORS: those of the channel.
  base::Result<IoStatus> write(Channel& channel);

 private:
  base::Result<IoStatus> write_memory(Channel& channel);

  std::deque<OutPart> parts_;
  std::size_t done_ = 0;  // Bytes of the first part already written.
  std::size_t bytes_ = 0;
  std::size_t memory_bytes_ = 0;
  base::MemoryCharge charge_;
};

}  // namespace penstock::net
