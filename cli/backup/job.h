// A job of `penstock backup`: what is requested, how it is followed, and how it ended.
//
// Threads: values and pure functions.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "kafka/account/account.h"
#include "operator/kube/object/object.h"
#include "operator/resources/backup/topic_restore.h"

namespace penstock::cli::backups {

using kube::Json;

enum class Action : std::uint8_t {
  kCreate,
  kVerify,
  kDelete,
  kRestore,
  kRestoreTopics,
  kReleaseRetention,
  kCancel
};
// Returns the name in the admin API, such as "Create".
std::string_view action_name(Action action);
// Returns the name on the command line, such as "create".
std::string_view verb_of(Action action);

struct JobRequest {
  Action action = Action::kCreate;
  std::string name{};    // It is empty for kReleaseRetention.
  std::string prefix{};  // If it is empty, the cluster's own prefix applies.
  bool is_full = false;
  bool suspends_retention = false;
  resources::TopicSelection selection{};  // Only kRestoreTopics and kReleaseRetention have one.
  bool is_dry_run = false;
  bool is_for_new_cluster = false;  // The dry run is for an empty cluster like the one that runs it.
  // Advice repeats these, so that its commands reach the same cluster. The options start with a space.
  std::string program = "penstock";
  std::string target_options{};
};

struct Outcome {
  enum class State : std::uint8_t { kCompleted, kStarted, kUnfinished, kFailed };

  State state = State::kCompleted;
  std::string reason{};  // A failed job has a reason in CamelCase.
  std::string message{};
  std::vector<std::string> warnings{};
  Json backup{};          // It has the fields of the admin API, or is null.
  std::string cluster{};  // This is "NAMESPACE/NAME" of the KafkaCluster that a restore has created.
  account::Account account{};
};

// A cancellation fails for this reason if the broker runs no such job.
inline constexpr std::string_view kNoJobReason = "NoJob";

Outcome failed_outcome(std::string reason, std::string message);
// Returns whether a failure's reason says that the backup is missing or corrupt.
bool is_backup_unusable(std::string_view reason);
int exit_status(const Outcome& outcome);
Json outcome_json(const JobRequest& request, const Outcome& outcome);
// Reverses outcome_json(). ERRORS: kCorrupt.
base::Result<Outcome> parse_outcome(const Json& json);
// Returns the lines for standard output, or for standard error if the exit status is not 0.
std::string outcome_text(const JobRequest& request, const Outcome& outcome);

account::Account account_at(const Json& object, std::string_view path);
// Ignores items that are not strings.
std::vector<std::string> strings_at(const Json& object, std::string_view path);

struct JobProgress {
  std::string step{};
  std::string amounts{};  // An example is "3 of 12 partitions, 1.0 MiB of 4.0 MiB".
};
// Reads a job of the admin API, or of a resource's status.
JobProgress progress_of(const Json& job);

struct Following {
  std::function<void(const JobProgress&)> report{};
  bool waits = true;
  std::optional<base::Duration> timeout{};
};

// One check of a job returns its outcome, or updates `progress` and returns nullopt.
using JobCheck = std::function<aio::Task<base::Result<std::optional<Outcome>>>(JobProgress& progress)>;
// Repeats the check until the job ends or the timeout expires. Both arguments outlive the call.
// ERRORS: those of the check. It retries kUnavailable and kTimedOut for a minute.
aio::Task<base::Result<Outcome>> follow_job(aio::Reactor& reactor, const Following& following,
                                            const JobCheck& check);

}  // namespace penstock::cli::backups
