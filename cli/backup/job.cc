#include "cli/backup/job.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/aio/backoff.h"
#include "base/aio/sleep.h"
#include "operator/doctor/rules/words.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/backup/restore.h"

namespace penstock::cli::backups {
namespace {

using diagnosis::bytes_text;
using diagnosis::counted;
using kube::number_at;
using kube::text_at;

constexpr std::array<std::string_view, 7> kActionNames = {
    "Create", "Verify", "Delete", "Restore", "RestoreTopics", "ReleaseRetention", "Cancel"};
constexpr std::array<std::string_view, 7> kActionVerbs = {
    "create", "verify", "delete", "restore", "restore", "release-retention", "cancel"};
constexpr std::array<std::string_view, 4> kStateNames = {"Completed", "Started", "Unfinished", "Failed"};
constexpr base::Duration kPollMin = base::milliseconds(20);
constexpr base::Duration kPollMax = base::milliseconds(500);
constexpr base::Duration kOutageMax = base::seconds(60);

Json text_or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }

std::string contents_text(const Json& backup) {
  return fmt::format("{}, {}, {} and {}, as of {}", counted(number_at(backup, "/topics", 0), "topic"),
                     counted(number_at(backup, "/partitions", 0), "partition"),
                     counted(number_at(backup, "/groups", 0), "group"),
                     bytes_text(number_at(backup, "/sizeBytes", 0)),
                     kube::rfc3339(number_at(backup, "/timeMs", 0)));
}

std::string topics_text(const JobRequest& request) {
  std::vector<std::string> names;
  for (const auto& [source, target] : request.selection.topics)
    names.push_back(source == target ? source : source + " as " + target);
  if (names.empty()) return "all topics";
  return fmt::format("{} {}", names.size() == 1 ? "topic" : "topics", fmt::join(names, ", "));
}

// Returns words such as "verify backup nightly".
std::string job_text(const JobRequest& request, const Outcome& outcome) {
  if (request.action == Action::kReleaseRetention) return "resume retention of " + topics_text(request);
  if (request.action == Action::kCancel) return "cancel the job for backup " + request.name;
  if (request.action == Action::kRestoreTopics)
    return fmt::format("restore {} from backup {}", topics_text(request), request.name);
  return fmt::format("{} backup {}{}", verb_of(request.action), request.name,
                     outcome.cluster.empty() ? "" : " into KafkaCluster " + outcome.cluster);
}

// Without --topic, the command would also release the holds of other restores, including later ones.
std::string release_advice(const JobRequest& request) {
  std::string topics;
  for (const resources::RestoredTopic& topic : request.selection.topics)
    topics += (topic.target.starts_with('-') ? " --topic=" : " --topic ") + topic.target;
  return fmt::format(
      "Retention and compaction stay suspended until you run `{} backup release-retention{}{}`{}. "
      "That deletes the records that have expired.\n",
      request.program, topics.empty() ? " --topic TOPIC" : topics, request.target_options,
      topics.empty() ? " for each restored topic" : "");
}

std::string advice_after_restore(const JobRequest& request) {
  return fmt::format("{}{}.\n", request.suspends_retention ? release_advice(request) : "",
                     resources::kLocalStateAdvice);
}

std::string completed_text(const JobRequest& request, const Outcome& outcome) {
  const std::string contents = outcome.backup.is_object() ? ": " + contents_text(outcome.backup) : "";
  if (request.is_dry_run) return "This was a dry run, so nothing was changed.\n";
  const std::string gaps = outcome.account.gaps().empty()
                               ? ""
                               : "The items below that are Missing or Unknown need your attention.\n";
  switch (request.action) {
    case Action::kCreate:
      return fmt::format("Created backup {}{}.\nUploaded {} to {}\n", request.name, contents,
                         bytes_text(number_at(outcome.backup, "/uploadedBytes", 0)),
                         text_at(outcome.backup, "/location"));
    case Action::kVerify:
      return fmt::format("Backup {} is intact{}{}.\n", request.name,
                         outcome.backup.contains("warning") ? ", but incomplete" : "", contents);
    case Action::kDelete:
      return outcome.message.empty() ? fmt::format("Deleted backup {}.\n", request.name)
                                     : outcome.message + "\n";
    case Action::kRestore:
      return fmt::format("Restored backup {}{}{}.\n{}", request.name,
                         outcome.cluster.empty() ? "" : " into KafkaCluster " + outcome.cluster, contents,
                         gaps + advice_after_restore(request));
    case Action::kRestoreTopics:
      return fmt::format(
          "Restored {} from backup {}{}.\n{}", topics_text(request), request.name,
          request.selection.until_ms ? ", up to " + kube::rfc3339(*request.selection.until_ms) : "",
          gaps + advice_after_restore(request));
    case Action::kReleaseRetention:
      return fmt::format("No restore suspends the retention or compaction of {} now.\n",
                         topics_text(request));
    case Action::kCancel:
      return outcome.message + "\n";
  }
  return {};
}

std::string_view advice_for(const JobRequest& request, const Outcome& outcome) {
  if (outcome.reason == "BackupNotFound") return "List the backups to check the name and the prefix.\n";
  if (outcome.reason == "BackupCorrupt")
    return "Restore that object in the bucket, or use another backup. Create the next backup with --full.\n";
  if (outcome.reason == "Conflict" && request.action != Action::kDelete)
    return "Retry when the other job has finished.\n";
  if (outcome.reason == "ClusterNotEmpty") return "Restore into a new cluster that has no topics.\n";
  if (outcome.reason == "TopicExists") return "To choose another name, use --topic NAME:NEW_NAME.\n";
  if (outcome.reason == "TopicNotInBackup")
    return "Run `penstock backup describe` to see the backup's topics and groups.\n";
  const bool can_resume = outcome.reason == "StoreError" || outcome.reason == "ClusterUnavailable" ||
                          outcome.reason == "Cancelled" || outcome.reason == "InsufficientDiskSpace" ||
                          outcome.reason == "GroupNotEmpty";
  const bool is_restore = request.action == Action::kRestore || request.action == Action::kRestoreTopics;
  if (can_resume && is_restore && outcome.cluster.empty())
    return "Correct the cause, then repeat the command to resume the restore.\n";
  return {};
}

}  // namespace

std::string_view action_name(Action action) { return kActionNames.at(static_cast<std::size_t>(action)); }

std::string_view verb_of(Action action) { return kActionVerbs.at(static_cast<std::size_t>(action)); }

Outcome failed_outcome(std::string reason, std::string message) {
  return {.state = Outcome::State::kFailed, .reason = std::move(reason), .message = std::move(message)};
}

bool is_backup_unusable(std::string_view reason) {
  return reason == "BackupNotFound" || reason == "BackupCorrupt";
}

int exit_status(const Outcome& outcome) {
  if (outcome.state == Outcome::State::kUnfinished) return 3;
  if (outcome.state != Outcome::State::kFailed) return 0;
  return is_backup_unusable(outcome.reason) ? 2 : 1;
}

Json outcome_json(const JobRequest& request, const Outcome& outcome) {
  return {{"action", action_name(request.action)},
          {"name", request.name},
          {"result", kStateNames.at(static_cast<std::size_t>(outcome.state))},
          {"reason", text_or_null(outcome.reason)},
          {"message", text_or_null(outcome.message)},
          {"warnings", outcome.warnings},
          {"account", outcome.account},
          {"backup", outcome.backup},
          {"cluster", text_or_null(outcome.cluster)}};
}

base::Result<Outcome> parse_outcome(const Json& json) {
  const auto* const state = std::ranges::find(kStateNames, text_at(json, "/result"));
  if (state == kStateNames.end()) return base::fail(base::Errc::kCorrupt, "the job has no known result");
  return Outcome{.state = static_cast<Outcome::State>(state - kStateNames.begin()),
                 .reason = text_at(json, "/reason"),
                 .message = text_at(json, "/message"),
                 .warnings = strings_at(json, "/warnings"),
                 .backup = kube::value_at(json, "/backup"),
                 .cluster = text_at(json, "/cluster"),
                 .account = account_at(json, "/account")};
}

std::string outcome_text(const JobRequest& request, const Outcome& outcome) {
  const std::string job = job_text(request, outcome);
  switch (outcome.state) {
    case Outcome::State::kCompleted:
      return completed_text(request, outcome) +
             (outcome.account.is_empty() ? "" : "\n" + outcome.account.text());
    case Outcome::State::kStarted:
      return fmt::format("Started to {}.\n", job);
    case Outcome::State::kUnfinished:
      return fmt::format("error: timed out waiting to {}: {}\nThe job continues.\n", job, outcome.message);
    case Outcome::State::kFailed:
      return fmt::format("error: failed to {} ({}): {}\n{}", job, outcome.reason, outcome.message,
                         advice_for(request, outcome));
  }
  return {};
}

account::Account account_at(const Json& object, std::string_view path) {
  return kube::list_at(object, path).get<account::Account>();
}

std::vector<std::string> strings_at(const Json& object, std::string_view path) {
  std::vector<std::string> strings;
  for (const Json& item : kube::list_at(object, path))
    if (item.is_string()) strings.push_back(item.get<std::string>());
  return strings;
}

JobProgress progress_of(const Json& job) {
  std::vector<std::string> amounts;
  if (const std::int64_t total = number_at(job, "/partitionsTotal", 0); total > 0)
    amounts.push_back(
        fmt::format("{} of {}", number_at(job, "/partitionsDone", 0), counted(total, "partition")));
  const std::int64_t bytes = number_at(job, "/bytesDone", 0);
  if (const std::int64_t total = number_at(job, "/bytesTotal", 0); total > 0) {
    amounts.push_back(bytes_text(bytes) + " of " + bytes_text(total));
  } else if (bytes > 0) {
    amounts.push_back(bytes_text(bytes));
  }
  return {.step = text_at(job, "/step"), .amounts = fmt::format("{}", fmt::join(amounts, ", "))};
}

aio::Task<base::Result<Outcome>> follow_job(aio::Reactor& reactor, const Following& following,
                                            const JobCheck& check) {
  if (!following.waits) co_return Outcome{.state = Outcome::State::kStarted};
  const base::MonoTime started = reactor.now();
  base::MonoTime responded = started;
  for (aio::Backoff backoff(kPollMin, kPollMax);;) {
    JobProgress progress;
    auto outcome = co_await check(progress);
    if (outcome && outcome->has_value()) co_return std::move(**outcome);
    if (outcome) {
      responded = reactor.now();
    } else {
      const base::Errc code = outcome.error().code();
      const bool is_transient = code == base::Errc::kUnavailable || code == base::Errc::kTimedOut;
      if (!is_transient || reactor.now() - responded >= kOutageMax)
        co_return base::fail(outcome.error().context("failed to follow the job, which may still be running"));
      progress = {.step = "Retrying: " + outcome.error().what()};
    }
    if (progress.step.empty()) progress.step = "Waiting for the job to start";
    following.report(progress);
    if (following.timeout && reactor.now() - started >= *following.timeout)
      co_return Outcome{.state = Outcome::State::kUnfinished, .message = progress.step};
    CO_TRY(co_await aio::sleep_for(reactor, backoff.next()));
  }
}

}  // namespace penstock::cli::backups
