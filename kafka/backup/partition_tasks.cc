#include "kafka/backup/partition_tasks.h"

#include <algorithm>

#include "base/aio/concurrently.h"
#include "base/transfer/queue.h"

namespace penstock::backup {

namespace {

constexpr std::int64_t kSmallPartitionBytes = 1 << 20;
constexpr std::int64_t kLargePartitionBytes = 16 << 20;
constexpr std::int64_t kPartitionTasksMax = 64;

}  // namespace

aio::Task<base::Result<>> run_partition_tasks(aio::Reactor& reactor, std::size_t count,
                                              std::function<std::int64_t(std::size_t)> bytes_of,
                                              std::function<aio::Task<base::Result<>>(std::size_t)> run) {
  transfer::Queue running(reactor, kPartitionTasksMax * kSmallPartitionBytes);
  base::Result<> outcome;
  const auto run_in_turn = [&](std::size_t i) -> aio::Task<base::Result<>> {
    const auto permit =
        co_await running.acquire(std::clamp(bytes_of(i), kSmallPartitionBytes, kLargePartitionBytes));
    if (!outcome) co_return outcome;
    const base::Result<> result = co_await run(i);
    if (outcome) outcome = result;
    co_return outcome;
  };
  co_return co_await aio::run_concurrently(reactor, count, kPartitionTasksMax, run_in_turn);
}

}  // namespace penstock::backup
