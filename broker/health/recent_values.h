// The samples of one measurement from the last 30 seconds.
//
// Threads: It belongs to one thread. Bounds: It keeps 60 samples.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

#include "base/clock.h"

namespace penstock::health {

class RecentValues {
 public:
  void add(base::Duration value, base::MonoTime now) {
    if (samples_.size() == kSamplesMax) samples_.pop_front();
    samples_.emplace_back(now, value);
  }

  base::Duration peak(base::MonoTime now) const {
    base::Duration peak{};
    for (const auto& [at, value] : samples_) {
      if (now - at <= kWindow) peak = std::max(peak, value);
    }
    return peak;
  }

  // Returns the value that 10 of the last 20 samples reached, or zero if there are fewer than 10.
  base::Duration sustained(base::MonoTime now) const {
    std::vector<base::Duration> last;
    for (auto sample = samples_.rbegin(); sample != samples_.rend() && last.size() < 2 * kSustained;
         ++sample) {
      if (now - sample->first <= kWindow) last.push_back(sample->second);
    }
    if (last.size() < kSustained) return {};
    std::ranges::sort(last);
    return last[last.size() - kSustained];
  }

 private:
  static constexpr base::Duration kWindow = base::seconds(30);
  static constexpr std::size_t kSamplesMax = 60;
  static constexpr std::size_t kSustained = 10;

  std::deque<std::pair<base::MonoTime, base::Duration>> samples_;
};

}  // namespace penstock::health
