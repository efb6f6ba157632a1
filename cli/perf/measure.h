// What the two load generators share: amounts over a time, and the client's own counters.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace penstock::perf {

// On a clock that is never set.
std::int64_t now_us();

struct Throughput {
  std::int64_t records = 0;
  std::int64_t bytes = 0;
  std::int64_t elapsed_us = 0;

  // An MB is 2^20 bytes, as in Kafka's tools. Rates are 0 when no time has passed.
  double megabytes() const { return static_cast<double>(bytes) / (1 << 20); }
  double records_per_second() const { return per_second(static_cast<double>(records)); }
  double megabytes_per_second() const { return per_second(megabytes()); }
  double per_second(double amount) const {
    return elapsed_us <= 0 ? 0 : amount * 1e6 / static_cast<double>(elapsed_us);
  }
};

// By the names that Java's clients have for them: "producer-metrics:request-total:{client-id=x}".
using ClientMetrics = std::map<std::string, double>;

// librdkafka tells its counters by itself, so often, once it is asked to.
inline constexpr const char* kStatisticsIntervalMs = "200";
// From librdkafka's statistics, which are JSON.
ClientMetrics read_client_metrics(std::string_view statistics);
// The table of --print-metrics.
std::string metrics_text(const ClientMetrics& metrics);

}  // namespace penstock::perf
