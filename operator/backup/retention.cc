// Applies spec.backups.keep.
//
// A backup is deleted only if the bucket lists `keep` newer scheduled backups of the same Kafka cluster. The
// backups of an earlier cluster with the same name therefore outlive any number of backups of its successor.
// Retention deletes the backup first and the resource second. It uses no finalizer, so deleting a namespace
// deletes no scheduled backup.
#include <algorithm>
#include <functional>

#include "operator/backup/backup_context.h"
#include "operator/backup/backups.h"
#include "operator/backup/restoring_cluster.h"
#include "operator/controller/logger.h"

namespace penstock::reconcile {
namespace {

constexpr std::size_t kFailedBackupsKept = 3;

// Returns the scheduled backups in this state, newest first.
std::vector<Seen> scheduled_backups_in(const BackupContext& context, const std::string& state) {
  std::vector<Seen> backups;
  for (const Json* backup : backups_of(context.deps.store, context.ns, context.cluster_name)) {
    if (is_scheduled_backup(*backup) && backup_state(*backup) == state && !kube::is_being_deleted(*backup))
      backups.push_back(std::make_shared<const Json>(*backup));
  }
  std::ranges::reverse(backups);
  return backups;
}

aio::Task<base::Result<>> remove_backup_resource(BackupContext& context, Seen backup) {
  const kube::ObjectMeta meta = kube::read_meta(*backup);
  log.info("Deleting KafkaBackup {}, which spec.backups no longer keeps", meta.key());
  kube::DeleteOptions as_seen{.uid = meta.uid,
                              .resource_version = kube::text_at(*backup, "/metadata/resourceVersion")};
  const auto removed =
      co_await context.deps.kube.remove(kube::kKafkaBackupKind, meta.ns, meta.name, std::move(as_seen));
  // The change that caused a conflict triggers another reconcile.
  if (!removed && removed.error().code() != base::Errc::kConflict) co_return removed;
  co_return base::Result<>();
}

// Returns the oldest of `completed` that has expired and that no restore needs, or null. It marks those that
// the bucket lacks as failed.
aio::Task<base::Result<Seen>> find_expired(BackupContext& context, const BackupBroker& broker,
                                           std::vector<Seen> completed, std::size_t keep) {
  CO_TRY_ASSIGN(const Json stored, co_await broker.api.list_backups());
  std::size_t intact = 0;
  Seen expired;
  for (Seen& backup : completed) {
    const auto entry = std::find_if(stored.begin(), stored.end(), [&backup](const Json& one) {
      return kube::text_at(one, "/id") == kube::text_at(*backup, "/status/backupId");
    });
    if (intact >= keep) {
      if (find_restoring_cluster(context, kube::name_of(*backup)).empty()) expired = backup;
    } else if (entry == stored.end()) {
      Json status = kube::object_at(*backup, "/status");
      status["state"] = "Failed";
      CO_TRY(co_await write_backup_status(
          context, backup, std::move(status),
          blocked("BackupMissing", "The backup is no longer in " + broker.location)));
    } else if (!entry->contains("error")) {
      ++intact;
    }
  }
  co_return expired;
}

aio::Task<base::Result<>> expire_completed(BackupContext& context, std::size_t keep) {
  const std::string location = kube::text_at(context.cluster, "/status/objectStorage/location");
  const auto is_foreign = [&](const Seen& backup) {
    return kube::text_at(*backup, "/status/clusterId") != context.cluster_id() ||
           kube::text_at(*backup, "/status/location") != location;
  };
  std::vector<Seen> deleting = scheduled_backups_in(context, "Deleting");
  std::vector<Seen> completed = scheduled_backups_in(context, "Completed");
  std::erase_if(deleting, is_foreign);
  std::erase_if(completed, is_foreign);
  if (deleting.empty() && completed.size() <= keep) co_return base::Result<>();
  Seen backup = deleting.empty() ? nullptr : deleting.back();
  const auto broker =
      co_await choose_backup_broker(context, backup ? kube::text_at(*backup, "/status/job/pod") : "");
  if (!broker || broker->location != location) co_return base::Result<>();
  if (!backup) {
    std::ranges::sort(completed, std::greater(),
                      [](const Seen& one) { return kube::text_at(*one, "/status/time"); });
    CO_TRY_ASSIGN(backup, co_await find_expired(context, *broker, std::move(completed), keep));
    if (!backup) co_return base::Result<>();
    // The cache may have an outdated `keep`.
    CO_TRY_ASSIGN(const bool is_current,
                  co_await is_still_there(context.deps, kube::kKafkaClusterKind, context.cluster));
    if (!is_current) co_return base::Result<>();
  }
  CO_TRY_ASSIGN(const bool is_gone, co_await delete_from_bucket(context, *broker, backup));
  if (!is_gone) co_return base::Result<>();
  co_return co_await remove_backup_resource(context, std::move(backup));
}

}  // namespace

aio::Task<base::Result<>> apply_backup_retention(BackupContext& context) {
  const std::int64_t keep = kube::number_at(context.cluster, "/spec/backups/keep", 0);
  if (keep < 1 || kube::flag_at(context.cluster, "/spec/suspend")) co_return base::Result<>();
  const std::vector<Seen> failed = scheduled_backups_in(context, "Failed");
  for (std::size_t i = kFailedBackupsKept; i < failed.size(); ++i)
    CO_TRY(co_await remove_backup_resource(context, failed[i]));
  // During a rolling restart, the brokers may not agree on the bucket.
  if (!context.running.empty() || kube::value_at(context.cluster, "/status/rollout").is_object())
    co_return base::Result<>();
  co_return co_await expire_completed(context, static_cast<std::size_t>(keep));
}

}  // namespace penstock::reconcile
