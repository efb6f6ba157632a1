#include "broker/health/limits.h"

#include <gtest/gtest.h>

namespace penstock::health {
namespace limits_test {

TEST(Limits, AnExplicitSessionTimeoutExtendsTheDefaultTimeouts) {
  EXPECT_EQ(limits_of({}).silence, base::seconds(2));
  const Limits limits = limits_of({{"broker.session.timeout.ms", "9000"}});
  EXPECT_EQ(limits.silence, base::seconds(9));
  EXPECT_EQ(limits.stall, base::seconds(9));
  EXPECT_EQ(limits.disk_wait, base::seconds(15));
}

TEST(Limits, AnExplicitTimeoutOverridesTheSessionTimeout) {
  const Limits limits =
      limits_of({{"broker.session.timeout.ms", "60000"}, {"penstock.failover.stall.timeout.ms", "3000"}});
  EXPECT_EQ(limits.stall, base::seconds(3));
  EXPECT_EQ(limits.silence, base::seconds(60));
}

}  // namespace limits_test
}  // namespace penstock::health
