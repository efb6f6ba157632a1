// Evens out the traffic of the active brokers. It is internal to the planner.
//
// It changes leaders first, and copies replicas only if a broker is still hot afterwards. The search is
// local: it tries single changes and chains of two, forces a few to leave a local optimum, and keeps only
// those that the result depends on.
//
// Threads: one thread for each placement.
// Bounds: one pass over the replicas for each kind of change, and half of Options::search_steps_max further
// steps.
#pragma once

#include "operator/rebalance/planner/traffic_map.h"

namespace penstock::planner {

struct TrafficOutcome {
  TrafficRemedy found = TrafficRemedy::kNone;
  TrafficRemedy applied = TrafficRemedy::kNone;  // Options::traffic_remedy_max limits it.
};

// The remedies up to `started` are under way, so they continue below the thresholds for starting them.
TrafficOutcome balance_traffic(Placement& placement, TrafficMap& traffic, TrafficRemedy started);

}  // namespace penstock::planner
