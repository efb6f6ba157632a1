// Decides an operation on a share partition: its validation, its fencing, its result and the record to write.
//
// Source: Kafka 4.4's ShareCoordinatorShard, for the order of the checks and the contents of the records.
// Threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "broker/coordinator/share/state_operation.h"
#include "broker/coordinator/share/state_table.h"

namespace penstock::coordinator {

// A snapshot of this many batches takes 800 kB, so it fits the default max.message.bytes.
inline constexpr std::size_t kShareStateBatchesMax = 40'000;

struct ShareStateDecision {
  ShareStateResult result;
  std::optional<ShareStateRecord> record{};
};

struct ShareStateFacts {
  const ShareStateTable& table;
  std::size_t entries_max = 0;
  // This is the topic partition's, if that is in this broker's metadata.
  std::optional<std::int32_t> leader_epoch{};
  std::int32_t updates_per_snapshot = 0;
  std::int64_t wall_ms = 0;
};

ShareStateDecision decide_share_state(const ShareStateOperation& operation, const ShareStateFacts& facts);

// Returns the same state as the next snapshot.
kafka::ShareSnapshotValue rewrite_share_snapshot(kafka::ShareSnapshotValue state, std::int64_t wall_ms);

}  // namespace penstock::coordinator
