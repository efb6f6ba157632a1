// What the cleaner and the scrubber have in common: how much they do at once, and how they treat a failure.
//
// Threads: constants and a pure function.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/clock.h"
#include "base/error.h"

namespace penstock::replication {

// One step on the blocking pool.
inline constexpr std::int64_t kStepBytes = 1 << 20;
// So many logs or segments are remembered of one look at all of them.
inline constexpr std::size_t kDueMax = 1000;
// What has failed is left alone for a pause that grows from the first to the longest.
inline constexpr base::Duration kFirstPause = base::seconds(60);
inline constexpr base::Duration kPauseMax = base::seconds(86'400);
inline constexpr base::Duration kPassingPause = base::seconds(1);

// The log has changed meanwhile, or is about to. Nothing is wrong with it.
inline bool is_passing(const base::Error& error) {
  return error.code() == base::Errc::kConflict || error.code() == base::Errc::kUnavailable;
}

}  // namespace penstock::replication
