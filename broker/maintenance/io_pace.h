// Background work on disks that leaves room for others.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

#include "base/aio/reactor.h"
#include "base/aio/sleep.h"
#include "base/aio/task.h"

namespace penstock::replication {

// A stop waits for no longer rest.
inline constexpr base::Duration kRestMax = base::milliseconds(200);

// Resumes when `bytes` that were read or written since `since` are no more than so many in a second, or soon
// after `is_stopping` is set. Awaited on `reactor`.
inline aio::Task<> keep_pace(aio::Reactor& reactor, std::int64_t bytes, double bytes_per_second,
                             base::MonoTime since, const std::atomic<bool>& is_stopping) {
  constexpr double kSecondsMax = 3600;
  const double seconds = std::min(static_cast<double>(bytes) / bytes_per_second, kSecondsMax);
  const base::MonoTime until =
      since + std::chrono::duration_cast<base::Duration>(std::chrono::duration<double>(seconds));
  while (reactor.now() < until && !is_stopping) {
    const base::Duration left = until - reactor.now();
    std::ignore = co_await aio::sleep_for(reactor, std::min<base::Duration>(left, kRestMax));
  }
}

}  // namespace penstock::replication
