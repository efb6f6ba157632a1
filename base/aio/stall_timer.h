// Measures how long a reactor's task has run, without the time in which its thread waited for a CPU.
//
// The kernel reports a wait only when it has ended, so a result can be too high until then.
// Threads: This is a plain value.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

namespace penstock::aio {

class StallTimer {
 public:
  static constexpr auto kSampleInterval = std::chrono::milliseconds(10);

  StallTimer() = default;
  explicit StallTimer(std::chrono::steady_clock::time_point first_seen) : start_(first_seen) {}

  // `waited` is the thread's total wait for a CPU, and was read just before `now`.
  std::chrono::nanoseconds sample(std::chrono::steady_clock::time_point now,
                                  std::chrono::nanoseconds waited) {
    if (!waited_before_) {
      waited_before_ = waited;
      // Waits before the first sample are unknown. If that sample is late, the machine was short of CPU.
      start_ = std::max(start_, now - kSampleInterval);
    }
    return std::max<std::chrono::nanoseconds>(now - start_ - (waited - *waited_before_), {});
  }

 private:
  std::chrono::steady_clock::time_point start_;
  std::optional<std::chrono::nanoseconds> waited_before_;
};

}  // namespace penstock::aio
