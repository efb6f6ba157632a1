// Parses the Prometheus text format as base/metrics.h writes it, which is without timestamps.
//
// Threads: pure functions.
// Lifetime: a MetricSample points into the text that was parsed.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace penstock::base {

struct MetricSample {
  std::string_view name{};
  std::string_view labels{};  // This is empty, or of the form `{a="b",c="d"}`.
  double value = 0;

  // Returns the label's value with backslash and %XX escapes decoded, or "" if there is no such label.
  [[nodiscard]] std::string label(std::string_view key) const;
};

// Parses a sample's value or a bucket's bound. It accepts finite numbers and "+Inf".
std::optional<double> parse_metric_value(std::string_view text);

// Calls `take` for each sample. It skips comments and lines whose value parse_metric_value() rejects.
void for_each_metric_sample(std::string_view text, const std::function<void(const MetricSample&)>& take);

}  // namespace penstock::base
