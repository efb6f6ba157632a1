// A topic that a restore fills. It is read-only and has a retention hold until the restore releases it.
//
// Threads: one reactor. The arguments outlive the calls.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/backup/job_context.h"

namespace penstock::backup {

struct RestoredTopic {
  const TopicEntry* source = nullptr;
  std::string name;
  std::string owner;  // This is the value of penstock.read.only.
  Configs configs{};  // The topic has these after the restore.
  TopicPtr created{};
  std::vector<std::int64_t> ends{};  // fill_topics() sets the end of each partition's restored records.
  base::Uuid replaced_id{};  // The restore has deleted this empty topic, which the metadata may still show.

  // Returns `configs` and those of the read-only phase.
  Configs read_only_configs() const;
};

// Sets the configs that give the topic the source's behavior in this cluster, and warns of those that it
// adds.
void choose_configs(JobContext& job, RestoredTopic& topic, bool suspends_retention);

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
