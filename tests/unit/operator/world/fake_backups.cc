#include "tests/unit/operator/world/fake_backups.h"

#include "operator/resources/desired/broker_config.h"
#include "operator/resources/desired/changes.h"

namespace penstock::reconcile {
namespace {

AdminResponse respond(int status, const nlohmann::json& body) { return {status, body.dump()}; }

}  // namespace

FakeBackups::Json FakeBackups::describe_store(const std::string& location) const {
  if (!faults.contains(location))
    return {{"location", location}, {"state", "Ready"}, {"warning", store_warning}};
  return {{"location", location},
          {"state", "Failing"},
          {"fault", faults.at(location)},
          {"message", "the server refused"}};
}

void FakeBackups::end_job(Job& job) {
  const std::string name = job.json["backup"];
  auto& own = stores[job.bucket + job.prefix];
  const std::optional<std::string> outcome = do_work ? do_work(job.json) : job_failure;
  if (!outcome) return;
  std::string failure = *outcome;
  if (failure.empty() && job.json["action"] == "Create") {
    const Json cluster = kube_.all(kube::kKafkaClusterKind).at(0);
    const Json backup = {
        {"name", name},     {"id", job.json["id"]}, {"clusterId", cluster["status"]["clusterId"]},
        {"timeMs", now_ms}, {"sizeBytes", 1000},    {"offsets", 42}};
    job.json["result"] = own.emplace(name, backup).first->second;
  } else if (failure.empty() && job.json["action"] == "Delete") {
    if (pins.contains(name)) failure = "Conflict";
    if (failure.empty()) own.erase(name);
  } else if (failure.empty() && job.json["action"] == "ReleaseRetention") {
    released.push_back(job.json.value("topics", "all"));
  } else if (failure.empty() && (job.json["action"] == "Verify" || job.json["action"] == "RestoreTopics")) {
    failure = !own.contains(name) ? "BackupNotFound" : corrupt.contains(name) ? "BackupCorrupt" : "";
    if (failure.empty()) job.json["result"] = own.at(name);
  } else if (failure.empty()) {
    const auto& source = stores[job.bucket + job.json["prefix"].get<std::string>()];
    if (source.contains(name)) {
      job.json["result"] = source.at(name);
      restore_state = "Completed";
    } else {
      failure = "BackupNotFound";
      restore_state = "None";
    }
  }
  job.json["state"] = failure.empty() ? "Completed" : "Failed";
  if (!failure.empty())
    job.json.update({{"reason", failure}, {"message", "the job for " + name + " failed"}});
}

void FakeBackups::advance_jobs() {
  for (const Json& pod : kube_.view(kube::kPodKind)) {
    for (Job& job : jobs_) {
      if (job.pod_uid == kube::uid_of(pod) && job.json["state"] == "Running") end_job(job);
    }
  }
}

AdminResponse FakeBackups::start_job(Job job) {
  for (const Job& other : jobs_) {
    if (other.pod_uid != job.pod_uid || other.json["state"] != "Running") continue;
    const bool is_same = other.json["action"] == job.json["action"] &&
                         other.json["backup"] == job.json.value("backup", "") &&
                         other.json.value("topics", "") == job.json.value("topics", "");
    return is_same ? respond(202, other.json) : respond(409, {{"error", "another job is running"}});
  }
  requests.push_back(job.json);
  job.json.emplace("backup", "");
  if (job.json["action"] == "Restore" && restore_state != "Completed") {
    restore_state = "Running";
    restored_backup = job.json["backup"];
  }
  job.json.update({{"id", "job-" + std::to_string(requests.size())},
                   {"state", "Running"},
                   {"step", "Copying partitions"},
                   {"partitionsDone", 1},
                   {"partitionsTotal", 3}});
  return respond(202, jobs_.emplace_back(std::move(job)).json);
}

AdminResponse FakeBackups::serve(const std::string& host, const std::string& method,
                                 const std::string& target, const std::string& body) {
  Json pod;
  for (Json& one : kube_.all(kube::kPodKind)) {
    if (kube::text_at(one, "/status/podIP") == host) pod = std::move(one);
  }
  const Json config_map = kube_.find(kube::kConfigMapKind, "kafka", resources::mounted_config(pod["spec"]));
  base::Properties config =
      base::parse_properties(resources::read_broker_config(config_map).properties).value();
  const auto url_of = [&](const std::string& keys) {
    return resources::bucket_url(config[keys + "provider"], config[keys + "storage.account"],
                                 config[keys + "bucket"]);
  };
  const std::string shared = url_of("penstock.object.store.");
  const std::string separate = config["penstock.backup.object.store.bucket"];
  const std::string bucket = separate.empty() ? shared : url_of("penstock.backup.object.store.");
  const std::string prefix = config["penstock.object.store.prefix"];
  const std::string location = bucket + prefix;
  const bool is_failing = faults.contains(location);
  if (target == "/v1/object-storage") {
    Json store = describe_store(shared + prefix);
    store["configured"] = !prefix.empty();
    if (!separate.empty()) store["backups"] = describe_store(location);
    return respond(200, store);
  }
  if (prefix.empty()) return respond(409, {{"error", "no store is configured"}});
  Json jobs = Json::array();
  for (Job& job : jobs_) {
    if (job.pod_uid != kube::uid_of(pod)) continue;
    if (job.json["state"] == "Running" && !holds_jobs) end_job(job);
    jobs.push_back(job.json);
  }
  if (method == "POST" && target == "/v1/backup-jobs")
    return start_job({kube::uid_of(pod), bucket, prefix, Json::parse(body)});
  if (target == "/v1/backup-jobs")
    return respond(200,
                   {{"jobs", jobs}, {"restore", {{"state", restore_state}, {"backup", restored_backup}}}});
  if (is_failing) return respond(502, {{"error", "the server refused"}});
  if (target.starts_with("/v1/backup-pins/")) {
    const std::string name = target.substr(target.rfind('/') + 1);
    if (method == "POST") pins.insert(name);
    if (method == "DELETE") pins.erase(name);
    return respond(200, Json::object());
  }
  Json backups = Json::array();
  for (const auto& [name, backup] : stores[location]) {
    if (target == "/v1/backups/" + name) return respond(200, backup);
    backups.push_back(backup);
  }
  if (target == "/v1/backups") return respond(200, {{"backups", backups}});
  return respond(404, {{"error", "no such backup"}, {"reason", "BackupNotFound"}});
}

}  // namespace penstock::reconcile
