// Moves a stored state back when it covers offsets that the log has lost, as after an unclean election. New
// records at those offsets would otherwise count as finished.
//
// A state that reaches beyond the end of its leader epoch does not prove a loss, because Kafka and earlier
// releases keep an old epoch while the leader stays. The state must also reach beyond the end of the log, or
// be older than an unclean election that this replica has seen.
//
// An offset reset stores epoch 0 and no state batches, as a group does that finished all records of epoch 0.
// Only the first load after an unclean election therefore takes such a state for an old one.
//
// Lifetime: the parts outlive it, and it outlives its tasks.
// Threads: the reactor of the PartitionSet.
// Errors: those of state_store.h.
// Bounds: it remembers at most kCheckedMax share partitions. Forgetting one can only repeat deliveries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "broker/share/state_store.h"

namespace penstock::replication {
class Partition;
class PartitionSet;
}  // namespace penstock::replication

namespace penstock::share {

class LogLossCheck {
 public:
  static constexpr std::size_t kCheckedMax = 10'000;

  LogLossCheck(replication::PartitionSet& set, coordinator::ShareStateService& states)
      : set_(set), states_(states) {}

  // Call it before read_state(), which replaces the stored leader epoch with `leader_epoch`. `id` is the
  // caller's, which awaits the task.
  aio::Task<Status> run(const SharePartitionId& id, std::int32_t leader_epoch);

 private:
  aio::Task<Status> rewind(const SharePartitionId& id, std::int32_t leader_epoch);
  // Returns the first offset of the state that now belongs to another record, if there is one.
  std::optional<std::int64_t> first_lost_offset(const SharePartitionId& id, const replication::Partition& log,
                                                const StoredState& state, std::int32_t stored_epoch) const;

  replication::PartitionSet& set_;
  coordinator::ShareStateService& states_;
  // This maps a share partition to the epoch of the unclean election after which it was checked.
  std::map<SharePartitionId, std::int32_t> checked_;
};

}  // namespace penstock::share
