// Decides which results of remote reads are dropped before a fetch has taken them.
//
// Threads: This is a pure function.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/clock.h"

namespace penstock::remote {

// A result of this age gives way to a new read that has no other room.
inline constexpr base::Duration kUntakenMin = base::seconds(2);
// A result of this age is dropped anyway. It is the default of the consumer's max.poll.interval.ms.
inline constexpr base::Duration kUntakenMax = base::seconds(300);

// Returns whether another read fits. The values of `reads` have a `finished_at`, which is MonoTime::max()
// while the read is running. Results stay as long as possible, because a slow consumer that also has local
// records to fetch never waits for a read, and advances only by taking an earlier fetch's result.
template <typename Reads>
bool make_room_for_read(Reads& reads, std::size_t reads_max, base::MonoTime now) {
  const auto finished_at = [](const auto& entry) { return entry.second.finished_at; };
  std::erase_if(reads, [&](const auto& entry) { return finished_at(entry) < now - kUntakenMax; });
  if (reads.size() < reads_max) return true;
  const auto oldest = std::ranges::min_element(reads, {}, finished_at);
  if (oldest == reads.end() || finished_at(*oldest) >= now - kUntakenMin) return false;
  reads.erase(oldest);
  return true;
}

}  // namespace penstock::remote
