#include "broker/handlers/topics/mutation_quota.h"

#include <gtest/gtest.h>

namespace penstock::handlers::mutation_quota_test {

namespace {

TEST(MutationQuotas, TimePaysDebtsAndSavesUpOneBurst) {
  MutationQuotas quotas(10, 1);
  const security::Quota quota{.rate = 2};
  const base::MonoTime now{};
  EXPECT_EQ(quotas.charge(quota, 20, now), 0);
  EXPECT_EQ(quotas.charge(quota, 10, now), 5000);
  EXPECT_EQ(quotas.charge(quota, -2, now + base::seconds(1)), 3000);
  EXPECT_EQ(quotas.charge(quota, 22, now + base::seconds(1000)), 1000);
  EXPECT_EQ(quotas.charge({.rate = 1e-310}, 1, now), INT32_MAX);
}

TEST(MutationQuotas, AnOverloadGetsTheRateAndLeavesLittleDebt) {
  for (const int factor : {2, 10}) {
    MutationQuotas quotas(10, 1);
    const security::Quota storm{.rate = 10, .account = {.user = "storm"}};
    const security::Quota healthy{.rate = 10, .account = {.user = "healthy"}};
    base::MonoTime now{};
    int admitted = 0;
    for (int tick = 0; tick < 600; ++tick, now += base::milliseconds(100)) {
      for (int i = 0; i < factor && quotas.charge(storm, 0, now) == 0; ++i, ++admitted)
        quotas.charge(storm, 1, now);
      ASSERT_EQ(quotas.charge(healthy, 1, now), 0);
    }
    EXPECT_NEAR(admitted, 100 + 600, 2);
    EXPECT_EQ(quotas.charge(storm, 1, now + base::seconds(1)), 0);
  }
}

}  // namespace

}  // namespace penstock::handlers::mutation_quota_test
