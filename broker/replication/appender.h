// Validates records and appends them to the log of a leader.
//
// Lifetime: It lives for one call of the Partition. Threads: It runs on the partition's reactor.
// Errors: A refusal is in the AppendOutcome. An error means that the disk has failed the partition.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "base/clock.h"
#include "base/error.h"
#include "broker/replication/leader.h"
#include "broker/replication/replica_state.h"

namespace penstock::kafka {
class Decompressor;
}

namespace penstock::replication {

// Returns why the leader can append nothing now, whatever the records are.
std::optional<AppendOutcome> refusal_of(const AppendRequest& request, const ReplicaState& replica,
                                        const IsrState& isr);
// Returns the rules with which kafka::validate_produced() must check the request.
kafka::RecordRules rules_for(const AppendRequest& request, const PartitionConfig& config);

class Appender {
 public:
  using Result = base::Result<AppendOutcome>;

  Appender(ReplicaState& replica, Leader& leader, base::MonoTime now, std::int64_t wall_ms)
      : replica_(replica), leader_(leader), now_(now), wall_ms_(wall_ms) {}

  Result append(const AppendRequest& request, kafka::Decompressor& decompressor);
  // Appends records that were validated elsewhere. REQUIRES: refusal_of() returns nothing now.
  Result append_checked(const AppendRequest& request, kafka::RecordVerdict verdict);
  // This can also refuse with INVALID_PRODUCER_EPOCH or TRANSACTION_COORDINATOR_FENCED. A marker that is
  // repeated changes nothing.
  Result append_marker(const TransactionMarker& marker);

 private:
  Result append_validated(std::span<std::uint8_t> batch, const AppendRequest& request);
  Result append_restored(std::span<std::uint8_t> records);
  base::Result<std::int64_t> append_filling_gap(base::ByteSpan batches);
  void announce(std::int64_t bytes, kafka::Offset end_before);

  ReplicaState& replica_;
  Leader& leader_;
  const base::MonoTime now_;
  const std::int64_t wall_ms_;
};

}  // namespace penstock::replication
