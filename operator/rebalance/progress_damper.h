// Holds the measured figures of a progress report still, so that a long copy causes few status writes.
//
// Threads: one. The class reads no clock.
#pragma once

#include <cstdint>
#include <optional>

#include "operator/rebalance/progress.h"

namespace penstock::reconcile {

inline constexpr std::int64_t kFiguresIntervalMs = 30'000;

class ProgressDamper {
 public:
  // Returns `progress` with the previous figures, unless those are kFiguresIntervalMs old, the state or the
  // number of moves has changed, or the rate has just become known.
  BalanceProgress damp(BalanceProgress progress, std::int64_t now_ms);
  // Returns the latest result, without what its step started or cancelled.
  const std::optional<BalanceProgress>& latest() const { return latest_; }

 private:
  std::optional<BalanceProgress> latest_;
  std::int64_t refreshed_at_ms_ = 0;
};

}  // namespace penstock::reconcile
