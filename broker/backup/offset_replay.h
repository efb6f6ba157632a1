// OffsetReplay: computes the committed offsets from one partition of __consumer_offsets, as its coordinator
// would if the log ended there. The offsets of open and aborted transactions do not count. It also keeps
// the earlier commits, for a restore as of a time.
//
// Threads: one at a time. Memory: the committed offsets, those of open transactions, and 8 MiB of history.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "broker/coordinator/group/common/group_records.h"
#include "kafka/backup/contents.h"
#include "kafka/backup/history.h"
#include "kafka/record_batch.h"

namespace penstock::backup {

class OffsetReplay {
 public:
  // ERRORS: kCorrupt, kUnsupported.
  base::Result<> replay(const kafka::RecordBatchView& batch);
  // Returns the offsets of the partitions in `topics`, which are sorted by name.
  std::vector<GroupEntry> groups(const std::vector<TopicEntry>& topics) const;
  // Returns the commits that have led to those offsets. Call it once, at the end.
  std::vector<CommitSeries> take_history(const std::vector<TopicEntry>& topics);

 private:
  static constexpr std::int64_t kHistoryBytesMax = 8 << 20;

  struct Commit {
    kafka::Offset position;  // This is the offset of its record.
    std::int64_t producer_epoch = -1;
    kafka::OffsetCommitValue value;
  };
  using Commits = std::map<coordinator::OffsetKey, Commit>;

  base::Result<> replay_record(const kafka::RecordBatchView& batch, const kafka::Record& record);
  void end_transaction(const kafka::RecordBatchView& batch);
  void apply(const coordinator::OffsetKey& key, const Commit& commit, const CommitMarker& marker);

  kafka::Decompressor decompressor_;
  Commits committed_;
  std::map<kafka::ProducerId, Commits> open_;
  std::map<coordinator::OffsetKey, CommitSeries> history_;
  std::int64_t history_bytes_ = 0;
  std::int64_t thinning_bytes_ = kHistoryBytesMax;  // The history is thinned when it exceeds this.
  std::int64_t next_offset_ = 0;
  bool has_lost_commits_ = false;  // Commits may have been compacted away or deleted.
};

// Returns null if there is no such topic. `topics` are sorted by name.
const TopicEntry* find_topic(const std::vector<TopicEntry>& topics, std::string_view name);

// Removes the offsets of unknown partitions and the groups that have none left. It lowers offsets beyond the
// end of their partition, which a client may commit on purpose.
void fit_offsets(std::vector<GroupEntry>& groups, const std::vector<TopicEntry>& topics);

}  // namespace penstock::backup
