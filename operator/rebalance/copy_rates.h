// Chooses the replication throttle of each broker, so that the running copies catch up.
//
// A new replica must receive what producers write meanwhile. A leader also counts what it sends to the
// in-sync followers of a throttled partition (KIP-73). Only the rest of the throttle reduces the lag.
//
// Threads: It is a value. Bounds: It has two entries per broker.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "operator/rebalance/reassignment.h"

namespace penstock::reconcile {

enum class ThrottleSide : std::uint8_t { kLeader, kFollower };

// A broker keeps its rate while that is between `min` and `max`, so that a noisy measurement changes no
// config.
struct RateRange {
  std::int64_t min = 0;
  std::int64_t wanted = 0;
  std::int64_t max = 0;
};

class CopyRates {
 public:
  CopyRates() = default;
  CopyRates(std::int64_t bytes_per_second, bool is_hard_limit)
      : bytes_per_second_(bytes_per_second), is_hard_limit_(is_hard_limit) {}

  // Records the rate at which producers write to a moving partition.
  void add_writes(const PartitionState& partition, std::int64_t bytes_per_second);
  bool is_hard_limit() const { return is_hard_limit_; }
  RateRange range_of(std::int32_t broker, ThrottleSide side) const;
  // Returns whether writes use up the hard limit of the partition's leader, or of one of its destinations.
  bool is_too_low_for(const PartitionState& partition) const;
  // Returns a limit at which all running copies would catch up, in whole MiB/s.
  std::int64_t sufficient_limit() const;

 private:
  std::int64_t writes_of(std::int32_t broker, ThrottleSide side) const;

  std::int64_t bytes_per_second_ = kMoveBytesPerSecond;
  bool is_hard_limit_ = false;
  std::map<std::pair<std::int32_t, ThrottleSide>, std::int64_t> writes_;
};

}  // namespace penstock::reconcile
