#include "base/metrics.h"

#include <gtest/gtest.h>

namespace penstock::base::metrics_test {
namespace {

using namespace std::chrono_literals;

Counter plain("test_plain_total", "Plain.");
Counter reads("test_failures_total{kind=\"read\"}", "Failures.");
Counter writes("test_failures_total{kind=\"write\"}", "Failures.");
Gauge level("test_level", "Level.");
Histogram waits("test_wait_seconds", "Waits.");
CounterArray calls("test_calls_total", "Calls.", "api",
                   [](std::size_t index) { return index == 3 ? std::string_view("three") : "other"; });

bool has_line(const std::string& text, const std::string& line) {
  return ("\n" + text).find("\n" + line + "\n") != std::string::npos;
}

TEST(MetricsTest, SaysWhatWasCounted) {
  plain.add(2);
  plain.add();
  level.set(7);
  level.add(-9);
  calls.add(3);
  calls.add(CounterArray::kSizeMax);  // Not counted, and no harm.
  const std::string text = metrics_text();
  EXPECT_TRUE(has_line(text, "# TYPE test_plain_total counter"));
  EXPECT_TRUE(has_line(text, "test_plain_total 3"));
  EXPECT_TRUE(has_line(text, "test_level -2"));
  EXPECT_TRUE(has_line(text, "test_calls_total{api=\"three\"} 1"));
  EXPECT_EQ(text.find("other"), std::string::npos);
}

TEST(MetricsTest, AFamilyHasOneHeader) {
  reads.add(4);
  const std::string text = metrics_text();
  EXPECT_TRUE(has_line(text, "test_failures_total{kind=\"read\"} 4\ntest_failures_total{kind=\"write\"} 0"));
  const std::size_t header = text.find("# HELP test_failures_total ");
  EXPECT_NE(header, std::string::npos);
  EXPECT_EQ(text.find("# HELP test_failures_total ", header + 1), std::string::npos);
}

TEST(MetricsTest, AHistogramCountsUpToEachBound) {
  for (const auto time : {0ns, 1'000'000ns, 1'000'001ns, 20'000'000ns, 60'000'000'000ns}) waits.observe(time);
  EXPECT_EQ(waits.count(), 5U);
  const std::string text = metrics_text();
  EXPECT_TRUE(has_line(text, "test_wait_seconds_bucket{le=\"0.001\"} 2"));
  EXPECT_TRUE(has_line(text, "test_wait_seconds_bucket{le=\"0.002\"} 3"));
  EXPECT_TRUE(has_line(text, "test_wait_seconds_bucket{le=\"0.016\"} 3"));
  EXPECT_TRUE(has_line(text, "test_wait_seconds_bucket{le=\"0.032\"} 4"));
  EXPECT_TRUE(has_line(text, "test_wait_seconds_bucket{le=\"16.384\"} 4"));
  EXPECT_TRUE(has_line(text, "test_wait_seconds_bucket{le=\"+Inf\"} 5"));
  EXPECT_TRUE(has_line(text, "test_wait_seconds_count 5"));
}

const Family sizes(Family::kGauge, "test_size_bytes", "who,where", "Sizes.");

TEST(MetricsTest, NoNameBreaksALineOrIsAnothers) {
  const std::string longest(Exposition::kLabelBytesMax, 'x');
  Exposition out;
  out.add(sizes, 0.5, {"a\"b\\\n\xff%", ""});
  out.add_count(sizes, INT64_MAX, {longest, ""});
  const std::string text = out.take();
  EXPECT_EQ(text,
            "# HELP test_size_bytes Sizes.\n# TYPE test_size_bytes gauge\n"
            R"(test_size_bytes{who="a\"b\\%0A%FF%25",where=""} 0.5)"
            "\ntest_size_bytes{who=\"" +
                longest + "\",where=\"\"} 9223372036854775807\n");
  const auto line_of = [](const std::string& name) {
    Exposition one;
    one.add(sizes, 1, {name, ""});
    return one.take();
  };
  EXPECT_NE(line_of(longest + "1"), line_of(longest + "2"));
  EXPECT_EQ(line_of(longest + "1").size(), line_of(longest + longest).size());
}

TEST(MetricsTest, TheTableHasEachFamilyOnce) {
  const std::string table = metrics_table();
  EXPECT_TRUE(has_line(
      table,
      "| `test_calls_total` | counter | api | Calls. |\n"
      "| `test_failures_total` | counter | kind | Failures. |\n| `test_level` | gauge |  | Level. |"));
  EXPECT_TRUE(has_line(table, "| `test_size_bytes` | gauge | who, where | Sizes. |"));
  EXPECT_EQ(metrics_text().find("test_size_bytes"), std::string::npos);
}

}  // namespace
}  // namespace penstock::base::metrics_test
