#include "base/limit_delay.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <utility>

#include <fmt/core.h>

#include "base/metrics.h"

namespace penstock::base {
namespace {

static_assert(std::ranges::all_of(kLimits,
                                  [](const LimitDescription& row) {
                                    return &row == &kLimits[std::to_underlying(row.limit)];
                                  }),
              "kLimits must be in the order of the enumerators");

// Nanoseconds would overflow within days if 10,000 connections waited all the time.
constinit std::array<std::atomic<std::int64_t>, std::size(kLimits)> limit_delays_us{};

std::atomic<std::int64_t>& delay_us_of(Limit limit) { return limit_delays_us.at(std::to_underlying(limit)); }

class LimitDelayMetric final : public Metric {
 public:
  LimitDelayMetric()
      : Metric(kLimitDelayMetric,
               "Time that clients and replicas have waited for a limit, summed over all waits.", "counter",
               "limit") {}

 private:
  void append(std::string& out) const override {
    for (const LimitDescription& row : kLimits) {
      const auto delay_us = static_cast<double>(delay_us_of(row.limit).load(std::memory_order_relaxed));
      out += fmt::format("{}{{limit=\"{}\"}} {}\n", name_, row.name, delay_us / 1e6);
    }
  }
};

LimitDelayMetric limit_delay_metric;

}  // namespace

void count_delay(Limit limit, Duration delay) {
  if (delay > Duration::zero())
    delay_us_of(limit).fetch_add(delay / microseconds(1), std::memory_order_relaxed);
}

microseconds counted_delay(Limit limit) {
  return microseconds(delay_us_of(limit).load(std::memory_order_relaxed));
}

}  // namespace penstock::base
