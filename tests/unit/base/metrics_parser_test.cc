#include "base/metrics_parser.h"

#include <cmath>
#include <vector>

#include <gtest/gtest.h>

namespace penstock::base::metrics_parser_test {
namespace {

std::vector<MetricSample> samples_of(std::string_view text) {
  std::vector<MetricSample> samples;
  for_each_metric_sample(text, [&samples](const MetricSample& sample) { samples.push_back(sample); });
  return samples;
}

TEST(MetricsParser, SkipsCommentsAndLinesWithoutAValue) {
  const auto samples = samples_of("# HELP a 1\na 1.5\n\nb NaN\nc inf\nd\ne{f=\"g h\"} +Inf\ncut off");
  ASSERT_EQ(samples.size(), 2U);
  EXPECT_EQ(samples[0].name, "a");
  EXPECT_EQ(samples[0].labels, "");
  EXPECT_EQ(samples[0].value, 1.5);
  EXPECT_EQ(samples[1].name, "e");
  EXPECT_EQ(samples[1].label("f"), "g h");
  EXPECT_EQ(samples[1].value, HUGE_VAL);
}

TEST(MetricsParser, DecodesLabelValues) {
  const auto samples = samples_of(R"(a{user="b\",id=\"c",client_id="100%25 %FF",id="d%~01"} 1)");
  ASSERT_EQ(samples.size(), 1U);
  EXPECT_EQ(samples[0].label("user"), "b\",id=\"c");
  EXPECT_EQ(samples[0].label("client_id"), "100% \xff");
  EXPECT_EQ(samples[0].label("id"), "d%~01");
  EXPECT_EQ(samples[0].label("missing"), "");
}

}  // namespace
}  // namespace penstock::base::metrics_parser_test
