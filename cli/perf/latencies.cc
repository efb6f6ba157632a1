#include "cli/perf/latencies.h"

#include <algorithm>
#include <bit>

namespace penstock::perf {

namespace {

// Each doubling is cut into so many buckets; below twice as many microseconds each has its own.
constexpr int kStepBits = 7;
constexpr std::size_t kSteps = 1 << kStepBits;

std::size_t bucket_of(std::uint64_t us) {
  const int shift = std::max(static_cast<int>(std::bit_width(us)) - kStepBits - 1, 0);
  return static_cast<std::size_t>(shift) * kSteps + (us >> shift);
}

std::uint64_t highest_of(std::size_t bucket) {
  const std::size_t shift = std::max<std::size_t>(bucket / kSteps, 1) - 1;
  return ((bucket - shift * kSteps + 1) << shift) - 1;
}

}  // namespace

void Latencies::add(std::int64_t us) {
  us = std::max<std::int64_t>(us, 0);
  const std::size_t bucket = bucket_of(static_cast<std::uint64_t>(us));
  if (bucket >= buckets_.size()) buckets_.resize(bucket + 1);
  ++buckets_[bucket];
  ++count_;
  sum_us_ += static_cast<double>(us);
  max_us_ = std::max(max_us_, us);
}

double Latencies::mean_ms() const { return count_ == 0 ? 0 : sum_us_ / static_cast<double>(count_) / 1000; }

double Latencies::quantile_ms(double share) const {
  auto before = static_cast<std::int64_t>(share * static_cast<double>(count_));
  for (std::size_t bucket = 0; bucket < buckets_.size(); ++bucket) {
    before -= buckets_[bucket];
    if (before < 0) return std::min(static_cast<double>(highest_of(bucket)) / 1000, max_ms());
  }
  return max_ms();
}

}  // namespace penstock::perf
