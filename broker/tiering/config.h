// The broker configs of tiered storage. Those of the object store are in base/objects/settings.h.
//
// Threads: It is loaded once, and then read by any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/config.h"
#include "base/tuning_key.h"

namespace penstock::remote {

inline constexpr std::string_view kCloneLocation = "penstock.remote.clone.location";

struct TieredStorageConfig final : base::ConfigSection {
  base::Key<bool> is_enabled{
      this,
      "remote.log.storage.system.enable",
      false,
      {},
      base::Update::kReadOnly,
      "Whether topics may use tiered storage. Set it on all brokers and controllers. Brokers also need "
      "penstock.object.store.bucket or penstock.object.store.directory."};
  base::Key<std::int64_t> interval_ms{
      this,
      "remote.log.manager.task.interval.ms",
      30'000,
      {.min = 1},
      base::Update::kReadOnly,
      "How often tiered partitions are checked for segments to upload or delete."};
  base::Key<std::int64_t> copy_bytes_per_second{
      this,
      "remote.log.manager.copy.max.bytes.per.second",
      INT64_MAX,
      {.min = 1},
      base::Update::kClusterWide,
      "The maximum average rate at which a broker uploads segments to remote storage."};
  base::Key<std::int64_t> fetch_bytes_per_second{
      this,
      "remote.log.manager.fetch.max.bytes.per.second",
      INT64_MAX,
      {.min = 1},
      base::Update::kClusterWide,
      "The maximum average rate at which a broker serves records from remote storage."};
  base::TuningKey<std::int64_t> cache_bytes{
      this,
      "penstock.remote.cache.bytes",
      48 << 20,
      {.min = 0},
      base::Update::kReadOnly,
      "The memory for records and indexes that were downloaded from remote "
      "storage. The broker uses at least 6 MiB."};
  base::Key<std::string> clone_location{
      this,
      kCloneLocation,
      "",
      {},
      base::Update::kClusterWide,
      "The brokers set this to their store's location if another cluster with their cluster ID uses it. They "
      "then delete no remote segments there."};
  base::Key<std::int32_t> metadata_partitions{
      this,
      "rlmm.config.remote.log.metadata.topic.num.partitions",
      50,
      {.min = 1},
      base::Update::kReadOnly,
      "The number of partitions with which __remote_log_metadata is created."};
  base::Key<std::int16_t> metadata_replicas{this,
                                            "rlmm.config.remote.log.metadata.topic.replication.factor",
                                            3,
                                            {.min = 1},
                                            base::Update::kReadOnly,
                                            "The replication factor of __remote_log_metadata. Nothing is "
                                            "uploaded until there are enough brokers to "
                                            "create it."};
  base::Key<std::int16_t> metadata_min_isr{
      this,
      "rlmm.config.remote.log.metadata.topic.min.isr",
      2,
      {.min = 1},
      base::Update::kReadOnly,
      "The min.insync.replicas of __remote_log_metadata, capped at its replication factor."};
};

}  // namespace penstock::remote
