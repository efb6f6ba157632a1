#include "broker/backup/store_monitor.h"

#include <algorithm>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/aio/sleep.h"
#include "base/metrics.h"
#include "base/objects/check.h"
#include "broker/backup/logger.h"
#include "kafka/backup/repository.h"

namespace penstock::backup {

namespace {

constexpr base::Duration kStoreCheckInterval = base::seconds(300);
constexpr base::Duration kFailingStoreCheckInterval = base::seconds(10);

base::Gauge store_failing(
    "penstock_object_storage_failing",
    "1 if this broker's last attempt to write, read and delete a test object in the object store failed.");
base::Gauge lifecycle_rule_missing("penstock_object_storage_lifecycle_rule_missing",
                                   "1 if the bucket has versioning and no lifecycle rule that expires "
                                   "noncurrent versions, so deletes free no space.");
base::Gauge lifecycle_rule_unverified(
    "penstock_object_storage_lifecycle_rule_unverified",
    "1 if the bucket has versioning and this broker cannot read its lifecycle rules.");
base::Gauge last_backup_time(
    "penstock_backup_last_success_timestamp_seconds",
    "The time of this cluster's newest backup in the object store, or 0 if it has none.");
base::Gauge last_check_time(
    "penstock_object_storage_last_check_timestamp_seconds",
    "The time at which this broker last listed the backups in the object store, or 0 if it has not yet.");

constexpr std::string_view kLifecycleRule =
    R"({"Status":"Enabled","Filter":{},"NoncurrentVersionExpiration":{"NoncurrentDays":7},)"
    R"("Expiration":{"ExpiredObjectDeleteMarker":true}})";

}  // namespace

aio::Task<> StoreMonitor::run(aio::CancelToken cancel) {
  const auto stopping = cancel.on_cancel([this] { wake_.cancel(); });
  while (!cancel.is_cancelled()) {
    wake_ = {};
    const std::uint64_t errors = count_errors_();
    co_await check(cancel);
    const bool is_failing = outcome_ && !*outcome_;
    const base::MonoTime due = reactor_.now() + kStoreCheckInterval;
    while (co_await aio::sleep_for(reactor_, kFailingStoreCheckInterval, wake_.token())) {
      if (is_failing || count_errors_() != errors || reactor_.now() >= due) break;
    }
  }
}

aio::Task<> StoreMonitor::check(aio::CancelToken cancel) {
  const auto checked = co_await objects::check_writable(store_, random_, cancel);
  if (cancel.is_cancelled()) co_return;
  const bool was_failing = outcome_ && !*outcome_;
  if (!checked && (!was_failing || outcome_->error().fault() != checked.error().fault()))
    logger.warn("Failed to use the object store {}: {}", store_.location(), checked.error().what());
  if (checked && was_failing) logger.info("The object store {} is usable again", store_.location());
  if (checked) co_await check_versioning(checked->is_versioned, cancel);
  outcome_ = checked;
  store_failing.set(checked ? 0 : 1);
  Bucket bucket(reactor_, store_, {.cancel = cancel});
  const std::int64_t began_ms = reactor_.wall_ms();
  const auto backups = co_await list_backups(bucket);
  if (!backups) co_return;
  std::int64_t newest_ms = 0;
  for (const Manifest& backup : *backups) {
    if (backup.cluster_id == cluster_id_) newest_ms = std::max(newest_ms, backup.time_ms);
  }
  last_backup_time.set(newest_ms / 1000);
  last_check_time.set(began_ms / 1000);
}

aio::Task<> StoreMonitor::check_versioning(bool is_versioned, aio::CancelToken cancel) {
  objects::StoreResult<bool> frees_space = true;
  if (is_versioned) frees_space = co_await store_.expires_noncurrent_versions(cancel);
  if (cancel.is_cancelled()) co_return;
  // A short outage says nothing about the rules, so the last result stays.
  if (!frees_space && frees_space.error().is_transient() && is_versioned_) co_return;
  std::string warning;
  if (!frees_space) {
    warning = fmt::format(
        "The bucket has versioning, and its lifecycle rules cannot be read ({}). Deleted objects free no "
        "space "
        "without a rule such as {}. Add it, and allow s3:GetLifecycleConfiguration so that the brokers can "
        "verify it",
        objects::fault_name(frees_space.error().fault()), kLifecycleRule);
  } else if (!*frees_space) {
    warning =
        fmt::format("The bucket has versioning, so deleted objects free no space. Add the lifecycle rule {}",
                    kLifecycleRule);
  }
  if (!warning.empty() && warning != warning_) logger.warn("Object store {}: {}", store_.location(), warning);
  is_versioned_ = is_versioned;
  warning_ = std::move(warning);
  lifecycle_rule_missing.set(frees_space && !*frees_space ? 1 : 0);
  lifecycle_rule_unverified.set(frees_space ? 0 : 1);
}

nlohmann::ordered_json StoreMonitor::describe() const {
  nlohmann::ordered_json json = {
      {"configured", true}, {"location", store_.location()}, {"state", outcome_ ? "Ready" : "Checking"}};
  if (is_versioned_) json["versioned"] = true;
  if (!warning_.empty()) json["warning"] = warning_;
  if (!outcome_ || *outcome_) return json;
  json.update({{"state", "Failing"},
               {"fault", objects::fault_name(outcome_->error().fault())},
               {"message", outcome_->error().what()}});
  return json;
}

}  // namespace penstock::backup
