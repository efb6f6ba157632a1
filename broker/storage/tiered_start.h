// The state with which a follower's log continues behind a segment in remote storage (KIP-405).
//
// Threads: This is a value.
#pragma once

#include "base/bytes.h"
#include "broker/storage/leader_epoch_cache.h"

namespace penstock::storage {

struct TieredStart {
  // This is the leader's log start. The offsets from here to `local_start` stay in remote storage.
  Offset log_start{0};
  Offset local_start{0};
  // These two describe the log at `local_start`.
  LeaderEpochCache epochs;
  base::Bytes producer_snapshot;
  // The leader has proved that compaction removed nothing from the remote offsets.
  bool is_gapless = false;
};

}  // namespace penstock::storage
