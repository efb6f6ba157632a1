// Bounds the memory that the threads of a process use together for large decompressed batches.
//
// A batch does not say how large it will become, so its output reserves memory step by step. When a step does
// not fit, one batch may exceed the limit until it is finished, and the others wait for their turn in order.
// That batch never waits, so partly decompressed batches cannot block each other.
//
// Bounds: the limit, one batch of any size, and kUncountedBytes for each decompressor.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <list>
#include <mutex>

#include "kafka/compression.h"

namespace penstock::kafka {

// Threads: any. Lifetime: It outlives its scopes.
class DecompressionMemory {
 public:
  // An output of up to this size needs no reservation. Larger ones grow in steps of this size.
  static constexpr std::size_t kUncountedBytes = 4 << 20;

  explicit DecompressionMemory(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  // It has no limit until the program sets one.
  static DecompressionMemory& of_process();

  void set_bytes_max(std::size_t bytes);
  // Returns the number of threads that wait for memory.
  std::size_t waiting() const;

 private:
  friend class DecompressionScope;

  void grow(DecompressionScope& scope, std::size_t bytes);
  void release(DecompressionScope& scope);

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t bytes_max_;
  std::size_t used_ = 0;  // This does not include what `exceeding_` has taken beyond the limit.
  const DecompressionScope* exceeding_ = nullptr;
  std::list<const DecompressionScope*> waiting_;
};

// Counts a decompressor's output for as long as the caller works with it. The decompressor's results are not
// valid after the scope has ended.
//
// Threads: Decompression blocks its thread while it waits, so never use a scope on a reactor.
// Lifetime: The decompressor outlives it. Other threads may wait for its end, so it must not contain a sleep
// or another scope.
class DecompressionScope {
 public:
  explicit DecompressionScope(Decompressor& decompressor,
                              DecompressionMemory& memory = DecompressionMemory::of_process());
  ~DecompressionScope();
  DecompressionScope(const DecompressionScope&) = delete;
  DecompressionScope& operator=(const DecompressionScope&) = delete;

  // Returns once the output may grow to `output_bytes`.
  void reserve(std::size_t output_bytes);

 private:
  friend class DecompressionMemory;

  Decompressor& decompressor_;
  DecompressionMemory& memory_;
  std::size_t allowed_bytes_ = DecompressionMemory::kUncountedBytes;
  std::size_t counted_bytes_ = 0;
};

}  // namespace penstock::kafka
