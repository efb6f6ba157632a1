// The broker configs of backups and restores. Those of the object store are in base/objects/settings.h.
//
// Threads: It is loaded once, and then read by any thread.
#pragma once

#include <string>
#include <string_view>

#include "base/config.h"
#include "base/tuning_key.h"
#include "kafka/completed_restores.h"

namespace penstock::backup {

// A job sets these for the whole cluster, and so reaches every broker through the metadata log.
inline constexpr std::string_view kCommitHold = "penstock.backup.commit.hold";
inline constexpr std::string_view kCompactionHold = "penstock.backup.compaction.hold";
inline constexpr std::string_view kRestoreRunning = "penstock.restore.running";
inline constexpr std::string_view kRestoreCompleted = "penstock.restore.completed";

struct BackupConfig final : base::ConfigSection {
  base::Key<bool> is_restore_required{this,
                                      "penstock.restore.required",
                                      false,
                                      {},
                                      base::Update::kReadOnly,
                                      "Whether a cluster that has no topics rejects producers and consumers "
                                      "until a backup has been restored."};
  base::TuningKey<std::string> position_topics{this,
                                               "penstock.backup.position.topics",
                                               "",
                                               {},
                                               base::Update::kReadOnly,
                                               "Comma-separated patterns of further topics in which sources "
                                               "store their positions. A backup cuts them first."};
  base::TuningKey<std::string> schema_topics{
      this,
      "penstock.backup.schema.topics",
      "",
      {},
      base::Update::kReadOnly,
      "Comma-separated patterns of further topics that hold schemas. A backup cuts them last."};
  base::Key<std::string> commit_hold{
      this,
      kCommitHold,
      "",
      {},
      base::Update::kClusterWide,
      "A backup sets this while it delays transaction commits, for at most 5 seconds. Do not set it."};
  base::Key<std::string> compaction_hold{
      this,
      kCompactionHold,
      "",
      {},
      base::Update::kClusterWide,
      "A backup sets this to pause log compaction while it copies compacted topics. Do not set it."};
  base::Key<std::string> restore_running{
      this,
      kRestoreRunning,
      "",
      {},
      base::Update::kClusterWide,
      "The backup whose restore is unfinished. While it is set, brokers reject producers and consumers."};
  base::Key<std::string> restore_completed{
      this, kRestoreCompleted,          "",
      {},   base::Update::kClusterWide, "The backup that this cluster was restored from."};
  base::Key<std::string> completed_restores{this,
                                            kafka::kCompletedRestoresConfig,
                                            "",
                                            {},
                                            base::Update::kClusterWide,
                                            "The KafkaRestores that have completed. The operator sets this, "
                                            "so that a recreated one does not run again."};
};

}  // namespace penstock::backup
