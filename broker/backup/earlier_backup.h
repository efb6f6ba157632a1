// The last backup of the same cluster before the time of a restore. It has the values and the offsets that
// compaction had removed when the restored backup was taken.
//
// Threads: one reactor, and one call at a time. Lifetime: the arguments outlive it.
#pragma once

#include <optional>
#include <string>

#include "broker/backup/job_context.h"
#include "kafka/backup/restore_hold.h"

namespace penstock::backup {

class EarlierBackup {
 public:
  // With a `holder`, the backup is protected from deletion until release().
  EarlierBackup(JobContext& job, const Manifest& restored, std::string holder)
      : job_(job), restored_(restored), holder_(std::move(holder)) {}

  // Only the first call reads the bucket. It also succeeds if there is no such backup.
  // ERRORS: those of the bucket, because a resumed restore must make the same choice.
  aio::Task<base::Result<>> load(std::int64_t until_ms);
  aio::Task<> release();

  // These return null if there is no such backup, or if it lacks the topic or the group.
  const Manifest* manifest() const { return manifest_ ? &*manifest_ : nullptr; }
  const TopicEntry* topic_like(const TopicEntry& topic) const;
  const GroupEntry* group(const std::string& id) const;

 private:
  JobContext& job_;
  const Manifest& restored_;
  const std::string holder_;
  bool is_loaded_ = false;
  std::optional<Manifest> manifest_;
  Contents contents_;
  std::optional<RestoreHold> hold_;
};

}  // namespace penstock::backup
