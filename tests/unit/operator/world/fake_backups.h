// The brokers' routes for object storage and backups, over a bucket in memory.
//
// A broker uses the store of the config that its pod mounts, and forgets its jobs when the pod is replaced. A
// job ends at the first request after its start, unless `holds_jobs` is set.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "operator/admin/broker_admin.h"
#include "tests/support/fake_kube.h"

namespace penstock::reconcile {

class FakeBackups {
 public:
  using Json = nlohmann::json;

  explicit FakeBackups(testing::FakeKube& kube) : kube_(kube) {}

  AdminResponse serve(const std::string& host, const std::string& method, const std::string& target,
                      const std::string& body);

  // Lets the jobs of all existing pods run without a request.
  void advance_jobs();

  // This does a job's work. It returns the reason of a failure, an empty string for success, or nothing while
  // the job is still running.
  std::function<std::optional<std::string>(Json& job)> do_work;
  // The backups are stored by location and name.
  std::map<std::string, std::map<std::string, Json>> stores;
  std::map<std::string, std::string> faults;  // Every access to these locations fails.
  std::vector<Json> requests;                 // These requests have started a job.
  std::string job_failure;                    // Jobs fail with this reason if it is set.
  std::string store_warning;
  std::set<std::string> pins;
  std::set<std::string> corrupt;      // These backups fail their verification.
  std::vector<std::string> released;  // It has the topics of each ReleaseRetention, or "all".
  std::string restore_state = "None";
  std::string restored_backup;
  std::int64_t now_ms = 0;
  bool holds_jobs = false;

 private:
  struct Job {
    std::string pod_uid;
    std::string bucket;  // It is the location without the prefix.
    std::string prefix;
    Json json;
  };

  Json describe_store(const std::string& location) const;
  void end_job(Job& job);
  AdminResponse start_job(Job job);

  testing::FakeKube& kube_;
  std::vector<Job> jobs_;
};

}  // namespace penstock::reconcile
