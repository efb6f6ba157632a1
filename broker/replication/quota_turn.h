// One transfer's place in the queue for a shared quota. The transfer waits for the debt that it found when it
// began to wait, so a competitor that always wakes up first cannot starve it.
//
// Threads: one reactor.
#pragma once

#include <algorithm>
#include <optional>

#include "base/clock.h"

namespace penstock::replication {

class QuotaTurn {
 public:
  // Joins the queue if necessary, and returns when the transfer may continue.
  base::MonoTime due(base::MonoTime quota_ready_at) { return due_ = std::min(due_, quota_ready_at); }
  // Returns how long the transfer has waited since the previous call. Call due() first.
  base::Duration take_delay(base::MonoTime now) {
    const base::MonoTime from = counted_until_.value_or(now);
    counted_until_ = now;
    return std::clamp(due_, from, std::max(from, now)) - from;
  }
  // Call it when the transfer has spent bytes.
  void end() { *this = {}; }

 private:
  base::MonoTime due_ = base::MonoTime::max();
  std::optional<base::MonoTime> counted_until_;
};

}  // namespace penstock::replication
