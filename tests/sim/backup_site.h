// A simulated cluster with its own bucket, and the steps that the scenario `backups` takes on it. Each step
// runs the simulation until it has ended.
//
// Threads: one. Lifetime: never freed, because tasks that it has posted still refer to it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "tests/sim/cluster.h"
#include "tests/sim/log_contents.h"
#include "tests/support/memory_store.h"

namespace penstock::sim {

struct TopicContents {
  base::Properties configs;  // These are the values in effect.
  std::vector<LogContents> partitions;

  friend bool operator==(const TopicContents&, const TopicContents&) = default;
};

class BackupSite {
 public:
  static constexpr int kNodes = 3;

  // Returns the configs of a broker with tiered storage and backups under this prefix, and with short
  // intervals.
  static base::Properties properties_for(const std::string& prefix);

  BackupSite(std::uint64_t seed, const std::string& prefix, base::Properties defaults, std::int64_t ahead_ms);

  void expect(const std::function<bool()>& condition, const std::string& otherwise);
  void run(aio::Task<> task, const std::string& what);
  // Restarts what is down, and waits until all replicas are in sync.
  void settle();
  void kill_some();
  std::int64_t wall_ms() { return cluster.client->reactor().wall_ms() + ahead_ms_; }

  // Repeats the job through up to `faults` faults, and returns it once it has completed or failed for good.
  nlohmann::json run_job(const nlohmann::json& request, int faults);
  // Does the same, and reports a violation unless the job completes.
  nlohmann::json complete_job(const nlohmann::json& request, int faults);
  // Runs the job once on a node of any cluster on this network, and calls `meanwhile` after it has started.
  nlohmann::json run_job_on(Host& host, const nlohmann::json& request,
                            const std::function<void()>& meanwhile = {});

  TopicContents read_topic(const std::string& topic);
  // Returns whether every replica has deleted its copies of the topic's records.
  bool is_only_remote(const std::string& topic);

  testing::MemoryBucket bucket;
  Cluster cluster;
  int faults_injected = 0;

 private:
  // Returns null if the broker has restarted or has rejected the request.
  nlohmann::json call(Host& host, const Run* process, const char* method, const std::string& body);
  void inject_fault();

  const std::int64_t ahead_ms_;
};

}  // namespace penstock::sim
