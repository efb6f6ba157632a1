// A second cluster on the network of a BackupSite, which mirrors that site. Its nodes are 4, 5 and 6. Each
// step runs the simulation until it has ended.
//
// Threads: one. Lifetime: never freed, because tasks that it has posted still refer to it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kafka/mirror/spec.h"
#include "kafka/mirror/state.h"
#include "tests/sim/backup_site.h"

namespace penstock::sim {

class MirrorSite {
 public:
  static constexpr int kFirstNode = 4;
  static constexpr int kNodes = 3;

  // With kAll, the standby also has compaction, tiered storage and backups.
  enum class Features : std::uint8_t { kOnlyMirrors, kAll };

  explicit MirrorSite(BackupSite& source, Features features = Features::kOnlyMirrors);

  // Restarts what is down, and waits until all replicas are in sync.
  void settle();
  // Kills the coordinator, another node or all of them.
  void kill_some();
  // Cuts the links to one broker of the source, or to all of them.
  void cut_from_source(const Host* only = nullptr);
  void move_to_other_region();
  Host& some_host() { return *hosts_.at(static_cast<std::size_t>(client.any_broker() - kFirstNode)); }
  void apply(const mirror::Spec& spec);

  // Returns null while no node runs.
  metadata::ImagePtr image();
  std::string topic_config(const std::string& topic, std::string_view name);
  // Returns the highest log end of any replica that runs.
  std::int64_t log_end(const std::string& topic, int partition);
  mirror::MirrorState read_state();
  LogContents read_partition(const std::string& topic, int partition);

  Client client;
  int faults_injected = 0;

 private:
  BackupSite& source_;
  std::vector<std::unique_ptr<Host>> hosts_;
};

}  // namespace penstock::sim
