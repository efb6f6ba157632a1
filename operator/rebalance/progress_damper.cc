#include "operator/rebalance/progress_damper.h"

#include <cstdlib>
#include <tuple>

namespace penstock::reconcile {

BalanceProgress ProgressDamper::damp(BalanceProgress progress, std::int64_t now_ms) {
  const auto stage_of = [](const BalanceProgress& one) {
    return std::tuple(one.state, one.reason, one.running_moves, one.remaining_moves,
                      one.bytes_per_second.has_value());
  };
  if (latest_ && stage_of(*latest_) == stage_of(progress) &&
      std::abs(now_ms - refreshed_at_ms_) < kFiguresIntervalMs) {
    // The message quotes the required rate.
    if (progress.required_bytes_per_second != latest_->required_bytes_per_second)
      progress.message = latest_->message;
    progress.required_bytes_per_second = latest_->required_bytes_per_second;
    progress.remaining_bytes = latest_->remaining_bytes;
    progress.remaining_seconds = latest_->remaining_seconds;
    progress.copied_bytes = latest_->copied_bytes;
    progress.bytes_per_second = latest_->bytes_per_second;
  } else {
    refreshed_at_ms_ = now_ms;
  }
  latest_ = progress;
  latest_->started_moves = 0;
  latest_->cancelled.clear();
  return progress;
}

}  // namespace penstock::reconcile
