#include "broker/replication/replication_throttle.h"

#include <gtest/gtest.h>

#include <array>

#include "broker/replication/quota_turn.h"

namespace penstock::replication::replication_throttle_test {
namespace {

constexpr int kRate = 100'000;

// Returns the shares of the rate that two copies get beside in-sync traffic. The first always asks first.
std::array<double, 2> shares_beside(int in_sync_percent) {
  constexpr int kSeconds = 400;
  ReplicationThrottle throttle;
  throttle.set_rate(kRate);
  std::array<QuotaTurn, 2> turns;
  std::array<double, 2> shares{};
  for (base::MonoTime now{}; now < base::MonoTime(base::seconds(kSeconds)); now += base::milliseconds(10)) {
    throttle.spend(ReplicationThrottle::Traffic::kInSync, kRate / 100 * in_sync_percent / 100, now);
    for (const std::size_t i : {0U, 1U}) {
      if (turns[i].due(throttle.ready_at()) > now) continue;
      const std::int32_t bytes = throttle.limit_response(INT32_MAX);
      throttle.spend(ReplicationThrottle::Traffic::kCatchUp, bytes, now);
      turns[i].end();
      shares[i] += static_cast<double>(bytes) / kRate / kSeconds;
    }
  }
  return shares;
}

TEST(ReplicationThrottle, CopiesShareWhatInSyncReplicasLeaveOfTheRate) {
  for (const double share : shares_beside(0)) EXPECT_NEAR(share, 0.5, 0.01);
  for (const double share : shares_beside(60)) EXPECT_NEAR(share, 0.2, 0.01);
}

TEST(ReplicationThrottle, CopiesKeepATenthOfTheRateUnderAnyLoad) {
  for (const int percent : {200, 1000})
    for (const double share : shares_beside(percent)) EXPECT_NEAR(share, 0.05, 0.01);
}

TEST(ReplicationThrottle, ARefundKeepsTheDebtOfWhatWasSent) {
  ReplicationThrottle throttle;
  throttle.set_rate(kRate);
  const base::MonoTime now{base::seconds(100)};
  for (int i = 0; i < 2; ++i) throttle.spend(ReplicationThrottle::Traffic::kCatchUp, kRate, now);
  throttle.refund(ReplicationThrottle::Traffic::kCatchUp, kRate, now);
  EXPECT_EQ(throttle.ready_at(), now + base::seconds(1) - ReplicationQuota::kCreditMax);
}

TEST(ReplicationThrottle, DebtIsBounded) {
  ReplicationThrottle throttle;
  throttle.set_rate(1);
  const base::MonoTime now{base::seconds(100)};
  for (int i = 0; i < 10; ++i) throttle.spend(ReplicationThrottle::Traffic::kCatchUp, INT32_MAX, now);
  EXPECT_EQ(throttle.ready_at(), now + ReplicationQuota::kDebtMax);
}

}  // namespace
}  // namespace penstock::replication::replication_throttle_test
