// Takes the backup that a KafkaBackup asks for.
//
// A broker completes a job at once if the bucket has the name, which makes a retry safe but would pass an
// older backup off as new. A KafkaBackup therefore becomes Running only after the bucket has proven the name
// unused, and its job starts only after that state is written.
#include <algorithm>

#include <fmt/core.h>

#include "operator/backup/backup_context.h"
#include "operator/backup/backups.h"
#include "operator/backup/job.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::reconcile {
namespace {

constexpr std::int64_t kBackupAttemptsMax = 5;
constexpr auto kQueuePollInterval = base::seconds(2);
constexpr auto kBucketRetryInterval = base::seconds(10);

// It is empty if the backup has completed.
using BackupVerdict = std::optional<Finding>;

BackupVerdict fail_backup(const BackupContext& context, Json& status, std::string reason,
                          std::string message) {
  status["state"] = "Failed";
  status["completionTime"] = kube::rfc3339(context.wall_ms);
  if (status.contains("job")) status["job"].erase("retryTime");
  return blocked(std::move(reason), std::move(message));
}

BackupVerdict fail_for_name(const BackupContext& context, Json& status, const Json& other) {
  const std::int64_t time_ms = kube::number_at(other, "/timeMs", 0);
  return fail_backup(
      context, status, "NameInUse",
      fmt::format("No backup was taken, because the bucket already has a backup named {}{}. That "
                  "backup is unchanged. Create a KafkaBackup with another name",
                  kube::text_at(other, "/name"), time_ms > 0 ? " from " + kube::rfc3339(time_ms) : ""));
}

BackupVerdict complete_backup(const BackupContext& context, Json& status, const Json& backup) {
  if (kube::text_at(backup, "/clusterId") != kube::text_at(status, "/clusterId"))
    return fail_for_name(context, status, backup);
  status.erase("job");
  status["state"] = "Completed";
  status["completionTime"] = kube::rfc3339(context.wall_ms);
  status["backupId"] = kube::text_at(backup, "/id");
  status["time"] = kube::rfc3339(kube::number_at(backup, "/timeMs", 0));
  for (const std::string field : {"sizeBytes", "uploadedBytes", "topics", "partitions", "offsets", "groups"})
    status[field] = kube::number_at(backup, "/" + field, 0);
  return std::nullopt;
}

// The job of a deleted KafkaBackup goes on, and may be about to write the same name.
aio::Task<std::optional<Finding>> wait_for_other_jobs(BackupContext& context) {
  const auto brokers = co_await reach_backup_brokers(context);
  if (!brokers) co_return brokers.error();
  for (const BackupApi& api : *brokers) {
    const auto jobs = co_await api.list_jobs();
    if (!jobs && jobs.error().code() == base::Errc::kConflict) continue;
    if (!jobs)
      co_return waiting("ClusterNotReady", "Failed to list the running jobs: " + jobs.error().what());
    for (const Json& job : kube::list_at(*jobs, "/jobs")) {
      if (kube::text_at(job, "/state") != "Running") continue;
      co_return waiting("Queued", fmt::format("Waiting for pod {} to finish the job {} {}", api.pod(),
                                              kube::text_at(job, "/action"), kube::text_at(job, "/backup")));
    }
  }
  co_return std::nullopt;
}

aio::Task<BackupVerdict> claim_backup_name(BackupContext& context, const BackupBroker& broker,
                                           std::string name, Json& status) {
  if (auto finding = co_await wait_for_other_jobs(context)) {
    context.requeue_in(kQueuePollInterval);
    co_return finding;
  }
  const auto existing = co_await broker.api.find_backup(std::move(name));
  // The error is left out, because it varies and each write of the status triggers another request.
  if (!existing) {
    context.requeue_in(kBucketRetryInterval);
    co_return waiting("ObjectStorageNotReady", "Failed to read " + broker.location +
                                                   ". See the condition ObjectStorageReady of KafkaCluster " +
                                                   context.cluster_name);
  }
  if (existing->is_object()) co_return fail_for_name(context, status, *existing);
  status["state"] = "Running";
  status["startTime"] = kube::rfc3339(context.wall_ms);
  status["clusterId"] = context.cluster_id();
  status["location"] = broker.location;
  status["prefix"] = kube::text_at(context.cluster, "/status/objectStorage/prefix");
  context.requeue_in(kJobPollInterval);
  co_return waiting("Running", "Starting the backup");
}

aio::Task<BackupVerdict> run_backup_job(BackupContext& context, const BackupBroker& broker,
                                        const Json& backup, Json& status) {
  if (kube::text_at(status, "/clusterId") != context.cluster_id() ||
      kube::text_at(status, "/location") != broker.location) {
    co_return fail_backup(context, status, "Interrupted",
                          "The cluster or its object storage was replaced before the backup had completed");
  }
  const std::string name = kube::name_of(backup);
  Json request = {{"action", "Create"}, {"backup", name}, {"full", kube::flag_at(backup, "/spec/full")}};
  const JobOutcome job = co_await advance_job(broker.api, std::move(request), status, context.wall_ms);
  if (job.state == JobOutcome::State::kCompleted) co_return complete_backup(context, status, job.result);
  context.requeue_in(std::max(kJobPollInterval, time_until_retry(status, context.wall_ms)));
  if (job.state != JobOutcome::State::kFailed) co_return waiting("Running", job.message);
  const std::int64_t attempts = kube::number_at(status, "/job/attempts", 0);
  if (is_transient_failure(job.reason) && attempts < kBackupAttemptsMax)
    co_return waiting("Retrying", job.reason + ": " + job.message);
  // The last attempt may have written the manifest before it failed.
  const auto written = co_await broker.api.find_backup(name);
  if (written && written->is_object() && !written->contains("error"))
    co_return complete_backup(context, status, *written);
  co_return fail_backup(context, status, job.reason, job.message);
}

aio::Task<BackupVerdict> advance_backup(BackupContext& context, const Json& backup, Json& status) {
  const bool is_running = backup_state(backup) == "Running";
  if (!is_running && !context.running.empty())
    co_return waiting("Queued", "Waiting for KafkaBackup " + context.running + " to finish");
  const auto broker = co_await choose_backup_broker(context, kube::text_at(status, "/job/pod"));
  if (!broker) co_return broker.error();
  if (is_running) co_return co_await run_backup_job(context, *broker, backup, status);
  co_return co_await claim_backup_name(context, *broker, kube::name_of(backup), status);
}

}  // namespace

aio::Task<base::Result<>> take_backup(BackupContext& context, Seen backup) {
  Json status = kube::object_at(*backup, "/status");
  BackupVerdict verdict = co_await advance_backup(context, *backup, status);
  if (kube::text_at(status, "/state") == "Running") context.running = kube::name_of(*backup);
  CO_TRY(co_await write_backup_status(context, backup, std::move(status), std::move(verdict)));
  co_return base::Result<>();
}

}  // namespace penstock::reconcile
