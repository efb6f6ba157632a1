// Configs of the log cleaner. What a topic says for itself is in storage::CompactionConfig.
#pragma once

#include <cstdint>
#include <limits>

#include "base/clock.h"
#include "base/config.h"

namespace penstock::replication {

struct CleanerConfig : base::ConfigSection {
  base::Key<bool> enable{
      this,
      "log.cleaner.enable",
      true,
      {},
      base::Update::kReadOnly,
      "Whether the log cleaner runs. If false, topics with cleanup.policy=compact are not compacted."};
  base::Key<std::int32_t> threads{
      this,       "log.cleaner.threads",      1,
      {.min = 0}, base::Update::kClusterWide, "The number of logs that are compacted concurrently."};
  base::Key<std::int64_t> backoff_ms{this,
                                     "log.cleaner.backoff.ms",
                                     15000,
                                     {.min = 0},
                                     base::Update::kClusterWide,
                                     "How long the log cleaner sleeps when there are no logs to clean."};
  base::Key<std::int64_t> map_bytes_max{
      this,
      "log.cleaner.dedupe.buffer.size",
      134217728,
      {},
      base::Update::kClusterWide,
      "The total memory for key deduplication across all logs that are being compacted."};
  base::Key<double> map_load_max{this,
                                 "log.cleaner.io.buffer.load.factor",
                                 0.9,
                                 {},
                                 base::Update::kClusterWide,
                                 "The maximum load factor of the log cleaner's deduplication buffer."};
  base::Key<double> io_bytes_per_second{
      this,
      "log.cleaner.io.max.bytes.per.second",
      std::numeric_limits<double>::max(),
      {},
      base::Update::kClusterWide,
      "The maximum bytes per second that the log cleaner reads and writes."};
};

// The same as values of one moment.
struct CleanerLimits {
  std::size_t threads = 1;
  base::Duration backoff = base::seconds(15);
  std::size_t map_bytes_max = 128 << 20;  // Of each thread.
  double map_load_max = 0.9;
  double io_bytes_per_second = std::numeric_limits<double>::max();  // Of each thread.

  explicit CleanerLimits(const CleanerConfig& config);
};

}  // namespace penstock::replication
