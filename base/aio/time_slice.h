// Chooses how long Linux lets a thread run while other threads wait for its core.
//
// A thread that wakes up preempts a running thread that has a longer time slice. No thread's share of the CPU
// changes. Kernels before 6.12 ignore the request, and threads of another scheduling policy make none.
//
// Threads: each function affects only the calling thread.
#pragma once

#include <cstdint>

#include "base/aio/reactor.h"

namespace penstock::aio {

enum class TimeSlice : std::uint8_t { kShort, kDefault, kLong };
// A thread for bulk work always has the long slice.
enum class Priority : std::uint8_t { kNormal, kBulk };

base::Duration read_thread_cpu_time();

void set_time_slice(TimeSlice slice);

// Returns the slice for a reactor that used `cpu_time` during `elapsed`. A short one gives a lightly loaded
// reactor a core as soon as a request arrives. A busy reactor gets the default: it would otherwise preempt
// the threads that send it work, and handle their requests one at a time.
TimeSlice choose_reactor_time_slice(base::Duration cpu_time, base::Duration elapsed);

// Applies that choice four times a second, until the reactor stops. Call it on the reactor's thread.
void adapt_time_slice(Reactor& reactor);

// Lets even busy reactors preempt a computation on the blocking pool.
class LongTimeSlice {
 public:
  LongTimeSlice() { set_time_slice(TimeSlice::kLong); }
  ~LongTimeSlice() { set_time_slice(TimeSlice::kDefault); }
  LongTimeSlice(const LongTimeSlice&) = delete;
  LongTimeSlice& operator=(const LongTimeSlice&) = delete;
  LongTimeSlice(LongTimeSlice&&) = delete;
  LongTimeSlice& operator=(LongTimeSlice&&) = delete;
};

}  // namespace penstock::aio
