// A cluster on which the applications of applications.h run through faults. The seed chooses which of
// tiering, retention, scaling, skewed clocks and distance it has.
//
// Threads: one. Lifetime: never freed, because tasks that it has posted still refer to it.
#pragma once

#include <cstdint>

#include "tests/sim/application_results.h"
#include "tests/sim/backup_site.h"

namespace penstock::sim {

class ApplicationSite {
 public:
  // Creates the topics, and starts the applications.
  explicit ApplicationSite(std::uint64_t seed);

  // Lets the applications run for some seconds, with one fault.
  void run_through_fault();
  void stop_applications();
  // Restores the topics of a backup into a new cluster, and returns that cluster and the completed job.
  std::pair<BackupSite&, nlohmann::json> restore_elsewhere(const nlohmann::json& request);
  // Reports the violations of both the judgement and the other cluster as those of this one.
  void report(const Judgement& judgement, const BackupSite* other = nullptr);

  BackupSite site;
  ApplicationInputs inputs;
  bool has_retention = false;  // It applies to "rows".
  bool has_skewed_brokers = false;
  bool has_quick_compaction = false;  // Otherwise the table keeps its old values.
  bool has_compacted_offsets = false;
  bool is_distant = false;  // Buckets and other clusters are in other regions.

 private:
  void create_topics();

  const std::uint64_t seed_;
  const std::int64_t start_ms_ = site.wall_ms() - 10'000;  // The clock of another cluster must not be behind.
  Applications applications_{site.cluster.network, inputs};
};

}  // namespace penstock::sim
