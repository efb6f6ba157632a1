#include "broker/replication/replication_quota.h"

#include <charconv>

#include <fmt/format.h>

namespace penstock::replication {

void ReplicationQuota::settle(std::int64_t spent_bytes, std::int64_t real_bytes, base::MonoTime now) {
  const std::int64_t rate = rate_.load(std::memory_order_relaxed);
  if (real_bytes == spent_bytes || rate == kNoLimit) return;
  const auto ticks_of = [&](std::int64_t bytes) {
    const double cost = static_cast<double>(bytes) / static_cast<double>(std::max<std::int64_t>(rate, 1)) *
                        static_cast<double>(base::Duration(base::seconds(1)).count());
    const auto cost_max = static_cast<double>((debt_max_ + kCreditMax).count());
    return static_cast<std::int64_t>(std::clamp(cost, -cost_max, cost_max));
  };
  const std::int64_t ticks = ticks_of(real_bytes) - ticks_of(spent_bytes);
  const std::int64_t from = (now - kCreditMax).time_since_epoch().count();
  const std::int64_t until = (now + debt_max_).time_since_epoch().count();
  std::int64_t paid = paid_until_.load(std::memory_order_relaxed);
  while (!paid_until_.compare_exchange_weak(paid, std::min(std::max(paid, from) + ticks, until),
                                            std::memory_order_relaxed)) {
  }
}

base::Result<ThrottledReplicas> parse_throttled_replicas(const std::vector<std::string>& entries) {
  ThrottledReplicas throttled;
  for (const std::string& entry : entries) {
    if (entry == "*") {
      throttled.is_all = true;
      continue;
    }
    std::int32_t partition = -1;
    std::int32_t broker = -1;
    const char* end = entry.data() + entry.size();
    const auto first = std::from_chars(entry.data(), end, partition);
    const bool has_colon = first.ec == std::errc() && first.ptr != end && *first.ptr == ':';
    const auto second = has_colon ? std::from_chars(first.ptr + 1, end, broker) : first;
    if (!has_colon || second.ec != std::errc() || second.ptr != end || partition < 0 || broker < 0) {
      return base::fail(base::Errc::kInvalidArgument,
                        fmt::format("invalid throttled replica '{}': expected partitionId:brokerId", entry));
    }
    throttled.replicas.emplace_back(partition, broker);
  }
  return throttled;
}

}  // namespace penstock::replication
