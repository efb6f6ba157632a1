// Declares the production checklist, and checks a KafkaCluster against it.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/error.h"

namespace penstock::cli::checklist {

// Each result is a response of Kubernetes, or the reason why it could not be read.
struct Inputs {
  nlohmann::json cluster;
  base::Result<nlohmann::json> pvcs;
  base::Result<nlohmann::json> storage_classes;
  base::Result<nlohmann::json> prometheus_rules;
  bool is_operator_stopped = false;
};

enum class State { kMet, kMissing, kUnknown };

struct CheckedItem {
  std::string_view name;
  std::string_view action;
  State state = State::kUnknown;
  std::string detail;  // It is empty if the item is met.
};

// Returns every item, in the order of docs/operations/production.md.
// ERRORS: kInvalidArgument if the cluster's spec is invalid.
base::Result<std::vector<CheckedItem>> check_items(const Inputs& inputs);

}  // namespace penstock::cli::checklist
