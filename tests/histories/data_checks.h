// Checks that records are deleted, released to retention or restored only if the resources ask for it.
#pragma once

#include "tests/histories/model_jobs.h"

namespace penstock::histories {

// Throws the message unless the condition holds.
void require(bool condition, const std::string& message);

class DataChecks {
 public:
  DataChecks(World& world, ModelKafka& model, ModelJobs& jobs) : world_(world), model_(model), jobs_(jobs) {}

  void on_delete(const Json& resource);
  // Call these around each round of reconciles.
  void before_reconciles();
  void after_reconciles();
  // The operator has seen all resources, and has finished its work.
  void on_settled();

 private:
  using Restore = std::pair<std::string, std::string>;  // This is a backup and a target.

  bool has_kafka_topic(const std::string& topic) const;
  void check_topics();
  void check_restores();
  std::string fingerprint(const Json& restore) const;

  World& world_;
  ModelKafka& model_;
  ModelJobs& jobs_;
  std::map<std::string, TopicState> topics_before_;
  std::map<std::string, std::int64_t> deletions_ms_;  // This has the time of each request, by topic ID.
  std::set<std::string> backups_to_delete_;
  std::set<Restore> to_restore_;
  std::set<Restore> to_release_;
  std::set<Restore> ever_restored_;
  std::set<std::string> completed_;  // It has fingerprints.
};

}  // namespace penstock::histories
