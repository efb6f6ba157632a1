#include "cli/framework/interrupt.h"

#include <atomic>
#include <csignal>
#include <cstdint>
#include <ctime>

namespace penstock::cli {

namespace {

// timeout(1) and others tell the program and then its process group, which it is in: that is one signal.
constexpr std::int64_t kSameSignalMs = 500;

std::atomic<std::int64_t> interrupted_at_ms = 0;  // 0: not yet.
static_assert(decltype(interrupted_at_ms)::is_always_lock_free, "a signal handler writes it");

std::int64_t now_ms() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return std::int64_t{now.tv_sec} * 1000 + now.tv_nsec / 1'000'000 + 1;
}

void on_signal(int number) {
  std::int64_t first = 0;
  if (interrupted_at_ms.compare_exchange_strong(first, now_ms()) || now_ms() - first < kSameSignalMs) return;
  std::signal(number, SIG_DFL);
  std::raise(number);
}

}  // namespace

void catch_interrupts() {
  struct sigaction action{};
  action.sa_handler = on_signal;  // Without SA_RESTART, so that read() returns.
  sigemptyset(&action.sa_mask);
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
}

bool is_interrupted() { return interrupted_at_ms != 0; }

}  // namespace penstock::cli
