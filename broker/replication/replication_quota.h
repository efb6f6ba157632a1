// A rate in bytes per second, for the replication throttles and the quotas of tiered storage.
//
// Bytes are spent in advance: a transfer may exceed the rate by one response, and then waits until time has
// caught up.
//
// Threads: any; lock-free.
// Bounds:  Debt beyond `debt_max` is forgiven.
// Source:  Kafka's ReplicationQuotaManager, which forgets bytes after ten to eleven seconds.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "kafka/ids.h"

namespace penstock::replication {

class ReplicationQuota {
 public:
  static constexpr std::int64_t kNoLimit = std::numeric_limits<std::int64_t>::max();
  // A copy keeps this much unused time, so that its round trips do not lower its rate.
  static constexpr base::Duration kCreditMax = base::milliseconds(20);
  static constexpr base::Duration kDebtMax = base::seconds(10);

  ReplicationQuota() = default;
  explicit ReplicationQuota(base::Duration debt_max) : debt_max_(debt_max) {}

  std::int64_t rate() const { return rate_.load(std::memory_order_relaxed); }
  // A different rate forgives the debt, so that it takes effect at once.
  void set_rate(std::int64_t bytes_per_second) {
    if (rate_.exchange(bytes_per_second, std::memory_order_relaxed) != bytes_per_second)
      paid_until_.store(std::numeric_limits<std::int64_t>::min(), std::memory_order_relaxed);
  }
  void spend(std::int64_t bytes, base::MonoTime now) { settle(0, bytes, now); }
  // Near the bound, the bytes may already have been forgiven, and a refund would erase the debt of others.
  void refund(std::int64_t bytes, base::MonoTime now) {
    if (ready_at() < now + debt_max_ / 2) settle(bytes, 0, now);
  }
  // Replaces bytes that were spent in advance with those that were really transferred.
  void settle(std::int64_t spent_bytes, std::int64_t real_bytes, base::MonoTime now);
  bool is_spent(base::MonoTime now) const { return ready_at() > now; }
  // Long ago when nothing is spent.
  base::MonoTime ready_at() const {
    if (rate_.load(std::memory_order_relaxed) == kNoLimit) return base::MonoTime::min();
    return base::MonoTime(base::Duration(paid_until_.load(std::memory_order_relaxed)));
  }

 private:
  const base::Duration debt_max_ = kDebtMax;
  std::atomic<std::int64_t> rate_ = kNoLimit;
  std::atomic<std::int64_t> paid_until_ = std::numeric_limits<std::int64_t>::min();  // In ticks of MonoTime.
};

// leader.replication.throttled.replicas and the follower's: "*" or a list of partition:broker.
struct ThrottledReplicas {
  bool is_all = false;
  std::vector<std::pair<kafka::PartitionId, kafka::NodeId>> replicas;

  bool contains(kafka::PartitionId partition, kafka::NodeId broker) const {
    return is_all || std::ranges::find(replicas, std::pair(partition, broker)) != replicas.end();
  }
};

// ERRORS: kInvalidArgument naming the entry.
base::Result<ThrottledReplicas> parse_throttled_replicas(const std::vector<std::string>& entries);

}  // namespace penstock::replication
