// Measures how fast a size has grown over the last 30 seconds.
//
// Threads: one. The class reads no clock. Bounds: It keeps at most one sample per second.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace penstock::reconcile {

class GrowthMeter {
 public:
  // An interval in which the size shrank is left out, because retention or compaction has hidden its writes.
  void add_sample(std::int64_t bytes, std::int64_t at_ms);
  // Returns none until three seconds have been measured.
  std::optional<std::int64_t> bytes_per_second() const;

 private:
  struct Sample {
    std::int64_t bytes = 0;
    std::int64_t ms = 0;
  };

  std::optional<Sample> last_;
  std::vector<Sample> intervals_;
  Sample total_;  // This is the sum of the intervals.
};

}  // namespace penstock::reconcile
