#include "base/transfer/window.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace penstock::transfer {

namespace {

// A round lasts until a whole window has been transferred, and at least this long.
constexpr base::Duration kRoundMin = base::milliseconds(100);
constexpr double kGrowthMin = 1.2;
// A probe must beat the best recent round, or chance alone would make the window grow.
constexpr double kBestRateKeptPerRound = 0.98;
// Two rounds in a row below this share of the best rate replace it. A longer delay needs a larger window, but
// no probe could beat the rounds before it.
constexpr double kDropShare = 0.5;
// New connections need several round trips to reach their speed.
constexpr int kProbeRounds = 3;
// The window does not grow for this long after a probe has failed, or after an overload.
constexpr base::Duration kGrowthPause = base::seconds(1);
// Requests that were in flight together fail together, and count as one overload.
constexpr base::Duration kOverloadSpacing = base::milliseconds(500);
constexpr base::Duration kIdleTime = base::seconds(10);

}  // namespace

Window::Window(Budget& budget, std::int64_t initial_bytes)
    : claim_(budget),
      bytes_max_(std::max(budget.bytes(), kBytesMin)),
      initial_bytes_(std::min(initial_bytes, bytes_max_)),
      bytes_(initial_bytes_) {}

std::int64_t Window::limit(std::int64_t wanted_bytes, std::int64_t used_bytes) {
  const std::int64_t granted = claim_.update(std::min(wanted_bytes, bytes_), used_bytes);
  is_full_ |= wanted_bytes > bytes_ && granted == bytes_;
  return granted;
}

void Window::on_transferred(std::int64_t bytes, base::MonoTime now) {
  if (now - std::exchange(transferred_at_, now) > kIdleTime && round_) {
    bytes_ = std::min(bytes_, initial_bytes_);
    forget_rates();
  }
  if (!round_) {
    round_ = Round{now};
    return;
  }
  round_->bytes += bytes;
  if (round_->bytes < bytes_ || now - round_->start < kRoundMin) return;
  end_round(static_cast<double>(round_->bytes) / std::chrono::duration<double>(now - round_->start).count(),
            now);
  round_ = Round{now};
}

void Window::end_round(double rate, base::MonoTime now) {
  const double recent_rate = std::max(rate, std::exchange(last_rate_, rate));
  best_rate_ = recent_rate < best_rate_ * kDropShare ? recent_rate
                                                     : std::max(rate, best_rate_ * kBestRateKeptPerRound);
  if (probe_ && rate >= probe_->previous_rate * kGrowthMin) {
    probe_.reset();
  } else if (probe_ && ++probe_->rounds >= kProbeRounds) {
    bytes_ = probe_->previous_bytes;
    may_grow_at_ = now + kGrowthPause;
    probe_.reset();
  }
  if (!std::exchange(is_full_, false) || probe_ || now < may_grow_at_ || bytes_ == bytes_max_) return;
  probe_ = Probe{bytes_, best_rate_};
  bytes_ += std::min(bytes_, bytes_max_ - bytes_);
}

void Window::on_overload(base::MonoTime now) {
  may_grow_at_ = now + kGrowthPause;
  if (now < may_shrink_at_) return;
  may_shrink_at_ = now + kOverloadSpacing;
  bytes_ = std::max(bytes_ / 2, kBytesMin);
  forget_rates();
}

void Window::forget_rates() {
  best_rate_ = last_rate_ = 0;
  round_.reset();
  probe_.reset();
}

}  // namespace penstock::transfer
