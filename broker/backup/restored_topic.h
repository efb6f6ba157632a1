// A topic that a restore fills. It is read-only and has a retention hold until the restore releases it.
//
// Threads: one reactor. The arguments outlive the calls.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/backup/job_context.h"
#include "broker/backup/transaction_cut.h"

namespace penstock::backup {

// Says what a restore writes to one partition.
struct PartitionPlan {
  std::int64_t end_offset = 0;  // The abort markers of open transactions follow this.
  std::int64_t size_bytes = 0;
  // The records below `earlier_end` come from this entry of an earlier backup, if there is one.
  PartitionEntry earlier{};
  std::int64_t earlier_end = 0;
  std::int64_t first_late_commit = INT64_MAX;  // See ScanResult.
};

struct RestoredTopic {
  const TopicEntry* source = nullptr;
  std::string name;
  std::string owner;  // This is the value of penstock.read.only.
  Configs configs{};  // The topic has these after the restore.
  TopicPtr created{};
  // A RestorePlan sets these two. Without a cut, the topic keeps all its commits.
  std::vector<PartitionPlan> plans{};
  std::shared_ptr<const TransactionCut> transactions{};
  base::Uuid replaced_id{};  // The restore has deleted this empty topic, which the metadata may still show.

  // Returns `configs` and those of the read-only phase.
  Configs read_only_configs() const;
};

// Sets the configs that give the topic the source's behavior in this cluster, and warns of those that it
// adds.
void choose_configs(JobContext& job, RestoredTopic& topic, bool suspends_retention);

// Returns the replication factor with which the restore creates the topic.
std::int64_t restored_replicas(const JobContext& job, const TopicEntry& topic);

// Asks the controller whether it would create the topic.
aio::Task<base::Result<>> validate_topic(JobContext& job, const RestoredTopic& topic);
// Creates the topic unless one of that name exists, and sets RestoredTopic::created.
aio::Task<base::Result<>> create_topic(JobContext& job, RestoredTopic& topic);
// Alters the topic's configs, and waits until this broker's metadata has them.
aio::Task<base::Result<>> alter_topic(JobContext& job, const std::string& name,
                                      ClusterClient::ConfigChanges changes);
// Ends the read-only phase, together with `changes`.
aio::Task<base::Result<>> release_topic(JobContext& job, const RestoredTopic& topic,
                                        ClusterClient::ConfigChanges changes = {});

// ERRORS: kNotFound if the topic was deleted, and kConflict if it is not read-only for this restore.
base::Result<> check_still_owned(JobContext& job, const RestoredTopic& topic);

}  // namespace penstock::backup
