// Measures for how long reactors have not run the work that is posted to them.
//
// Threads: It belongs to one reactor, which it does not watch.
// Lifetime: It outlives the work of the watched reactors. Bounds: Each has at most one probe pending.
#pragma once

#include <deque>
#include <functional>

#include "base/aio/reactor.h"
#include "base/clock.h"

namespace penstock::health {

class StallMonitor {
 public:
  // A probe runs on the watched reactor. The work that it returns then runs on the monitor's reactor.
  using Probe = std::function<aio::Reactor::Work()>;

  explicit StallMonitor(aio::Reactor& home) : home_(home) {}

  void watch(aio::Reactor& reactor, Probe probe);
  // Posts a probe to each reactor that has run its previous one.
  void probe();
  // Returns how long the oldest pending probe has waited. Time in which the monitor was paused too, as after
  // SIGSTOP, does not count.
  base::Duration longest_stall();

 private:
  struct Watched {
    aio::Reactor* reactor = nullptr;
    Probe probe{};
    bool is_pending = false;
    base::Duration waited{};
  };
  void advance();

  aio::Reactor& home_;
  std::deque<Watched> watched_;
  base::MonoTime advanced_at_{};
};

}  // namespace penstock::health
