// Splits work on many partitions into batches, because a message to another thread costs as much as opening a
// small log or changing a partition's role.
//
// Threads: awaited on `home`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>

#include "base/aio/concurrently.h"

namespace penstock::replication {

inline constexpr std::size_t kBatchItemsMax = 64;

// Awaits `run(batch)` for consecutive parts of `items`, with at most `running_max` in progress. A short list
// has batches of one item, so that a slow log delays no other.
template <typename Item, typename Run>
auto run_in_batches(aio::Reactor& home, std::span<Item> items, std::size_t running_max, Run run,
                    std::size_t items_max = kBatchItemsMax) {
  constexpr std::size_t kBatchesPerWorkerMin = 8;
  const auto size =
      std::clamp<std::size_t>(items.size() / (running_max * kBatchesPerWorkerMin), 1, items_max);
  return aio::run_concurrently(home, (items.size() + size - 1) / size, running_max,
                               [items, size, run](std::size_t i) {
                                 return run(items.subspan(i * size, std::min(size, items.size() - i * size)));
                               });
}

}  // namespace penstock::replication
