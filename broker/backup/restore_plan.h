// Decides which records and transactions of a backup a restore writes, and accounts for those that it cannot.
// It changes nothing in the cluster, and the same request always gets the same plan.
//
// A restore returns to a time before the cut if the user requests one, or if the backup has topics that a
// mirror had not copied completely. It then reads their records once more, before it writes any.
//
// Threads: one reactor. Lifetime: the arguments outlive it. Memory: one chunk for each of four partitions.
#pragma once

#include <memory>
#include <optional>
#include <span>

#include "broker/backup/earlier_backup.h"
#include "broker/backup/partition_scan.h"
#include "broker/backup/restored_topic.h"

namespace penstock::backup {

class RestorePlan {
 public:
  RestorePlan(JobContext& job, const Manifest& manifest, EarlierBackup& earlier)
      : job_(job), manifest_(manifest), earlier_(earlier) {}

  // Sets the plans and the cut of each topic. ERRORS: those of the bucket.
  aio::Task<base::Result<>> make(std::span<RestoredTopic> topics, std::optional<std::int64_t> until_ms);
  const History& history() const { return history_; }

 private:
  struct Place {
    RestoredTopic* topic = nullptr;
    std::size_t index = 0;
    ScanResult scan{};
  };

  // Returns the time until which the mirrored ones of these topics have whole transactions.
  std::int64_t mirrored_until_ms(std::span<const RestoredTopic> topics);
  bool is_mirrored(const RestoredTopic& topic) const;
  aio::Task<base::Result<ScanResult>> scan(const Place& place, const PartitionEntry& entry,
                                           PartitionScan::Options options);
  aio::Task<base::Result<>> plan_partition(std::size_t number);
  aio::Task<base::Result<>> add_earlier_records(std::size_t number);
  void add_offset_commits();
  void account_for_records(std::span<const Place> places) const;
  void account_for_transactions() const;

  JobContext& job_;
  const Manifest& manifest_;
  EarlierBackup& earlier_;
  History history_;
  std::int64_t records_until_ms_ = INT64_MAX;
  std::shared_ptr<TransactionCut> transactions_;
  std::vector<Place> places_;  // These are the partitions that return to an earlier time, by topic.
};

}  // namespace penstock::backup
