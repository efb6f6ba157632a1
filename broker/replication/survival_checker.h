// Asks new leaders about the UnsettledWrites of one reactor.
//
// Lifetime: Call stop() before the gate is closed. Threads: It belongs to the reactor of the PartitionSet.
// Bounds: It has one connection to each leader while writes wait for that leader, and one request in flight.
#pragma once

#include <map>
#include <memory>

#include "base/aio/cancel.h"
#include "broker/replication/direct_channel.h"
#include "broker/replication/partition_set.h"
#include "broker/replication/unsettled_writes.h"

namespace penstock::replication {

class SurvivalChecker {
 public:
  SurvivalChecker(PartitionSet& set, DirectChannel::Parts parts) : set_(set), parts_(parts) {}

  UnsettledWrites& writes() { return writes_; }
  void stop();

 private:
  void ask(kafka::NodeId leader);
  aio::Task<> run(kafka::NodeId leader);
  aio::Task<> run_round(kafka::NodeId leader, const UnsettledWrites::Round& round);

  PartitionSet& set_;
  const DirectChannel::Parts parts_;
  UnsettledWrites writes_{[this](kafka::NodeId leader) { ask(leader); }};
  // Each leader that is being asked has an entry. It is null until the leader's address is known.
  std::map<kafka::NodeId, std::shared_ptr<kafka::Link>> links_;
  aio::CancelSource stopping_;
};

}  // namespace penstock::replication
