// A job of the admin API: its request, its state and their JSON.
//
// Threads: values and pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka/backup/repository.h"

namespace penstock::backup {

enum class Action : std::uint8_t { kCreate, kVerify, kDelete, kRestore, kRestoreTopics, kReleaseRetention };
std::string_view action_name(std::size_t action);

struct TopicChoice {
  std::string name;    // This is the name in the backup.
  std::string target;  // This is the name in this cluster.

  friend bool operator==(const TopicChoice&, const TopicChoice&) = default;
};

struct JobRequest {
  Action action = Action::kCreate;
  std::string backup{};
  std::string prefix{};  // It is empty or ends with a slash.
  bool is_full = false;
  bool suspends_retention = false;
  std::vector<TopicChoice> topics{};
  std::vector<std::string> groups{};
  std::optional<std::int64_t> until_ms{};
  bool is_dry_run = false;          // The restore only checks its request and writes its account.
  bool is_for_new_cluster = false;  // The dry run is for an empty cluster like this one.

  bool is_restore() const { return action == Action::kRestore || action == Action::kRestoreTopics; }

  friend bool operator==(const JobRequest&, const JobRequest&) = default;
};

// Returns the prefix with exactly one trailing slash, or an empty one. ERRORS: kInvalidArgument.
base::Result<std::string> normalize_prefix(std::string_view prefix);
// `members` are those of the request's JSON object. ERRORS: kInvalidArgument.
base::Result<JobRequest> parse_job_request(const std::map<std::string, std::string>& members,
                                           const std::string& own_prefix);

struct Job {
  std::string id;
  JobRequest request;
  std::int64_t start_ms = 0;
  std::optional<std::int64_t> end_ms{};
  Progress progress{};
  std::optional<base::Error> error{};
  std::string_view reason{};  // If this literal is set, it is more exact than the error's code.
  std::optional<Manifest> result{};
  aio::CancelSource cancellation{};
};

nlohmann::ordered_json describe_job(const Job& job);

}  // namespace penstock::backup
