// What the coordinator of the mirrors reports about them. The doctor and the console both read it.
//
// Threads: values. Bounds: It keeps at most 100 mirrors.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/metrics_parser.h"

namespace penstock::diagnosis {

struct MirrorMetrics {
  std::int64_t lag_records = 0;
  std::int64_t lag_ms = 0;
  std::int64_t problems = 0;
  bool is_paused = false;
  std::int64_t partition_limit_bytes_per_second =
      0;  // It is zero unless the source's send buffer is a limit.
};
using MirrorsMetrics = std::map<std::string, MirrorMetrics>;

// Ignores a sample of any other metric, and a value that is negative or too large to be real.
void read_mirror_sample(const base::MetricSample& sample, MirrorsMetrics& mirrors);

}  // namespace penstock::diagnosis
