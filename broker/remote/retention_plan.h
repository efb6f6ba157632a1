// Decides how far the two start offsets of a tiered log advance. Nothing here deletes an object:
// deletion_plan.h follows once the new log start is durable.
//
// Threads: These are pure functions.
#pragma once

#include <cstdint>
#include <optional>

#include "base/error.h"
#include "broker/remote/local_log.h"
#include "broker/remote/partition_segments.h"
#include "broker/remote/remote_log.h"
#include "broker/remote/tiering_config.h"

namespace penstock::remote {

struct LogStartAdvance {
  enum class Reason : std::uint8_t {
    kRetentionTime,
    kRetentionSize,
    // Neither tier has the offsets, for example because this replica missed an advance of the log start.
    kNotStored,
  };
  Offset log_start{0};
  Reason reason{};
  friend bool operator==(const LogStartAdvance&, const LogStartAdvance&) = default;
};

// Fails if remote segments hold offsets of the log whose leader epochs the replica has lost. Those segments
// would otherwise look like leftovers of another history. ERRORS: kCorrupt.
base::Result<> check_lineage(const RemoteLog& remote);

// The leader applies retention.ms and retention.bytes to the offsets that are only in remote storage. The
// result never exceeds the local log start; from there, Log::apply_retention() continues.
// ERRORS: those of check_lineage().
base::Result<std::optional<LogStartAdvance>> plan_log_start(const PartitionSegments& segments,
                                                            const LocalLog& log, const TieringConfig& config,
                                                            std::int64_t now_ms);

struct LocalRetention {
  // Pass this to Log::drop_tiered_segments(). It is the local log start if nothing can be dropped.
  Offset drop_until{0};
  // The active segment exceeds local retention, but must be rolled before it can be uploaded.
  bool should_roll = false;
};

// Every replica applies local retention to the segments that remote storage holds for its own history.
LocalRetention plan_local_retention(const PartitionSegments& segments, const LocalLog& log,
                                    const TieringConfig& config, std::int64_t now_ms);

}  // namespace penstock::remote
