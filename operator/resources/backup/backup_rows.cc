#include "operator/resources/backup/backup_rows.h"

#include <initializer_list>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::resources {
namespace backup_rows {
namespace {

using kube::Json;
using kube::text_at;
using Notes = std::vector<std::string>;

constexpr std::size_t kNotesMax = 12;
constexpr std::size_t kNoteBytesMax = 500;

void copy_fields(const Json& from, std::initializer_list<const char*> names, Json& row) {
  for (const char* name : names) {
    if (const auto found = from.find(name); found != from.end()) row[name] = *found;
  }
}

void set_time(Json& row, const char* name, const std::string& text) {
  if (const auto time_ms = kube::parse_rfc3339(text)) row[name] = *time_ms;
}

void set_notes(Json& row, Notes notes) {
  std::erase(notes, "");
  if (notes.size() > kNotesMax) {
    const std::size_t omitted = notes.size() - kNotesMax + 1;
    notes.resize(kNotesMax - 1);
    notes.push_back(fmt::format("{} more notes are not shown.", omitted));
  }
  for (std::string& note : notes) {
    if (note.size() > kNoteBytesMax) note = note.substr(0, kNoteBytesMax - 3) + "...";
    row["notes"].push_back(std::move(note));
  }
}

// Adds what a job has not carried over, and its warnings.
void add_findings(const Json& job, Notes& notes) {
  for (const Json& entry : kube::list_at(job, "/account")) {
    const std::string state = text_at(entry, "/state");
    if (state == "Missing" || state == "Unknown")
      notes.push_back(fmt::format("{} {}: {}", state, text_at(entry, "/item"), text_at(entry, "/message")));
  }
  for (const Json& warning : kube::list_at(job, "/warnings")) {
    if (warning.is_string()) notes.push_back(warning.get<std::string>());
  }
}

// Returns the fields that KafkaBackups and KafkaRestores share.
Json resource_row(const Json& resource, Notes& notes) {
  const std::string state = text_at(resource, "/status/state", "Pending");
  Json row = {{"name", kube::name_of(resource)}, {"state", state}};
  set_time(row, "timeMs", text_at(resource, "/metadata/creationTimestamp"));
  set_time(row, "timeMs", text_at(resource, "/status/startTime"));
  for (const Json& condition : kube::list_at(resource, "/status/conditions")) {
    if (text_at(condition, "/type") != "Ready" || text_at(condition, "/status") == "True") continue;
    row["reason"] = text_at(condition, "/reason");
    // While a job runs, the message is its progress.
    notes.push_back(state == "Running" ? text_at(resource, "/status/job/message")
                                       : text_at(condition, "/message"));
  }
  add_findings(kube::object_at(resource, "/status"), notes);
  return row;
}

void add_topic(const std::string& source, const std::string& target, Json& row, Notes& notes) {
  row["topics"].push_back(target);
  if (source != target) notes.push_back(fmt::format("Topic {} is restored as {}.", source, target));
}

}  // namespace
}  // namespace backup_rows

kube::Json row_of_backup_resource(const kube::Json& backup) {
  backup_rows::Notes notes = {kube::text_at(backup, "/status/verification/message")};
  kube::Json row = backup_rows::resource_row(backup, notes);
  const kube::Json& status = kube::object_at(backup, "/status");
  backup_rows::set_time(row, "timeMs", kube::text_at(status, "/time"));
  backup_rows::copy_fields(status, {"sizeBytes", "uploadedBytes", "topics", "partitions", "groups"}, row);
  if (kube::flag_at(backup, "/spec/pinned")) row["pinned"] = true;
  if (const std::string state = kube::text_at(status, "/verification/state"); !state.empty())
    row["verification"] = state;
  backup_rows::set_notes(row, std::move(notes));
  return row;
}

kube::Json row_of_restore_resource(const kube::Json& restore) {
  backup_rows::Notes notes;
  kube::Json row = backup_rows::resource_row(restore, notes);
  row["backup"] = kube::text_at(restore, "/spec/backup");
  backup_rows::set_time(row, "endMs", kube::text_at(restore, "/status/completionTime"));
  if (const std::string until = kube::text_at(restore, "/spec/until"); !until.empty())
    notes.push_back("Restores to the time " + until + ".");
  for (const kube::Json& topic : kube::list_at(restore, "/spec/topics")) {
    const std::string source = kube::text_at(topic, "/name");
    backup_rows::add_topic(source, kube::text_at(topic, "/as", source), row, notes);
  }
  backup_rows::set_notes(row, std::move(notes));
  return row;
}

kube::Json row_of_cluster_restore(const kube::Json& status) {
  kube::Json row = {{"name", "spec.restoreFrom"}, {"wholeCluster", true}};
  backup_rows::copy_fields(status, {"backup", "state", "reason"}, row);
  backup_rows::set_time(row, "timeMs", kube::text_at(status, "/startTime"));
  backup_rows::set_time(row, "endMs", kube::text_at(status, "/completionTime"));
  const bool is_running = kube::text_at(status, "/state") == "Running";
  backup_rows::Notes notes = {kube::text_at(status, is_running ? "/job/message" : "/message")};
  backup_rows::add_findings(status, notes);
  backup_rows::set_notes(row, std::move(notes));
  return row;
}

kube::Json row_of_stored_backup(const kube::Json& backup) {
  kube::Json row = {{"state", backup.contains("error") ? "Unreadable" : "Completed"}};
  backup_rows::copy_fields(
      backup, {"name", "timeMs", "sizeBytes", "uploadedBytes", "topics", "partitions", "groups"}, row);
  backup_rows::set_notes(row, {kube::text_at(backup, "/error"), kube::text_at(backup, "/warning")});
  return row;
}

kube::Json row_of_restore_job(const kube::Json& job) {
  kube::Json row = {{"name", "Job " + kube::text_at(job, "/id")}};
  backup_rows::copy_fields(job, {"backup", "state", "reason"}, row);
  if (job.contains("startTimeMs")) row["timeMs"] = job["startTimeMs"];
  if (job.contains("endTimeMs")) row["endMs"] = job["endTimeMs"];
  if (kube::text_at(job, "/action") == "Restore") row["wholeCluster"] = true;
  backup_rows::Notes notes = {kube::text_at(job, "/message")};
  backup_rows::add_findings(job, notes);
  if (job.contains("untilMs"))
    notes.push_back("Restores to the time " + kube::rfc3339(kube::number_at(job, "/untilMs", 0)) + ".");
  // Each is TOPIC or SOURCE:TARGET.
  for (const std::string& topic : base::split_list(kube::text_at(job, "/topics")))
    backup_rows::add_topic(topic.substr(0, topic.find(':')), topic.substr(topic.find(':') + 1), row, notes);
  backup_rows::set_notes(row, std::move(notes));
  return row;
}

}  // namespace penstock::resources
