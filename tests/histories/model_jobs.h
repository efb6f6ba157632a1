// Models what the jobs of broker/backup do to topics. A restore has one topic, and takes two turns.
#pragma once

#include <optional>
#include <utility>

#include "tests/histories/model_kafka.h"

namespace penstock::histories {

class ModelJobs {
 public:
  ModelJobs(World& world, ModelKafka& model) : world_(world), model_(model) {}

  // This is FakeBackups::do_work.
  std::optional<std::string> work(const Json& job);

  struct StoredTopic {
    int partitions = 0;
    Records records;
  };
  std::map<std::string, std::map<std::string, StoredTopic>> backups;

  // These have what the jobs have done since the last check.
  std::vector<std::string> deleted_backups;
  std::vector<std::pair<std::string, std::string>> restored;  // Each entry is a backup and a target.
  std::vector<std::pair<std::string, std::string>> released;  // Each entry is a backup and a target.

 private:
  std::optional<std::string> restore(const Json& job);
  void release(const std::string& name);

  World& world_;
  ModelKafka& model_;
  std::map<std::string, std::string> backup_ids_;
  std::map<std::string, std::string> backup_of_topic_;  // The keys are topic IDs.
};

}  // namespace penstock::histories
