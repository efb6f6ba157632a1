#include "base/disk_calls.h"

#include <time.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <utility>

#include "base/metrics.h"

namespace penstock::base {

namespace {

constexpr std::string_view kHelp =
    "Latency of disk operations: reads that may block, writes to the page cache, and flushes.";
Histogram reads(R"(penstock_disk_seconds{op="read"})", kHelp);
Histogram writes(R"(penstock_disk_seconds{op="write"})", kHelp);
Histogram flushes(R"(penstock_disk_seconds{op="flush"})", kHelp);

// When the call of a thread began; 0: it makes none. More threads than seats share them, and may hide a call.
struct alignas(64) Seat {
  std::atomic<std::int64_t> begin_ns = 0;
};
constinit std::array<Seat, 128> seats;
constinit std::atomic<std::size_t> seats_taken = 0;
constinit thread_local Seat* seat = nullptr;
constinit thread_local bool is_thread_ignored = false;

// Writes within one tick are counted together, so that threads seldom touch what they share.
constinit thread_local std::uint64_t quick_writes = 0;
constinit thread_local Duration last_tick{};
constinit std::atomic<std::int64_t> total_writes = 0;
constinit std::atomic<std::int64_t> total_write_ns = 0;

Duration now(DiskCall::Kind kind) {
  timespec time{};
  ::clock_gettime(kind == DiskCall::kWrite ? CLOCK_MONOTONIC_COARSE : CLOCK_MONOTONIC, &time);
  return seconds(time.tv_sec) + Duration(time.tv_nsec);
}

}  // namespace

void ignore_disk_calls_of_this_thread() { is_thread_ignored = true; }

DiskCall::DiskCall(Kind kind) : kind_(kind), begin_(now(kind)) {
  if (is_thread_ignored) return;
  if (seat == nullptr) seat = &seats[seats_taken++ % seats.size()];
  seat->begin_ns.store(begin_.count(), std::memory_order_relaxed);
}

DiskCall::~DiskCall() {
  if (is_thread_ignored) return;
  seat->begin_ns.store(0, std::memory_order_relaxed);
  const Duration end = now(kind_);
  if (kind_ != kWrite) {
    (kind_ == kRead ? reads : flushes).observe(end - begin_);
  } else if (std::exchange(last_tick, end) == end) {
    ++quick_writes;
  } else {
    total_writes.fetch_add(static_cast<std::int64_t>(quick_writes) + 1, std::memory_order_relaxed);
    total_write_ns.fetch_add((end - begin_).count(), std::memory_order_relaxed);
    writes.observe(end - begin_);
    writes.observe({}, std::exchange(quick_writes, 0));
  }
}

Duration oldest_disk_call() {
  const Duration end = now(DiskCall::kFlush);
  Duration oldest{};
  for (const Seat& taken : seats) {
    const Duration begin(taken.begin_ns.load(std::memory_order_relaxed));
    if (begin != Duration::zero()) oldest = std::max(oldest, end - begin);
  }
  return oldest;
}

DiskActivity disk_activity() {
  return {.oldest_call = oldest_disk_call(), .writes = total_writes, .write_time = Duration(total_write_ns)};
}

}  // namespace penstock::base
