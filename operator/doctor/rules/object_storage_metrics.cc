#include "operator/doctor/rules/object_storage_metrics.h"

#include <tuple>

namespace penstock::diagnosis {
namespace {

constexpr std::size_t kFaultsMax = 32;
// The values of 9,000 brokers can be added, or one can be converted to milliseconds, without an overflow.
constexpr double kStorageValueMax = 1e15;

void add_errors(std::map<std::string, std::int64_t>& errors, const std::string& fault, std::int64_t count) {
  if (count > 0 && (errors.size() < kFaultsMax || errors.contains(fault))) errors[fault] += count;
}

}  // namespace

void ObjectStorageMetrics::read(const base::MetricSample& sample) {
  const bool is_plausible = sample.value >= 0 && sample.value < kStorageValueMax;
  if (!is_plausible) return;
  const auto count = static_cast<std::int64_t>(sample.value);
  if (sample.name == "penstock_object_storage_failing") {
    is_failing = count > 0;
  } else if (sample.name == "penstock_object_storage_lifecycle_rule_missing") {
    is_lifecycle_rule_missing = count > 0;
  } else if (sample.name == "penstock_object_storage_lifecycle_rule_unverified") {
    is_lifecycle_rule_unverified = count > 0;
  } else if (sample.name == "penstock_remote_uploaded_bytes_total" ||
             sample.name == "penstock_remote_downloaded_bytes_total") {
    has_transfers = has_transfers || count > 0;
  } else if (sample.name == "penstock_backup_last_success_timestamp_seconds") {
    if (count > 0) last_backup_ms = count * 1000;
  } else if (sample.name == "penstock_object_storage_last_check_timestamp_seconds") {
    if (count > 0) checked_ms = count * 1000;
  } else if (sample.name == "penstock_remote_upload_lag_bytes") {
    upload_lag_bytes = count;
  } else if (sample.name == "penstock_remote_metadata_partitions_loading") {
    loading_metadata_partitions = count;
  } else if (sample.name == "penstock_remote_task_failures_total") {
    failed_tiering_tasks = count;
  } else if (sample.name == "penstock_remote_store_errors_total") {
    add_errors(errors_by_fault, sample.label("fault"), count);
  } else if (sample.name == "penstock_backup_job_failures_total") {
    if (sample.label("action") == "Create") failed_backups = count;
    if (sample.label("action") == "Restore") failed_restores = count;
  }
}

void ObjectStorageMetrics::add(const ObjectStorageMetrics& other) {
  is_failing = is_failing || other.is_failing;
  is_lifecycle_rule_missing = is_lifecycle_rule_missing || other.is_lifecycle_rule_missing;
  is_lifecycle_rule_unverified = is_lifecycle_rule_unverified || other.is_lifecycle_rule_unverified;
  has_transfers = has_transfers || other.has_transfers;
  // The latest listing counts, because an earlier one may include a backup that has been deleted since.
  if (std::tie(other.checked_ms, other.last_backup_ms) > std::tie(checked_ms, last_backup_ms)) {
    checked_ms = other.checked_ms;
    last_backup_ms = other.last_backup_ms;
  }
  upload_lag_bytes += other.upload_lag_bytes;
  loading_metadata_partitions += other.loading_metadata_partitions;
  failed_tiering_tasks += other.failed_tiering_tasks;
  for (const auto& [fault, count] : other.errors_by_fault) add_errors(errors_by_fault, fault, count);
  failed_backups += other.failed_backups;
  failed_restores += other.failed_restores;
}

std::int64_t ObjectStorageMetrics::errors() const {
  std::int64_t total = 0;
  for (const auto& [fault, count] : errors_by_fault) total += count;
  return total;
}

}  // namespace penstock::diagnosis
