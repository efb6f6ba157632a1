// Decides where a restored group continues. If the backups cannot tell where it was at the time of the
// restore, it gets an earlier position, so that it repeats records and skips none.
//
// Threads: one reactor, and one call at a time. Lifetime: the arguments outlive it.
#pragma once

#include <map>
#include <span>
#include <string_view>
#include <tuple>

#include "broker/backup/earlier_backup.h"
#include "broker/backup/restored_topic.h"

namespace penstock::backup {

class GroupPositions {
 public:
  // REQUIRES: each topic has its plans.
  GroupPositions(JobContext& job, const History& history, EarlierBackup& earlier,
                 std::span<const RestoredTopic> topics);

  bool has_offsets(const GroupEntry& group) const;
  // Returns the group's offsets under the names of the restored topics, and accounts for inexact ones.
  // ERRORS: those of the bucket.
  aio::Task<base::Result<GroupEntry>> of(const GroupEntry& source);

 private:
  // These count offsets.
  struct Deviation {
    std::int64_t repeated = 0;  // The group may have been further ahead by up to this many.
    std::int64_t deleted = 0;   // These are between its position and the log start.
    std::int64_t undone = 0;    // It had consumed these, but they are not restored.
  };

  aio::Task<base::Result<OffsetEntry>> past_position(const GroupEntry& group, const OffsetEntry& last,
                                                     const RestoredTopic& topic, Deviation& deviation);
  const OffsetEntry* earlier_position(const GroupEntry& group, const OffsetEntry& last,
                                      const RestoredTopic& topic) const;
  void account_for(const std::string& group, const Deviation& deviation) const;

  JobContext& job_;
  const History& history_;
  EarlierBackup& earlier_;
  std::multimap<std::string_view, const RestoredTopic*> topics_;  // The key is the name in the backup.
  std::map<std::tuple<std::string_view, std::string_view, std::int64_t>, const CommitSeries*> series_;
};

}  // namespace penstock::backup
