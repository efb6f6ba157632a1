// How long records took: all of them counted, in the same few kilobytes however many they are.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <vector>

namespace penstock::perf {

class Latencies {
 public:
  void add(std::int64_t us);

  // All are 0 while nothing was added.
  double mean_ms() const;
  double max_ms() const { return static_cast<double>(max_us_) / 1000; }
  // What `share` (0 to 1) of them took at most; too high by less than one in a hundred.
  double quantile_ms(double share) const;

 private:
  std::vector<std::int64_t> buckets_;
  std::int64_t count_ = 0;
  double sum_us_ = 0;
  std::int64_t max_us_ = 0;
};

}  // namespace penstock::perf
