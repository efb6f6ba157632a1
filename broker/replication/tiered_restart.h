// Restarts a follower's log behind a remote segment, after its leader has answered a fetch with
// OFFSET_MOVED_TO_TIERED_STORAGE. The follower then copies only the leader's local log. With
// follower.fetch.last.tiered.offset.enable, an empty follower copies only what is not uploaded yet.
//
// The segment must reach the leader's local log start, and the leader must confirm its last leader epoch up
// to its end. Both logs are then identical up to there, so the segment's epochs and producers are the
// leader's.
//
// Source:  KIP-405, KIP-1023.
// Threads: The reactor of the set.
#pragma once

#include <string>

#include "base/aio/task.h"
#include "base/error.h"
#include "broker/replication/partition_set.h"
#include "kafka/client/connection.h"

namespace penstock::replication {

struct TieredRestart {
  PartitionKey key;
  std::string topic;
  kafka::NodeId self{};
  kafka::LeaderEpoch leader_epoch{};
  bool skips_uploaded_records = false;  // The segment must also reach the leader's last upload.
};

// It succeeds without a change if the follower can fetch again. ERRORS: those of the leader and of
// RemoteTier. The log is then unchanged, and the caller retries.
aio::Task<base::Result<>> restart_behind_remote(PartitionSet& set, kafka::Connection& leader,
                                                TieredRestart restart, base::Duration request_timeout);

}  // namespace penstock::replication
