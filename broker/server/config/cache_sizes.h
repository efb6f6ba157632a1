// Sizes the broker's caches for the memory that its container may use.
//
// Threads: A MemoryLimit belongs to one thread at a time.
#pragma once

#include <cstddef>

#include "base/config.h"

namespace penstock::server {

// Sets each cache that `properties` leaves unset to its share of the memory, if that is less than its
// default.
void fit_caches_to_memory(std::size_t memory_bytes, base::Properties& properties);

// The memory that a node may use. It can change while the node runs.
class MemoryLimit {
 public:
  // Applies fit_caches_to_memory(), and remembers which of the properties that has set.
  void set_at_start(std::size_t bytes, base::Properties& properties);
  void set(std::size_t bytes) { bytes_ = bytes; }

  std::size_t bytes() const { return bytes_; }
  // Returns `properties` with the cache sizes of the present limit in place of those of the start.
  base::Properties refit(base::Properties properties) const;

 private:
  std::size_t bytes_ = std::size_t{1} << 30;
  base::Properties fitted_at_start_;
};

}  // namespace penstock::server
