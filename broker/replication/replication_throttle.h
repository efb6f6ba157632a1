// Limits the rate at which replicas that are listed as throttled catch up (KIP-73). A broker has one throttle
// for what its leaders send, and one for what its followers fetch.
//
// As in Kafka, an in-sync replica never waits, but its bytes count against the rate. Unlike in Kafka, the
// replicas that are catching up get a tenth of the rate even if in-sync replicas use all of it.
//
// Threads: any; lock-free.
// Bounds:  No wait is longer than ReplicationQuota::kDebtMax.
// Source:  Kafka's ReplicationQuotaManager, shouldLeaderThrottle and shouldFollowerThrottle.
#pragma once

#include <algorithm>
#include <cstdint>

#include "broker/replication/replication_quota.h"

namespace penstock::replication {

class ReplicationThrottle {
 public:
  enum class Traffic : std::uint8_t { kInSync, kCatchUp };

  void set_rate(std::int64_t bytes_per_second) {
    total_.set_rate(bytes_per_second);
    guaranteed_.set_rate(bytes_per_second);
  }
  void spend(Traffic traffic, std::int64_t bytes, base::MonoTime now) {
    total_.spend(bytes, now);
    if (traffic == Traffic::kCatchUp) guaranteed_.spend(bytes * kGuaranteedShareDivisor, now);
  }
  // Returns bytes that were spent, but not sent.
  void refund(Traffic traffic, std::int64_t bytes, base::MonoTime now) {
    total_.refund(bytes, now);
    if (traffic == Traffic::kCatchUp) guaranteed_.refund(bytes * kGuaranteedShareDivisor, now);
  }
  // Returns when a replica that is catching up may continue.
  base::MonoTime ready_at() const { return std::min(total_.ready_at(), guaranteed_.ready_at()); }
  // Lowers the size of a response, so that it does not cost more time than the throttle remembers.
  std::int32_t limit_response(std::int32_t bytes_max) const {
    const std::int64_t share_bytes = std::max<std::int64_t>(total_.rate() / kResponsesPerSecond, 1);
    return static_cast<std::int32_t>(std::min<std::int64_t>(bytes_max, share_bytes));
  }

 private:
  static constexpr std::int64_t kGuaranteedShareDivisor = 10;
  static constexpr std::int64_t kResponsesPerSecond = 4;

  ReplicationQuota total_;
  ReplicationQuota guaranteed_;
};

struct ReplicationQuotas {
  ReplicationThrottle leader;
  ReplicationThrottle follower;
};

}  // namespace penstock::replication
