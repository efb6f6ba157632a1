#include "operator/rebalance/growth_meter.h"

namespace penstock::reconcile {
namespace {

constexpr std::int64_t kGrowthIntervalMsMin = 1'000;
constexpr std::int64_t kGrowthMeasuredMsMin = 3'000;
constexpr std::int64_t kGrowthWindowMs = 30'000;

}  // namespace

void GrowthMeter::add_sample(std::int64_t bytes, std::int64_t at_ms) {
  if (!last_) {
    last_ = {bytes, at_ms};
    return;
  }
  const Sample interval{bytes - last_->bytes, at_ms - last_->ms};
  if (interval.ms >= 0 && interval.ms < kGrowthIntervalMsMin) return;
  last_ = {bytes, at_ms};
  if (interval.bytes < 0 || interval.ms < 0) return;
  intervals_.push_back(interval);
  total_ = {total_.bytes + interval.bytes, total_.ms + interval.ms};
  while (total_.ms - intervals_.front().ms >= kGrowthWindowMs) {
    total_ = {total_.bytes - intervals_.front().bytes, total_.ms - intervals_.front().ms};
    intervals_.erase(intervals_.begin());
  }
}

std::optional<std::int64_t> GrowthMeter::bytes_per_second() const {
  if (total_.ms < kGrowthMeasuredMsMin) return std::nullopt;
  return static_cast<std::int64_t>(static_cast<double>(total_.bytes) * 1000 / static_cast<double>(total_.ms));
}

}  // namespace penstock::reconcile
