#include "operator/rebalance/copy_rates.h"

#include <algorithm>

namespace penstock::reconcile {

void CopyRates::add_writes(const PartitionState& partition, std::int64_t bytes_per_second) {
  if (partition.adding.empty() || partition.leader < 0) return;
  writes_[{partition.leader, ThrottleSide::kLeader}] +=
      bytes_per_second * (std::ssize(partition.replicas) - 1);
  for (const std::int32_t id : partition.adding) writes_[{id, ThrottleSide::kFollower}] += bytes_per_second;
}

std::int64_t CopyRates::writes_of(std::int32_t broker, ThrottleSide side) const {
  const auto found = writes_.find({broker, side});
  return found == writes_.end() ? 0 : found->second;
}

RateRange CopyRates::range_of(std::int32_t broker, ThrottleSide side) const {
  if (is_hard_limit_) return {bytes_per_second_, bytes_per_second_, bytes_per_second_};
  const std::int64_t writes = writes_of(broker, side);
  // The margin on the writes keeps the lower end of the range above them, however small the budget is.
  const std::int64_t wanted = bytes_per_second_ + writes + writes / 10;
  const std::int64_t tolerance = (bytes_per_second_ + writes) / 10;
  return {wanted - tolerance, wanted, wanted + tolerance};
}

bool CopyRates::is_too_low_for(const PartitionState& partition) const {
  if (!is_hard_limit_ || partition.adding.empty()) return false;
  std::int64_t writes = writes_of(partition.leader, ThrottleSide::kLeader);
  for (const std::int32_t id : partition.adding)
    writes = std::max(writes, writes_of(id, ThrottleSide::kFollower));
  return writes >= bytes_per_second_;
}

std::int64_t CopyRates::sufficient_limit() const {
  constexpr std::int64_t kUnit = 1 << 20;
  std::int64_t most = 0;
  for (const auto& [throttle, writes] : writes_) most = std::max(most, writes);
  return (most + most / 2 + kUnit - 1) / kUnit * kUnit;
}

}  // namespace penstock::reconcile
