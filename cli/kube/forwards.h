// Which port of this machine leads to which broker: broker N tells clients that come by its pod's loopback to
// come to localhost and port 9092 + N (--port-by-ordinal of penstock-broker).
//
// Threads: pure functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/error.h"

namespace penstock::cli {

struct BrokerPod {
  std::string name;
  // Another one after each start of its broker; empty while that does not run.
  std::string life;
  friend bool operator==(const BrokerPod&, const BrokerPod&) = default;
};

// By the port that each tells, from the list of a KafkaCluster's pods.
// ERRORS: kNotFound when there is no pod; kUnsupported when no broker listens on its loopback.
base::Result<std::map<int, BrokerPod>> forwards_of(const nlohmann::json& pods);

}  // namespace penstock::cli
