#include "operator/doctor/rules/mirror_metrics.h"

namespace penstock::diagnosis {

void read_mirror_sample(const base::MetricSample& sample, MirrorsMetrics& mirrors) {
  constexpr std::size_t kMirrorsMax = 100;
  const bool is_plausible = sample.value >= 0 && sample.value < 1e15;
  if (!sample.name.starts_with("penstock_mirror_") || !is_plausible) return;
  const std::string name = sample.label("mirror");
  if (name.empty() || (mirrors.size() >= kMirrorsMax && !mirrors.contains(name))) return;
  MirrorMetrics& mirror = mirrors[name];
  const auto count = static_cast<std::int64_t>(sample.value);
  if (sample.name == "penstock_mirror_lag_records") mirror.lag_records = count;
  if (sample.name == "penstock_mirror_lag_seconds")
    mirror.lag_ms = static_cast<std::int64_t>(sample.value * 1000);
  if (sample.name == "penstock_mirror_problems") mirror.problems = count;
  if (sample.name == "penstock_mirror_paused") mirror.is_paused = count > 0;
  if (sample.name == "penstock_mirror_partition_limit_bytes_per_second")
    mirror.partition_limit_bytes_per_second = count;
}

}  // namespace penstock::diagnosis
