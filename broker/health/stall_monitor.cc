#include "broker/health/stall_monitor.h"

#include <algorithm>
#include <utility>

#include "broker/health/report.h"

namespace penstock::health {

void StallMonitor::watch(aio::Reactor& reactor, Probe probe) {
  watched_.push_back({.reactor = &reactor, .probe = std::move(probe)});
}

void StallMonitor::advance() {
  const base::MonoTime now = home_.now();
  const base::Duration passed = std::min(now - std::exchange(advanced_at_, now), kReportInterval);
  for (Watched& watched : watched_)
    watched.waited = watched.is_pending ? watched.waited + passed : base::Duration();
}

void StallMonitor::probe() {
  advance();
  for (Watched& watched : watched_) {
    if (std::exchange(watched.is_pending, true)) continue;
    watched.reactor->post([&home = home_, &watched] {
      home.post([&watched, deliver = watched.probe()]() mutable {
        watched.is_pending = false;
        deliver();
      });
    });
  }
}

base::Duration StallMonitor::longest_stall() {
  advance();
  base::Duration longest{};
  for (const Watched& watched : watched_) longest = std::max(longest, watched.waited);
  return longest;
}

}  // namespace penstock::health
