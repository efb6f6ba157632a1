// Moves a stored state back when it covers offsets that the log has lost, as after an unclean election. New
// records at those offsets would otherwise count as finished.
//
// A state carries the leader epoch in which it was last written or reset. If it reaches beyond the end of
// that epoch in the log, it may be about other records. Both facts are durable, so any later leader finds the
// loss. Kafka can store an epoch that is too low, and the group then receives records again.
//
// Lifetime: the parts outlive it, and it outlives its tasks.
// Threads: the reactor of the PartitionSet.
// Errors: those of state_store.h.
#pragma once

#include <cstdint>

#include "broker/share/state_store.h"

namespace penstock::replication {
class PartitionSet;
}

namespace penstock::share {

class LogLossCheck {
 public:
  LogLossCheck(replication::PartitionSet& set, coordinator::ShareStateService& states)
      : set_(set), states_(states) {}

  // Call it before read_state(), which replaces the stored leader epoch with `leader_epoch`. `id` is the
  // caller's, which awaits the task.
  aio::Task<Status> run(const SharePartitionId& id, std::int32_t leader_epoch);

 private:
  replication::PartitionSet& set_;
  coordinator::ShareStateService& states_;
};

}  // namespace penstock::share
