// What brokers report about tiered storage, backups and restores. The doctor and the console both read it.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/metrics_parser.h"

namespace penstock::diagnosis {

// Counters count from the start of the broker.
struct ObjectStorageMetrics {
  bool is_failing = false;  // This is the result of the broker's last check of the store.
  // These two are set only if the bucket has versioning.
  bool is_lifecycle_rule_missing = false;
  bool is_lifecycle_rule_unverified = false;
  std::optional<std::int64_t> last_backup_ms{};
  std::optional<std::int64_t> checked_ms{};  // The broker listed the backups at this time.
  bool has_transfers = false;                // Tiered storage has uploaded or downloaded something.
  std::int64_t upload_lag_bytes = 0;
  std::int64_t loading_metadata_partitions = 0;
  std::int64_t failed_tiering_tasks = 0;
  std::map<std::string, std::int64_t> errors_by_fault{};  // It has at most 32 entries, and none is zero.
  std::int64_t failed_backups = 0;
  std::int64_t failed_restores = 0;

  // Ignores a sample of any other metric, and a value that is negative or too large to be real.
  void read(const base::MetricSample& sample);
  // Adds another broker's metrics, so that the result describes the cluster.
  void add(const ObjectStorageMetrics& other);
  std::int64_t errors() const;
};

}  // namespace penstock::diagnosis
