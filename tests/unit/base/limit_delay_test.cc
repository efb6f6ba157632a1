#include "base/limit_delay.h"

#include <gtest/gtest.h>

#include <map>

#include "base/metrics.h"
#include "base/metrics_parser.h"

namespace penstock::base::limit_delay_test {
namespace {

std::map<std::string, double> exported_seconds() {
  std::map<std::string, double> by_limit;
  for_each_metric_sample(metrics_text(), [&](const MetricSample& sample) {
    if (sample.name == kLimitDelayMetric) by_limit[sample.label("limit")] = sample.value;
  });
  return by_limit;
}

TEST(LimitDelay, EachLimitHasItsOwnSeries) { EXPECT_EQ(exported_seconds().size(), std::size(kLimits)); }

TEST(LimitDelay, AddsUpInSecondsAndNeverFalls) {
  auto expected = exported_seconds();
  count_delay(Limit::kLeaderReplicationThrottle, milliseconds(1250));
  count_delay(Limit::kLeaderReplicationThrottle, milliseconds(250));
  count_delay(Limit::kLeaderReplicationThrottle, seconds(-1));
  expected["leader_replication_throttle"] += 1.5;
  EXPECT_EQ(exported_seconds(), expected);
}

}  // namespace
}  // namespace penstock::base::limit_delay_test
