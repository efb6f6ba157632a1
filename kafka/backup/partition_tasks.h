// Runs a task for each partition of a job. The bucket's window limits their requests, so this only bounds
// what else they hold, and how long a failed job takes to end: up to 64 small partitions are in progress at
// once, but only 4 large ones.
//
// Threads: the tasks start on `reactor` and must resume there.
#pragma once

#include <cstdint>
#include <functional>

#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/error.h"

namespace penstock::backup {

// The tasks start in order. After a failure it starts no more, and returns the first error.
aio::Task<base::Result<>> run_partition_tasks(aio::Reactor& reactor, std::size_t count,
                                              std::function<std::int64_t(std::size_t)> bytes_of,
                                              std::function<aio::Task<base::Result<>>(std::size_t)> run);

}  // namespace penstock::backup
