// The work that the controller does without a request.
//
// Threads: These are plain values.
#pragma once

#include <optional>
#include <string>

#include "base/clock.h"
#include "broker/metadata/records.h"
#include "kafka/ids.h"

namespace penstock::metadata {

// When a decision is made, and the offset that its first record would get.
struct At {
  base::MonoTime now{};
  kafka::Offset next_offset{};
};

// Leaderships leave a broker that is gone; it was last known alive, or known dead, at that time.
struct Failover {
  kafka::NodeId broker{};
  base::MonoTime since{};
};

// What the controller does by itself, and why.
struct DueWork {
  Records records{};
  std::string reason{};
  std::optional<Failover> failover{};  // Done when the records are committed.
  bool is_routine = false;  // Routine work is logged at INFO, and the response to a failure at WARN.
};

}  // namespace penstock::metadata
