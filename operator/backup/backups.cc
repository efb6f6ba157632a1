#include "operator/backup/backups.h"

#include <algorithm>
#include <tuple>

#include "operator/backup/backup_context.h"
#include "operator/backup/verify_schedule.h"
#include "operator/controller/report.h"
#include "operator/kube/object/conditions.h"
#include "operator/resources/backup/kafka_backup.h"

namespace penstock::reconcile {
namespace {

constexpr base::Duration kPinRetryInterval = base::seconds(30);

bool needs_pin_change(const Json& backup, const resources::BackupStatus& status) {
  return status.state == resources::WorkState::kCompleted &&
         status.is_pinned != resources::parse_backup_spec(backup).is_pinned;
}

// Makes the pin in the bucket follow spec.pinned. A failure must not keep the other backups from their work.
aio::Task<base::Result<>> reconcile_pin(BackupContext& context, SeenBackup& backup) {
  const auto broker = co_await choose_backup_broker(context, "");
  if (!broker && broker.error().severity != Severity::kBlocked) context.requeue_in(kPinRetryInterval);
  if (!broker || broker->location != backup.status().location) co_return base::Result<>();
  const bool is_pinned = backup.spec().is_pinned;
  if (const auto done = co_await broker->api.set_pinned(kube::name_of(*backup), is_pinned); !done) {
    context.requeue_in(kPinRetryInterval);
    Finding warning{Severity::kWarning, "PinNotStored",
                    "Failed to change the pin in the bucket: " + done.error().what()};
    co_await tell(context.deps, *backup, std::move(warning), context.wall_ms);
    co_return base::Result<>();
  }
  Json status = kube::object_at(*backup, "/status");
  status["pinned"] = is_pinned;
  CO_TRY(co_await write_backup_status(context, backup, std::move(status), std::nullopt));
  co_return base::Result<>();
}

bool needs_backup_reconcile(const Json& backup, const resources::BackupStatus& status) {
  const bool is_held = kube::has_finalizer(backup, kBackupFinalizer);
  if (kube::is_being_deleted(backup)) return is_held;
  return resources::is_unfinished(status.state) || needs_pin_change(backup, status) ||
         is_held != resources::parse_backup_spec(backup).deletes_backup ||
         status.observed_generation != kube::read_meta(backup).generation;
}

aio::Task<base::Result<>> reconcile_one_backup(BackupContext& context, SeenBackup backup) {
  if (kube::is_being_deleted(*backup)) co_return co_await finalize_backup(context, std::move(backup));
  Seen seen = backup.seen();
  CO_TRY(co_await set_finalizer(context.deps, kube::kKafkaBackupKind, seen, kBackupFinalizer,
                                backup.spec().deletes_backup));
  backup.replace(std::move(seen));
  if (resources::is_unfinished(backup.status().state))
    co_return co_await take_backup(context, std::move(backup));
  if (needs_pin_change(*backup, backup.status())) CO_TRY(co_await reconcile_pin(context, backup));
  if (needs_verification(*backup, backup.status(), context.verify_request()))
    co_return co_await verify_backup(context, std::move(backup));
  // The result is final, so only the generation that it reflects changes.
  const Json& ready = kube::find_condition(*backup, "Ready");
  std::optional<Finding> finding;
  if (const auto state = backup.status().state; state != resources::WorkState::kCompleted) {
    finding =
        Finding{state == resources::WorkState::kFailed ? Severity::kBlocked : Severity::kWaiting,
                kube::text_at(ready, "/reason", backup_state(*backup)), kube::text_at(ready, "/message")};
  }
  CO_TRY(
      co_await write_backup_status(context, backup, kube::object_at(*backup, "/status"), std::move(finding)));
  co_return base::Result<>();
}

}  // namespace

std::vector<const Json*> backups_of(const Store& store, const std::string& ns, const std::string& cluster) {
  std::vector<const Json*> backups = store.backups.all();
  std::erase_if(backups, [&](const Json* backup) {
    return kube::namespace_of(*backup) != ns || resources::parse_backup_spec(*backup).cluster_name != cluster;
  });
  std::ranges::sort(backups, {}, [](const Json* backup) {
    return std::tuple(kube::text_at(*backup, "/metadata/creationTimestamp"), kube::name_of(*backup));
  });
  return backups;
}

bool is_scheduled_backup(const Json& backup) { return kube::label_of(backup, kScheduledLabel) == "true"; }

bool is_backup_unfinished(const Json& backup) {
  return resources::is_unfinished(resources::parse_backup_status(backup).state);
}

std::string backup_state(const Json& backup) {
  return resources::work_state_name(kube::object_at(backup, "/status"));
}

aio::Task<base::Result<PassOutcome>> reconcile_backups(Deps& deps, std::string ns, std::string cluster,
                                                       std::int64_t wall_ms) {
  const Json& live = deps.store.clusters.find(ns, cluster);
  BackupContext context{.deps = deps,
                        .wall_ms = wall_ms,
                        .ns = ns,
                        .cluster_name = cluster,
                        .cluster = kube::is_being_deleted(live) ? Json() : live};
  std::vector<SeenBackup> backups;
  for (const Json* backup : backups_of(deps.store, ns, cluster)) {
    const auto status = resources::parse_backup_status(*backup);
    if (!needs_backup_reconcile(*backup, status) &&
        !needs_verification(*backup, status, context.verify_request()))
      continue;
    // A running backup comes first, so that the others see that they must wait.
    backups.emplace(status.state == resources::WorkState::kRunning ? backups.begin() : backups.end(),
                    std::make_shared<const Json>(*backup));
  }
  std::vector<Seen> restores;
  for (const Json* restore : deps.store.restores_of(ns, cluster)) {
    if (needs_restore_reconcile(context, *restore))
      restores.push_back(std::make_shared<const Json>(*restore));
  }
  base::Result<> result;
  for (Seen& restore : restores) {
    auto done = co_await reconcile_topic_restore(context, std::move(restore));
    if (result) result = std::move(done);
  }
  for (SeenBackup& backup : backups) {
    auto done = co_await reconcile_one_backup(context, std::move(backup));
    if (result) result = std::move(done);
  }
  CO_TRY(co_await apply_backup_retention(context));
  CO_TRY(std::move(result));
  co_return PassOutcome{context.requeue_after};
}

}  // namespace penstock::reconcile
