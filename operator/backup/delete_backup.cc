// Deletes the backup of a KafkaBackup from the bucket. A name alone does not prove whose backup it is, so the
// ID in the bucket must be the one in the status.
#include <fmt/core.h>

#include "operator/backup/backup_context.h"
#include "operator/backup/backups.h"
#include "operator/backup/job.h"
#include "operator/backup/restoring_cluster.h"
#include "operator/controller/logger.h"
#include "operator/controller/report.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/backup/kafka_backup.h"

namespace penstock::reconcile {
namespace {

// After this time, a deleted KafkaBackup is released and its backup stays in the bucket.
constexpr std::int64_t kFinalizerTimeoutMs = 300'000;
constexpr auto kDeleteRetryInterval = base::seconds(5);

// A backup that was deleted while it ran has no ID yet, but it had proven that the name was unused.
bool is_own_backup(const Json& stored, const resources::BackupStatus& status) {
  if (!status.backup_id.empty()) return kube::text_at(stored, "/id") == status.backup_id;
  return kube::text_at(stored, "/clusterId") == status.cluster_id;
}

// A namespace's deletion may reach its KafkaBackups before its KafkaCluster. The operator may not read
// Namespaces, but the API server creates nothing in a terminating one. This Event is specific to the
// resource, so it can exist only if the resource was deleted before its namespace.
aio::Task<base::Result<>> prove_namespace_active(BackupContext& context, const Json& backup) {
  const kube::ObjectMeta meta = kube::read_meta(backup);
  const std::string now = kube::rfc3339(context.wall_ms);
  Json event = {
      {"apiVersion", "v1"}, {"kind", "Event"}, {"type", "Normal"}, {"reason", "Deleting"}, {"count", 1}};
  event["metadata"] = {{"name", "delete-backup." + meta.uid}, {"namespace", meta.ns}};
  event["involvedObject"] = {{"apiVersion", kube::kKafkaBackupKind.api_version()},
                             {"kind", kube::kKafkaBackupKind.kind},
                             {"name", meta.name},
                             {"namespace", meta.ns},
                             {"uid", meta.uid}};
  event["message"] = "Deleting the backup from the bucket, because spec.deletionPolicy is Delete";
  event["source"]["component"] = "penstock-operator";
  event["firstTimestamp"] = now;
  event["lastTimestamp"] = now;
  CO_TRY(co_await context.deps.kube.apply(kube::kEventKind, std::move(event), {}));
  co_return base::Result<>();
}

// The Event is on the KafkaCluster, because the KafkaBackup is about to be deleted.
aio::Task<> warn_of_remaining_objects(BackupContext& context, std::string backup_name, Finding warning) {
  warning.about = std::move(backup_name);
  log.warn("{}", warning.message);
  co_await tell(context.deps, context.cluster, std::move(warning), context.wall_ms);
}

// A deletion removes the manifest first, and then keeps all objects if another backup is unreadable. The
// first deletion that succeeds removes them, so waiting here would keep retention from reaching that backup.
aio::Task<bool> accept_unswept_deletion(BackupContext& context, const BackupBroker& broker, std::string name,
                                        std::string cause) {
  const auto stored = co_await broker.api.find_backup(name);
  if (!stored || !stored->is_null()) co_return false;
  Finding warning{
      Severity::kWarning, "BackupCorrupt",
      fmt::format(
          "Backup {} was deleted, but its objects remain in {} until the unreadable backup is deleted: {}",
          name, broker.location, cause)};
  co_await warn_of_remaining_objects(context, name, std::move(warning));
  co_return true;
}

// Returns why the backup stays in the bucket, an empty string if it is gone, or nothing to try again later.
aio::Task<base::Result<std::optional<std::string>>> try_delete(BackupContext& context, SeenBackup& backup) {
  if (backup.spec().is_pinned) co_return "it is pinned";
  if (backup.status().is_adopted) co_return "this KafkaBackup did not take it";
  // The cache may not show yet that the cluster is being deleted with its namespace.
  const auto cluster =
      co_await context.deps.kube.get(kube::kKafkaClusterKind, context.ns, context.cluster_name);
  if (!cluster && cluster.error().code() != base::Errc::kNotFound) co_return base::fail(cluster.error());
  if (!cluster || kube::is_being_deleted(*cluster)) co_return "its KafkaCluster no longer exists";
  const auto broker = co_await choose_backup_broker(context, backup.status().job.pod);
  if (!broker && broker.error().severity == Severity::kBlocked)
    co_return "its KafkaCluster has no object storage";
  if (!broker) {
    CO_TRY(
        co_await write_backup_status(context, backup, kube::object_at(*backup, "/status"), broker.error()));
    co_return std::nullopt;
  }
  if (broker->location != backup.status().location) co_return "its KafkaCluster now uses " + broker->location;
  if (backup.status().state != resources::WorkState::kDeleting)
    CO_TRY(co_await prove_namespace_active(context, *backup));
  CO_TRY_ASSIGN(const bool is_gone, co_await delete_from_bucket(context, *broker, backup));
  if (!is_gone) co_return std::nullopt;
  co_return "";
}

}  // namespace

aio::Task<base::Result<bool>> delete_from_bucket(BackupContext& context, const BackupBroker& broker,
                                                 SeenBackup& backup) {
  const std::string name = kube::name_of(*backup);
  Json status = kube::object_at(*backup, "/status");
  const bool is_deleting = backup.status().state == resources::WorkState::kDeleting;
  if (const base::Duration pause = time_until_retry(backup.status().job, context.wall_ms);
      is_deleting && pause > base::Duration::zero()) {
    context.requeue_in(pause);
    co_return false;
  }
  if (!is_deleting) {
    context.requeue_in(kJobPollInterval);
    status["state"] = "Deleting";
    status.erase("job");
    CO_TRY_ASSIGN(
        const bool is_written,
        co_await write_backup_status(context, backup, status, waiting("Deleting", "Deleting the backup")));
    if (!is_written) co_return false;
    log.info("Deleting backup {} of KafkaCluster {}/{} from {}", name, context.ns, context.cluster_name,
             broker.location);
    status = kube::object_at(*backup, "/status");
  }
  if (const std::string restoring = find_restoring_cluster(context, name);
      !restoring.empty() && backup.status().job.id.empty()) {
    CO_TRY(co_await write_backup_status(
        context, backup, std::move(status),
        waiting("Deleting", "Waiting for " + restoring + " to finish restoring this backup")));
    co_return false;
  }
  context.requeue_in(kJobPollInterval);
  if (backup.status().job.id.empty()) {
    CO_TRY_ASSIGN(const Json stored, co_await broker.api.find_backup(name));
    if (stored.is_object() && !is_own_backup(stored, backup.status())) co_return true;
    CO_TRY_ASSIGN(const bool is_current,
                  co_await is_still_there(context.deps, kube::kKafkaBackupKind, *backup));
    if (!is_current) co_return false;
    // The status may have been lost. A broker of the previous release has no pins.
    if (!backup.spec().is_pinned) {
      const auto unpinned = co_await broker.api.set_pinned(name, false);
      if (!unpinned && unpinned.error().code() != base::Errc::kUnsupported)
        co_return base::fail(unpinned.error());
      if (backup.status().is_pinned) status["pinned"] = false;
    }
  }
  Json request = {{"action", "Delete"}, {"backup", name}};
  const JobOutcome job = co_await advance_job(broker.api, std::move(request), status, context.wall_ms);
  if (job.state == JobOutcome::State::kCompleted) {
    for (const std::string& text : job.warnings) {
      Finding warning{Severity::kWarning, "BackupLeftBehind",
                      fmt::format("Backup {} was deleted. {}", name, text)};
      co_await warn_of_remaining_objects(context, name, std::move(warning));
    }
    co_return true;
  }
  if (job.reason == "BackupCorrupt") {
    if (co_await accept_unswept_deletion(context, broker, name, job.message)) co_return true;
  }
  const bool is_running = job.state == JobOutcome::State::kRunning;
  CO_TRY(co_await write_backup_status(context, backup, std::move(status),
                                      waiting("Deleting", is_running ? "Deleting the backup" : job.message)));
  co_return false;
}

aio::Task<base::Result<>> finalize_backup(BackupContext& context, SeenBackup backup) {
  const auto state = backup.status().state;
  const bool may_have_backup =
      state != resources::WorkState::kPending && state != resources::WorkState::kFailed;
  if (may_have_backup && backup.spec().deletes_backup) {
    const auto deleted_ms = kube::parse_rfc3339(kube::text_at(*backup, "/metadata/deletionTimestamp"));
    const bool is_late = !deleted_ms || context.wall_ms - *deleted_ms >= kFinalizerTimeoutMs;
    const auto outcome = co_await try_delete(context, backup);
    const bool is_decided = outcome && outcome->has_value();
    if (!is_decided && !is_late) {
      if (!outcome)
        log.warn("Failed to delete backup {}: {}", kube::name_of(*backup), outcome.error().what());
      context.requeue_in(kDeleteRetryInterval);
      co_return base::Result<>();
    }
    const std::string why = is_decided ? outcome->value_or("") : "it was not deleted within five minutes";
    if (!why.empty()) {
      const std::string message = fmt::format(
          "Backup {0} may remain in {1}, because {2}. If you no longer need it, run `penstock backup delete "
          "{0} --store LOCATION` with that location",
          kube::name_of(*backup), backup.status().location, why);
      log.warn("{}", message);
      co_await tell(context.deps, *backup, {Severity::kWarning, "BackupLeftBehind", message},
                    context.wall_ms);
    }
  }
  Seen seen = backup.seen();
  co_return co_await set_finalizer(context.deps, kube::kKafkaBackupKind, seen, kBackupFinalizer, false);
}

}  // namespace penstock::reconcile
