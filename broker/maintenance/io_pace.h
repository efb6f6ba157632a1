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
// after `is_stopping` is set. Awaited on `reactor`. `Rate` is a double, or an atomic one that may change
// during the wait.
template <typename Rate>
aio::Task<> keep_pace(aio::Reactor& reactor, std::int64_t bytes, const Rate& bytes_per_second,
                      base::MonoTime since, const std::atomic<bool>& is_stopping) {
  constexpr double kSecondsMax = 3600;
  while (!is_stopping) {
    const std::chrono::duration<double> cost(
        std::min(static_cast<double>(bytes) / bytes_per_second, kSecondsMax));
    const base::Duration left = since + std::chrono::duration_cast<base::Duration>(cost) - reactor.now();
    if (left <= base::Duration::zero()) break;
    std::ignore = co_await aio::sleep_for(reactor, std::min<base::Duration>(left, kRestMax));
  }
}

}  // namespace penstock::replication
