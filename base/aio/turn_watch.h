// Finds turns that hold a reactor's thread for too long, and says where they were.
//
// All connections and partitions of a reactor share its thread, so each waits for the longest turn of any. A
// turn that takes more than kLongTurn is counted (penstock_reactor_long_turns_total) and logged with the
// functions that it was in. Time in which the thread was ready but had no processor does not count: that is
// the machine's doing.
//
// Threads: one of its own that looks every few milliseconds while a reactor works and sleeps while none does.
// A turn costs its reactor a few plain writes, no look at a clock. Lifetime: outlives its seats.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/aio/stall_timer.h"

namespace penstock::aio {

class TurnWatch {
 public:
  static constexpr auto kLongTurn = std::chrono::milliseconds(20);

  TurnWatch();
  ~TurnWatch();  // Joins.
  TurnWatch(const TurnWatch&) = delete;
  TurnWatch& operator=(const TurnWatch&) = delete;

  // The place of the calling thread, for as long as it runs turns.
  class Seat {
   public:
    Seat(TurnWatch& watch, std::string name);
    ~Seat();
    Seat(const Seat&) = delete;
    Seat& operator=(const Seat&) = delete;

   private:
    friend class Turn;
    friend class TurnWatch;
    static constexpr int kFramesMax = 24;
    struct Sight {  // What the watch knows of the turn that it sees; the watch's thread only.
      std::uint64_t turn = 0;
      StallTimer timer;
      std::chrono::nanoseconds held{};
      std::chrono::nanoseconds log_from{};
      bool is_long = false;  // As it seems: its stack was asked for.
    };
    static void take_frames(int signal);

    TurnWatch& watch_;
    const std::string name_;
    const int thread_id_;
    std::atomic<std::uint64_t> turn_ = 0;  // Odd while a turn runs.
    std::atomic<int> frames_ = 0;          // Of `stack_`; written by the signal handler on this thread.
    std::array<void*, kFramesMax> stack_{};
    Sight sight_;
  };

 private:
  friend class Turn;
  void run();
  bool look(Seat& seat, std::chrono::steady_clock::time_point now);
  static void measure(Seat& seat);
  void end_long(Seat& seat);
  void see_again(Seat& seat);
  void tell(Seat& seat, bool has_ended);
  void wake();

  std::atomic<bool> is_asleep_ = false;
  std::mutex mutex_;
  std::condition_variable wake_;
  bool is_stopping_ = false;  // Under the mutex, as the seats.
  std::vector<Seat*> seats_;
  std::thread thread_;
};

// One turn of the calling thread: the first thing in every callback that the event loop runs. Does nothing on
// a thread without a seat.
class Turn {
 public:
  Turn() {
    if (seat_ == nullptr) return;
    step();
    if (seat_->watch_.is_asleep_.load(std::memory_order_relaxed)) [[unlikely]]
      seat_->watch_.wake();
  }
  ~Turn() {
    if (seat_ != nullptr) step();
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

 private:
  friend class TurnWatch::Seat;
  // Only this thread writes it.
  static void step() {
    seat_->turn_.store(seat_->turn_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  }
  static constinit thread_local TurnWatch::Seat* seat_;
};

}  // namespace penstock::aio
