#include "broker/tiering/context.h"

#include <gtest/gtest.h>

namespace penstock::remote::context_test {
namespace {

TEST(TieringLimits, AnOverloadOfUploadsLeavesAtMostADayOfDebtAndDelaysNoRead) {
  constexpr std::int64_t kRate = 1000;
  constexpr base::seconds kDay = std::chrono::hours(24);
  const base::MonoTime now{base::seconds(100)};
  for (const int factor : {2, 10}) {
    TieringLimits limits;
    limits.copy_quota.set_rate(kRate);
    limits.fetch_quota.set_rate(kRate);
    limits.copy_quota.spend(factor * kRate * kDay.count(), now);
    EXPECT_EQ(limits.copy_quota.ready_at(), now + kDay);
    EXPECT_FALSE(limits.fetch_quota.is_spent(now));
    limits.copy_quota.set_rate(2 * kRate);
    EXPECT_FALSE(limits.copy_quota.is_spent(now));
  }
}

}  // namespace
}  // namespace penstock::remote::context_test
