// Runs numbered tasks on one reactor, a bounded number at a time.
#pragma once

#include <cstddef>
#include <functional>

#include "base/aio/task.h"
#include "base/error.h"

namespace penstock::backup {

// A job works on this many partitions at a time, and holds about one chunk for each.
inline constexpr std::size_t kPartitionsAtOnce = 4;

// Calls work(0) to work(count - 1). After a failure it starts no more, and returns the first error when the
// running tasks have ended.
aio::Task<base::Result<>> run_concurrently(std::size_t count, std::size_t at_once,
                                           std::function<aio::Task<base::Result<>>(std::size_t)> work);

}  // namespace penstock::backup
