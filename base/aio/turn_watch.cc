#include "base/aio/turn_watch.h"

#include <absl/debugging/symbolize.h>
#include <execinfo.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/log.h"
#include "base/metrics.h"

namespace penstock::aio {

namespace {

using std::chrono::steady_clock;
using namespace std::chrono_literals;

constexpr base::Logger log("reactor");
base::Counter long_turns("penstock_reactor_long_turns_total",
                         "Reactor stalls: tasks that occupied a reactor thread for more than 20 ms.");
base::Histogram turn_times("penstock_reactor_long_turn_seconds", "Duration of reactor stalls.");

constexpr auto kLookAtLeastEvery = 1s;  // Should a wake-up be missed.
// Ignored by default and used by nobody here, so a late one does no harm.
constexpr int kSignal = SIGURG;
constexpr std::size_t kFramesTold = 8;

// How long the thread was ready but had no processor, since it began. Zero where the kernel does not tell.
std::chrono::nanoseconds waited_for_processor(int thread_id) {
  const std::string path = fmt::format("/proc/self/task/{}/schedstat", thread_id);
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "re"), &std::fclose);
  unsigned long long ran = 0, waited = 0;
  if (!file || std::fscanf(file.get(), "%llu %llu", &ran, &waited) != 2) return 0ns;
  return std::chrono::nanoseconds(waited);
}

// "storage::Log::append() < replication::Partition::append() < ...": ours, innermost first. Names of
// libraries and of what runs every turn say nothing about the place. A program without names gives addresses,
// for addr2line.
std::string place_of(std::span<void* const> stack) {
  constexpr std::string_view kOurs = "penstock::";
  std::vector<std::string> names;
  std::vector<std::string> addresses;
  for (void* const address : stack) {
    char text[512];
    addresses.push_back(fmt::format("{}", address));
    // One byte back: a return address may be the first of the next function.
    if (!absl::Symbolize(static_cast<char*>(address) - 1, text, sizeof text)) continue;
    const std::string_view name = text;
    if (name.starts_with(kOurs) && !name.starts_with("penstock::aio::"))
      names.emplace_back(name.substr(kOurs.size()));
  }
  std::vector<std::string>& told = names.empty() ? addresses : names;
  told.resize(std::min(told.size(), kFramesTold));
  return fmt::format("{}", fmt::join(told, " < "));
}

}  // namespace

constinit thread_local TurnWatch::Seat* Turn::seat_ = nullptr;

TurnWatch::Seat::Seat(TurnWatch& watch, std::string name)
    : watch_(watch), name_(std::move(name)), thread_id_(static_cast<int>(::syscall(SYS_gettid))) {
  Turn::seat_ = this;
  const std::lock_guard lock(watch_.mutex_);
  watch_.seats_.push_back(this);
}

TurnWatch::Seat::~Seat() {
  const std::lock_guard lock(watch_.mutex_);
  std::erase(watch_.seats_, this);
  Turn::seat_ = nullptr;
}

void TurnWatch::Seat::take_frames(int) {
  Seat* seat = Turn::seat_;
  if (seat == nullptr || seat->frames_.load(std::memory_order_acquire) != 0) return;
  const int frames = ::backtrace(seat->stack_.data(), kFramesMax);
  seat->frames_.store(frames, std::memory_order_release);
}

TurnWatch::TurnWatch() {
  static const bool is_ready = [] {
    absl::InitializeSymbolizer("/proc/self/exe");
    // Loads what it needs, which a signal handler may not. From then on it takes no lock (glibc 2.35 and
    // later).
    void* frame = nullptr;
    ::backtrace(&frame, 1);
    struct sigaction action{};
    action.sa_handler = &Seat::take_frames;
    action.sa_flags = SA_RESTART;
    ::sigaction(kSignal, &action, nullptr);
    return true;
  }();
  (void)is_ready;
  thread_ = std::thread([this] { run(); });
}

TurnWatch::~TurnWatch() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  wake_.notify_all();
  thread_.join();
}

void TurnWatch::wake() {
  is_asleep_.store(false, std::memory_order_relaxed);
  wake_.notify_all();
}

void TurnWatch::run() {
  ::pthread_setname_np(::pthread_self(), "turn-watch");
  std::unique_lock lock(mutex_);
  while (!is_stopping_) {
    bool is_busy = false;
    const auto now = steady_clock::now();
    for (Seat* seat : seats_) is_busy = look(*seat, now) || is_busy;
    if (is_busy) {
      wake_.wait_for(lock, StallTimer::kSampleInterval);
      continue;
    }
    is_asleep_.store(true, std::memory_order_relaxed);
    wake_.wait_for(lock, kLookAtLeastEvery);
    is_asleep_.store(false, std::memory_order_relaxed);
  }
}

// Whether this thread has begun a turn since the last look.
bool TurnWatch::look(Seat& seat, steady_clock::time_point now) {
  const std::uint64_t turn = seat.turn_.load(std::memory_order_relaxed);
  if (turn == seat.sight_.turn) {
    if (turn % 2 == 0) return false;
    see_again(seat);
    return true;
  }
  if (seat.sight_.is_long) end_long(seat);
  seat.sight_ = {.turn = turn, .timer = StallTimer(now)};
  return true;
}

void TurnWatch::measure(Seat& seat) {
  const std::chrono::nanoseconds waited = waited_for_processor(seat.thread_id_);
  seat.sight_.held = seat.sight_.timer.sample(steady_clock::now(), waited);
}

void TurnWatch::end_long(Seat& seat) {
  const std::chrono::nanoseconds held = seat.sight_.held;
  measure(seat);
  seat.sight_.held = std::min(held, seat.sight_.held);
  if (seat.sight_.held < kLongTurn) return;
  long_turns.add();
  turn_times.observe(seat.sight_.held);
  tell(seat, true);
}

void TurnWatch::see_again(Seat& seat) {
  Seat::Sight& sight = seat.sight_;
  measure(seat);
  if (sight.held < kLongTurn) return;
  if (!sight.is_long) {
    sight.is_long = true;
    sight.log_from = 1s;
    seat.frames_.store(0, std::memory_order_release);
    ::syscall(SYS_tgkill, ::getpid(), seat.thread_id_, kSignal);
  } else if (sight.held >= sight.log_from) {
    tell(seat, false);
    sight.log_from *= 10;
  }
}

void TurnWatch::tell(Seat& seat, bool has_ended) {
  const int frames = seat.frames_.load(std::memory_order_acquire);
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(seat.sight_.held).count();
  log.warn("Reactor \"{}\" {} for {} ms in {}", seat.name_, has_ended ? "stalled" : "has been stalled", ms,
           place_of(std::span(seat.stack_).first(static_cast<std::size_t>(frames))));
}

}  // namespace penstock::aio
