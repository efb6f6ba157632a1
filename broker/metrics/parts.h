// The parts of the metrics that take time to gather, one file for each. `sources` and the tallies outlive
// them.
#pragma once

#include <memory>
#include <vector>

#include "broker/metrics/sources.h"

namespace penstock::handlers {
class TopicTally;
}
namespace penstock::net {
class RequestTally;
}

namespace penstock::metrics {

// The process, and what the metadata says of this node and of the cluster.
std::unique_ptr<Part> node_part(const Sources& sources);
std::unique_ptr<Part> disk_part(const Sources& sources);
// A tally for each lane, then that of the control reactor.
std::unique_ptr<Part> requests_part(const Sources& sources, const std::vector<net::RequestTally>& tallies);
// A tally for each lane.
std::unique_ptr<Part> topics_part(const Sources& sources, std::vector<handlers::TopicTally>& tallies);
std::unique_ptr<Part> partitions_part(const Sources& sources);
std::unique_ptr<Part> groups_part(const Sources& sources);

}  // namespace penstock::metrics
