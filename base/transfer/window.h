// Decides how many bytes a bulk transfer keeps in flight. See docs/adr/0040-bytes-in-flight.md.
//
// While the window is the limit, it doubles, and stays doubled if that has raised the throughput. It is
// halved when the other side is overloaded.
//
// Threads: one at a time. It is deterministic.
// Lifetime: the budget outlives it.
#pragma once

#include <cstdint>
#include <optional>

#include "base/clock.h"
#include "base/transfer/budget.h"

namespace penstock::transfer {

class Window {
 public:
  static constexpr std::int64_t kBytesMin = 1 << 20;

  Window(Budget& budget, std::int64_t initial_bytes);

  // Returns how much of `wanted_bytes` may be in flight, and claims that from the budget. Call it whenever
  // either number changes. The result may be zero, so the caller allows one transfer in any case.
  std::int64_t limit(std::int64_t wanted_bytes, std::int64_t used_bytes);
  // Returns the size of the window, whatever the budget has left.
  std::int64_t bytes() const { return bytes_; }
  // Call it if the caller has asked for less than it wanted, because it knew the size of the window.
  void on_full() { is_full_ = true; }

  void on_transferred(std::int64_t bytes, base::MonoTime now);
  // Call it after throttling, a refused connection or a timeout.
  void on_overload(base::MonoTime now);

 private:
  struct Round {
    base::MonoTime start{};
    std::int64_t bytes = 0;
  };
  // The window has doubled, and the throughput has yet to follow.
  struct Probe {
    std::int64_t previous_bytes = 0;
    double previous_rate = 0;
    int rounds = 0;
  };

  void end_round(double rate, base::MonoTime now);
  void forget_rates();

  Budget::Claim claim_;
  const std::int64_t bytes_max_;
  const std::int64_t initial_bytes_;
  std::int64_t bytes_;
  bool is_full_ = false;  // The window was the limit during this round.
  double best_rate_ = 0;  // This is the highest throughput of a recent round.
  double last_rate_ = 0;
  std::optional<Round> round_;
  std::optional<Probe> probe_;
  base::MonoTime transferred_at_{};
  base::MonoTime may_grow_at_ = base::MonoTime::min();
  base::MonoTime may_shrink_at_ = base::MonoTime::min();
};

}  // namespace penstock::transfer
