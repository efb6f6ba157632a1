// Checks that the settings in Kafka are those that the last commit would give a new cluster, or that a
// condition names the difference.
#pragma once

#include "tests/histories/repository.h"

namespace penstock::histories {

class SettingsChecks {
 public:
  SettingsChecks(World& world, ModelKafka& model) : world_(world), model_(model) {}

  void after_reconciles() const;
  void on_settled();
  // Call this when a client has changed a config, or a status was lost.
  void forget_owners() { listed_.clear(); }
  // REQUIRES: All resources are Ready.
  void at_end() const;

 private:
  void check_cluster() const;
  void check_named_fields(const Json& resource, const TopicState& topic) const;

  World& world_;
  ModelKafka& model_;
  std::map<std::string, reconcile::Configs>
      listed_;  // These are the configs of the last `settle`, by the UID of their KafkaTopic.
};

// Returns the step that corrects a setting that the resource's status rightly rejects, or nothing.
Words settings_remedy(const World& world, const Json& resource);

}  // namespace penstock::histories
