// Moves a stored state back when it covers offsets that the log has lost, as after an unclean election. New
// records at those offsets would otherwise count as finished.
//
// A leader stores its epoch before it changes the state, so the state cannot reach beyond the offset at which
// that epoch ended in the log. An offset reset stores epoch 0 and no state batches, and may name any offset.
// Such a state therefore counts as lost only if it is beyond the end of the log.
//
// Lifetime: the references are the caller's, which awaits the task.
// Threads: the reactor of the PartitionSet.
// Errors: those of state_store.h.
#pragma once

#include <cstdint>

#include "broker/share/state_store.h"

namespace penstock::replication {
class PartitionSet;
}

namespace penstock::share {

// Call it before read_state(), which replaces the stored leader epoch with `leader_epoch`.
aio::Task<Status> rewind_after_log_loss(coordinator::ShareStateService& service,
                                        replication::PartitionSet& set, const SharePartitionId& id,
                                        std::int32_t leader_epoch);

}  // namespace penstock::share
