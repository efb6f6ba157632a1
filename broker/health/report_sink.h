// The part of a node that knows the quorum and receives health reports.
//
// Threads: Every function runs on the control reactor.
#pragma once

#include <cstddef>
#include <vector>

#include "base/uuid.h"
#include "broker/health/report.h"
#include "kafka/client/endpoint.h"

namespace penstock::health {

class ReportSink {
 public:
  // This is what the node's own next report needs from the control reactor.
  struct Outlook {
    base::Uuid incarnation_id{};
    std::vector<kafka::Endpoint> other_voters{};
    std::size_t other_voters_needed = 0;  // These and this node, if it is a voter, are a majority.
    std::vector<BrokerWait> silent_brokers{};
    bool is_alone = false;  // The cluster has no other node.
  };

  virtual ~ReportSink() = default;
  virtual Outlook outlook() const = 0;
  virtual Response receive(const Report& report) = 0;
};

}  // namespace penstock::health
