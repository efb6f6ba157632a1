// Checks that no write of the operator to Kafka stops producers or weakens a partition.
#pragma once

#include "tests/histories/repository.h"

namespace penstock::histories {

class WriteChecks {
 public:
  explicit WriteChecks(World& world);

  void before_reconciles();
  void after_reconciles() const;

 private:
  void check_topic(const std::string& name, const TopicState& before, const TopicState& after);

  World& world_;
  std::map<std::string, TopicState> topics_;  // This and the next member are as of the previous write.
  reconcile::Configs defaults_;
  std::string violation_;  // An exception cannot leave a reconciler.
};

}  // namespace penstock::histories
