#include "broker/backup/backup_service.h"

#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/metrics.h"
#include "base/net/json_reply.h"
#include "broker/backup/create_backup.h"
#include "broker/backup/logger.h"
#include "broker/backup/restore_backup.h"
#include "broker/backup/restore_topics.h"
#include "broker/backup/retention_hold.h"
#include "kafka/backup/lock.h"
#include "kafka/backup/pins.h"

namespace penstock::backup {

namespace {

constexpr std::size_t kEndedJobsMax = 16;
constexpr base::Duration kJobRequestTimeout = base::seconds(20);
constexpr base::Duration kJobStoreRetryFor = base::seconds(30);

base::CounterArray job_failures("penstock_backup_job_failures_total",
                                "Backups, verifications, deletions and restores that failed on this broker.",
                                "action", action_name);

base::Gauge restore_running("penstock_restore_running", "1 while this broker runs a restore.");

net::HttpReply failure_reply(const base::Error& error) {
  if (error.code() == base::Errc::kInvalidArgument) return net::json_error(400, error.what());
  if (error.code() == base::Errc::kConflict) return net::json_error(409, error.what());
  if (error.code() != base::Errc::kNotFound) return net::json_error(502, error.what());
  return net::json_reply(404, {{"error", error.what()}, {"reason", "BackupNotFound"}});
}

aio::Task<net::HttpReply> read_backups(Bucket& bucket, std::string name) {
  if (!name.empty()) {
    const auto found = co_await find_backup(bucket, std::move(name));
    co_return found ? net::json_reply(200, describe_backup(*found)) : failure_reply(found.error());
  }
  const auto backups = co_await list_backups(bucket);
  if (!backups) co_return failure_reply(backups.error());
  auto rows = nlohmann::ordered_json::array();
  for (const Manifest& backup : *backups) rows.push_back(describe_backup(backup));
  co_return net::json_reply(200, {{"backups", std::move(rows)}});
}

aio::Task<base::Result<>> perform_action(JobContext& context, Job& job, bool is_restore_required) {
  const JobRequest& request = job.request;
  if (request.action == Action::kDelete)
    co_return co_await delete_backup(context.bucket, request.backup, context.random, job.progress);
  if (request.action == Action::kVerify) {
    CO_TRY_ASSIGN(job.result, co_await verify_backup(context.bucket, request.backup, job.progress));
  } else if (request.action == Action::kRestore) {
    CO_TRY_ASSIGN(job.result, co_await restore_backup(context, request));
  } else if (restore_status(*context.cluster.image(), is_restore_required).rejects_clients()) {
    co_return base::fail(base::Errc::kConflict, "this cluster is waiting for a restore to complete");
  } else if (request.action == Action::kRestoreTopics) {
    CO_TRY_ASSIGN(job.result, co_await restore_topics(context, request));
  } else if (request.action == Action::kReleaseRetention) {
    co_return co_await release_retention(context, request.topics);
  } else {
    CO_TRY_ASSIGN(job.result, co_await create_backup(context, request.backup, request.is_full));
  }
  co_return base::Result<>{};
}

}  // namespace

BackupService::BackupService(Parts parts)
    : parts_(std::move(parts)),
      monitor_(parts_.reactor, *parts_.own_store, parts_.random, parts_.cluster_id,
               parts_.count_store_errors),
      access_recorder_(parts_.reactor, *parts_.own_store, parts_.backup_links, parts_.random,
                       parts_.cluster_id) {}

void BackupService::start() {
  aio::spawn(gate_, "object store monitor", monitor_.run(stopping_.token()));
  aio::spawn(gate_, "access recorder", access_recorder_.run(stopping_.token()));
}

net::HttpReply BackupService::describe_store() const { return net::json_reply(200, monitor_.describe()); }

net::HttpReply BackupService::describe_jobs() const {
  static constexpr std::array<std::string_view, 4> kStates = {"None", "Required", "Running", "Completed"};
  auto rows = nlohmann::ordered_json::array();
  for (const Job& job : jobs_) rows.push_back(describe_job(job));
  const RestoreStatus restore = restore_status(*parts_.backup_links.image(), parts_.is_restore_required);
  const std::string_view state = kStates.at(static_cast<std::size_t>(restore.state));
  return net::json_reply(
      200, {{"jobs", std::move(rows)}, {"restore", {{"state", state}, {"backup", restore.backup()}}}});
}

BackupService::RestoreSummary BackupService::last_restore() const {
  const std::lock_guard lock(mutex_);
  return last_restore_;
}

net::HttpReply BackupService::cancel_job(const std::map<std::string, std::string>& members) {
  if (members.size() != 2 || !members.contains("backup"))
    return net::json_error(400, "the action Cancel has only the member backup");
  if (jobs_.empty() || jobs_.back().end_ms || jobs_.back().request.backup != members.at("backup"))
    return net::json_reply(200, nlohmann::ordered_json::object());
  Job& job = jobs_.back();
  job.cancellation.cancel();
  job.progress.step = "Cancelling after the current request";
  return net::json_reply(202, describe_job(job));
}

net::HttpReply BackupService::start_job(const std::map<std::string, std::string>& members) {
  if (const auto action = members.find("action"); action != members.end() && action->second == "Cancel")
    return cancel_job(members);
  auto request = parse_job_request(members, parts_.own_prefix);
  if (!request) return net::json_error(400, request.error().what());
  if (stopping_.is_cancelled()) return net::json_error(503, "This broker is shutting down");
  if (!jobs_.empty() && !jobs_.back().end_ms) {
    const JobRequest& running = jobs_.back().request;
    if (running == *request) return net::json_reply(202, describe_job(jobs_.back()));
    return net::json_error(
        409, fmt::format("This broker is running another job: {} {}",
                         action_name(static_cast<std::size_t>(running.action)), running.backup));
  }
  if (jobs_.size() > kEndedJobsMax) jobs_.pop_front();
  const std::int64_t now_ms = parts_.reactor.wall_ms();
  Job& job = jobs_.emplace_back(new_id(now_ms, parts_.random), std::move(*request), now_ms);
  aio::spawn(gate_, "backup job", run(job));
  return net::json_reply(202, describe_job(job));
}

aio::Task<net::HttpReply> BackupService::describe_backups(std::string name,
                                                          std::optional<std::string> prefix) {
  const auto folder = normalize_prefix(prefix.value_or(parts_.own_prefix));
  if (!folder) co_return failure_reply(folder.error());
  if (!gate_.enter()) co_return net::json_error(503, "This broker is shutting down");
  Bucket bucket(parts_.reactor, *parts_.root_store, {.prefix = *folder, .cancel = stopping_.token()});
  net::HttpReply reply = co_await read_backups(bucket, std::move(name));
  gate_.leave();
  co_return reply;
}

aio::Task<net::HttpReply> BackupService::set_pinned(std::string name, bool is_pinned) {
  if (!gate_.enter()) co_return net::json_error(503, "This broker is shutting down");
  Bucket bucket(parts_.reactor, *parts_.own_store, {.cancel = stopping_.token()});
  const base::Result<> done = co_await (is_pinned ? pin_backup(bucket, name) : unpin_backup(bucket, name));
  gate_.leave();
  co_return done ? net::json_reply(200, {{"pinned", is_pinned}}) : failure_reply(done.error());
}

aio::Task<> BackupService::run(Job& job) {
  const auto action = static_cast<std::size_t>(job.request.action);
  logger.info("Started the job {} for the backup {}", action_name(action), job.request.backup);
  const bool is_restore = job.request.is_restore() && !job.request.is_dry_run;
  restore_running.set(is_restore ? 1 : 0);
  const base::Result<> done = co_await perform(job);
  restore_running.set(0);
  job.end_ms = parts_.reactor.wall_ms();
  for (const std::string& warning : job.progress.warnings)
    logger.warn("Backup {}: {}", job.request.backup, warning);
  if (done) {
    logger.info("Completed the job {} for the backup {} in {} ms", action_name(action), job.request.backup,
                *job.end_ms - job.start_ms);
    const std::lock_guard lock(mutex_);
    if (is_restore) last_restore_ = {job.request.backup, *job.end_ms, job.progress.account.gaps()};
  } else if (job.cancellation.is_cancelled() && !stopping_.is_cancelled()) {
    job.reason = "Cancelled";
    job.error = base::Error(base::Errc::kCancelled, "the job was cancelled on request");
    logger.info("Cancelled the job {} for the backup {}", action_name(action), job.request.backup);
  } else {
    job.error = done.error();
    if (!job.request.is_dry_run) job_failures.add(action);
    logger.warn("Failed the job {} for the backup {}: {}", action_name(action), job.request.backup,
                done.error().what());
  }
  monitor_.check_soon();
}

aio::Task<base::Result<>> BackupService::perform(Job& job) {
  const JobRequest& request = job.request;
  const auto stopped = stopping_.token().on_cancel([&job] { job.cancellation.cancel(); });
  Bucket bucket(parts_.reactor, *parts_.root_store,
                {.prefix = request.prefix,
                 .retry_for = kJobStoreRetryFor,
                 .cancel = job.cancellation.token(),
                 .budget = &parts_.budget});
  ClusterClient cluster(parts_.reactor, request.is_restore() ? parts_.restore_links : parts_.backup_links,
                        kJobRequestTimeout, job.cancellation.token());
  JobContext context{cluster,           bucket,
                     parts_.configs,    parts_.random,
                     job.progress,      parts_.cluster_id,
                     parts_.own_prefix, parts_.is_compaction_paused,
                     parts_.cut_order};
  const base::Result<> done = co_await perform_action(context, job, parts_.is_restore_required);
  job.reason = context.reason;
  co_return done;
}

}  // namespace penstock::backup
