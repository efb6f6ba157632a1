#include "broker/backup/job.h"

#include <algorithm>
#include <array>
#include <cctype>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/config_text.h"
#include "base/json_string.h"
#include "base/percent_decode.h"
#include "base/text.h"
#include "kafka/system_topics.h"

namespace penstock::backup {

namespace {

constexpr std::array<std::string_view, 6> kActionNames = {"Create",  "Verify",        "Delete",
                                                          "Restore", "RestoreTopics", "ReleaseRetention"};

std::unexpected<base::Error> bad_job_request(std::string why) {
  return base::fail(base::Errc::kInvalidArgument, std::move(why));
}

base::Result<> read_topics(std::string_view list, JobRequest& request) {
  for (const std::string_view item : base::split(list, ',')) {
    const std::vector<std::string_view> names = base::split(item, ':');
    const std::size_t names_max = request.action == Action::kRestoreTopics ? 2 : 1;
    if (names.empty() || names.size() > names_max || names.front().empty() || names.back().empty())
      return bad_job_request("topics: invalid item " + base::quoted_name(item));
    const TopicChoice choice{std::string(names.front()), std::string(names.back())};
    if (kafka::is_system_topic(choice.target))
      return bad_job_request(fmt::format("topics: {} is an internal topic", choice.target));
    if (std::ranges::find(request.topics, choice.target, &TopicChoice::target) != request.topics.end())
      return bad_job_request(fmt::format("topics: {} is named twice", base::quoted_name(choice.target)));
    request.topics.push_back(choice);
  }
  return request.topics.empty() ? bad_job_request("topics: the list is empty") : base::Result<>{};
}

base::Result<> read_groups(std::string_view list, JobRequest& request) {
  if (list.empty()) return {};
  for (const std::string_view item : base::split(list, ',')) {
    auto group = base::percent_decode(item);
    if (!group || group->empty()) return bad_job_request("groups: invalid item " + base::quoted_name(item));
    request.groups.push_back(std::move(*group));
  }
  return {};
}

std::string join_topics(const std::vector<TopicChoice>& topics) {
  std::string text;
  for (const TopicChoice& topic : topics)
    text += (text.empty() ? "" : ",") + topic.name + (topic.target == topic.name ? "" : ":" + topic.target);
  return text;
}

std::string join_groups(const std::vector<std::string>& groups) {
  std::string text;
  for (const std::string& group : groups) {
    if (!text.empty()) text += ',';
    for (const char letter : group) {
      const auto byte = static_cast<unsigned char>(letter);
      const bool is_unreserved = std::isalnum(byte) != 0 || std::string_view("-._~").contains(letter);
      text += is_unreserved ? std::string(1, letter) : fmt::format("%{:02X}", byte);
    }
  }
  return text;
}

// Returns null unless the request's action has a Boolean member of this name.
bool* flag_named(std::string_view name, JobRequest& request) {
  if (name == "full") return &request.is_full;
  if (name == "suspendRetention") return &request.suspends_retention;
  if (name == "dryRun" && request.is_restore()) return &request.is_dry_run;
  if (name == "newCluster" && request.action == Action::kRestore) return &request.is_for_new_cluster;
  return nullptr;
}

base::Result<> read_job_member(const std::string& name, const std::string& value, JobRequest& request) {
  const Action action = request.action;
  if (name == "action") return {};
  if (name == "backup" && action != Action::kReleaseRetention) {
    request.backup = value;
  } else if (name == "topics" && (action == Action::kRestoreTopics || action == Action::kReleaseRetention)) {
    TRY(read_topics(value, request));
  } else if (name == "groups" && action == Action::kRestoreTopics) {
    TRY(read_groups(value, request));
  } else if (name == "untilMs" && action == Action::kRestoreTopics) {
    request.until_ms = base::parse_config_integer(base::ConfigType::kLong, value);
    if (request.until_ms.value_or(-1) < 0)
      return bad_job_request("untilMs: expected milliseconds since the epoch");
  } else if (name == "prefix" && (action == Action::kVerify || request.is_restore())) {
    TRY_ASSIGN(request.prefix, normalize_prefix(value));
  } else if (bool* flag = flag_named(name, request)) {
    if (value != "true" && value != "false") return bad_job_request(name + ": expected true or false");
    *flag = value == "true";
  } else {
    return bad_job_request(fmt::format("the action {} has no member {}",
                                       action_name(static_cast<std::size_t>(action)),
                                       base::quoted_name(name)));
  }
  return {};
}

std::string_view reason_of(base::Errc code) {
  switch (code) {
    using enum base::Errc;
    case kIo:
      return "StoreError";
    case kNotFound:
      return "BackupNotFound";
    case kCorrupt:
      return "BackupCorrupt";
    case kAlreadyExists:
      return "ClusterNotEmpty";
    case kConflict:
      return "Conflict";
    case kUnavailable:
    case kTimedOut:
    case kCancelled:
    case kShuttingDown:
      return "ClusterUnavailable";
    default:
      return "Rejected";
  }
}

}  // namespace

std::string_view action_name(std::size_t action) {
  return action < kActionNames.size() ? kActionNames.at(action) : "";
}

base::Result<std::string> normalize_prefix(std::string_view prefix) {
  const std::string_view folder = base::trim_end(prefix, "/");
  if (folder.empty()) return std::string();
  if (const auto valid = objects::validate_key(folder); !valid)
    return bad_job_request("prefix: " + valid.error().what());
  return std::string(folder) + "/";
}

base::Result<JobRequest> parse_job_request(const std::map<std::string, std::string>& members,
                                           const std::string& own_prefix) {
  const auto named = members.find("action");
  const auto* action = std::ranges::find(kActionNames, named == members.end() ? "" : named->second);
  if (action == kActionNames.end())
    return bad_job_request(
        "action: expected Create, Verify, Delete, Restore, RestoreTopics, ReleaseRetention or Cancel");
  JobRequest request{.action = static_cast<Action>(action - kActionNames.begin()), .prefix = own_prefix};
  for (const auto& [name, value] : members) TRY(read_job_member(name, value, request));
  if (request.action == Action::kReleaseRetention) return request;
  TRY(validate_backup_name(request.backup));
  if (request.action == Action::kRestoreTopics && request.topics.empty())
    return bad_job_request("topics: name the topics to restore");
  if (request.action != Action::kRestore) return request;
  if (request.is_for_new_cluster && !request.is_dry_run)
    return bad_job_request("newCluster: it requires dryRun");
  if (request.is_for_new_cluster) return request;
  if (!members.contains("prefix")) return bad_job_request("prefix: a restore needs the prefix of the source");
  // A source without a prefix shares the bucket with every prefix except that of its own backups.
  const std::string source = request.prefix.empty() ? "backups/" : request.prefix;
  if (own_prefix.starts_with(source) || source.starts_with(own_prefix)) {
    return bad_job_request(fmt::format(
        "prefix: the source's prefix \"{}\" overlaps this cluster's prefix \"{}\"; give this cluster "
        "another penstock.object.store.prefix, so that it never writes to the source's objects",
        request.prefix, own_prefix));
  }
  return request;
}

nlohmann::ordered_json describe_job(const Job& job) {
  const Progress& progress = job.progress;
  const std::string_view ended = job.error ? "Failed" : "Completed";
  nlohmann::ordered_json json = {{"id", job.id},
                                 {"action", action_name(static_cast<std::size_t>(job.request.action))},
                                 {"backup", job.request.backup},
                                 {"state", job.end_ms ? ended : "Running"},
                                 {"step", progress.step},
                                 {"startTimeMs", job.start_ms},
                                 {"partitionsDone", progress.partitions_done},
                                 {"partitionsTotal", progress.partitions_total},
                                 {"bytesDone", progress.bytes_done},
                                 {"bytesTotal", progress.bytes_total},
                                 {"warnings", progress.warnings}};
  if (!job.request.topics.empty()) json["topics"] = join_topics(job.request.topics);
  if (job.request.action == Action::kRestoreTopics) json["groups"] = join_groups(job.request.groups);
  if (job.request.until_ms) json["untilMs"] = *job.request.until_ms;
  if (job.request.is_restore())
    json.update({{"prefix", job.request.prefix}, {"suspendRetention", job.request.suspends_retention}});
  if (job.request.is_dry_run) json["dryRun"] = true;
  if (!progress.account.is_empty()) json["account"] = nlohmann::json(progress.account);
  if (job.end_ms) json["endTimeMs"] = *job.end_ms;
  if (job.error)
    json.update({{"reason", job.reason.empty() ? reason_of(job.error->code()) : job.reason},
                 {"message", job.error->what()}});
  if (job.result) json["result"] = describe_backup(*job.result);
  return json;
}

}  // namespace penstock::backup
