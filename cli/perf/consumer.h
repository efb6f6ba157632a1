// Reads records as a member of a group, as fast as it can, and measures that.
//
// Nothing is written to stdout; what goes wrong on the way is said on stderr.
// Threads: blocks the calling thread, on which the callback runs too.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/config.h"
#include "base/error.h"
#include "cli/perf/measure.h"

namespace penstock::perf {

struct ConsumeLoad {
  std::string bootstrap;
  base::Properties properties;  // Validated.
  std::string topic;
  bool is_pattern = false;  // `topic` is a regular expression.
  std::string group;        // Empty: a new one. What was read is committed.
  bool is_from_latest = false;
  std::int64_t records = 0;
  std::int64_t timeout_ms = 10'000;    // It ends when no record has come for so long.
  std::int32_t fetch_bytes = 1 << 20;  // Of one partition in one answer.
  std::int32_t socket_bytes = 2 << 20;
  std::int64_t report_ms = 5000;
  bool wants_metrics = false;
};

// Bytes are those of keys and values.
struct Received : Throughput {
  std::int64_t joining_us = 0;  // The part of elapsed_us in which it had no partitions.

  // Without that part.
  Throughput fetching() const { return {records, bytes, elapsed_us - joining_us}; }
};

struct ConsumeResult {
  Received all;
  bool has_timed_out = false;
  ClientMetrics metrics;  // When they were wanted.
};

using ConsumeReport = std::function<void(const Received& interval, const Received& so_far)>;

// Ends early, with what it has measured, after Ctrl-C if cli::catch_interrupts() was called.
// ERRORS: kInvalidArgument (a property), kPermissionDenied, kUnavailable.
base::Result<ConsumeResult> consume(const ConsumeLoad& load, const ConsumeReport& report);

}  // namespace penstock::perf
