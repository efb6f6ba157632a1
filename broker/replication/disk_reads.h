// How many reads that wait for the disk run at the same time, over all reactors of a broker. A slow disk may
// hold each of them for long, and flushes, for which producers wait, need the same threads.
//
// Each kind has places of its own, so that no number of consumers who read old records keeps a coordinator
// from its log. Who finds no place waits for one without a thread, in the order of coming. Requests and
// partitions bound how many wait.
//
// Threads: any.
// Lifetime: outlives who waits.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <type_traits>
#include <utility>

#include "base/aio/cancel.h"
#include "base/aio/completion.h"
#include "base/aio/reactor.h"
#include "base/aio/sleep.h"
#include "base/aio/task.h"
#include "base/error.h"

namespace penstock::replication {

class ReadPlaces {
 public:
  // With `delays_clients`, waits count towards the limit `disk_reads` of base/limit_delay.h.
  explicit ReadPlaces(std::size_t max, bool delays_clients = false)
      : delays_clients_(delays_clients), max_(max) {}

  // At least one. Before the first read.
  void set_max(std::size_t max) { max_ = max > 0 ? max : 1; }

  // Runs `read()`, which returns a Result, on the blocking pool once there is a place. `here` is the caller's
  // reactor. ERRORS: also kTimedOut (no place `until` then), kUnavailable (it is closed).
  template <typename Read>
  aio::Task<std::invoke_result_t<Read&>> run(aio::Reactor& here, base::MonoTime until, Read read) {
    if (auto entered = co_await enter(here, until); !entered) co_return base::fail(entered.error());
    auto found = co_await aio::run_blocking(here, std::move(read));
    leave();
    co_return found;
  }

  // Resumes with a place, which leave() gives back. ERRORS: those of run(); kTimedOut also once `given_up` is
  // cancelled.
  aio::Task<base::Result<>> enter(aio::Reactor& here, base::MonoTime until = base::MonoTime::max(),
                                  aio::CancelToken given_up = {});
  void leave();
  // Nobody gets a place any more, also of those who wait: a slow disk does not hold up a stop.
  void close();

 private:
  enum class Turn : std::uint8_t { kHasPlace, kTooLate, kClosed };
  struct Waiter {
    std::uint64_t id;
    aio::Reactor* reactor;
    aio::Completion<Turn> turn;
  };

  bool give_up(std::uint64_t id);

  const bool delays_clients_;
  std::mutex mutex_;
  bool is_closed_ = false;
  std::size_t max_;
  std::size_t running_ = 0;
  std::uint64_t last_id_ = 0;
  std::deque<Waiter> waiting_;
};

struct DiskReads {
  // Of `threads` that may block. Only where nearly every kind is in full use does a flush wait, for one of
  // them to end and not for those behind it.
  void share(std::size_t threads) {
    validations.set_max(threads * 4 / 5);
    replays.set_max(threads * 2 / 5);
    consumers.set_max(threads * 3 / 10);
    for (ReadPlaces* kind : {&followers, &loads, &truncations}) kind->set_max(threads / 5);
    for (ReadPlaces* kind : {&wakes, &standbys}) kind->set_max(threads / 10);
  }

  // Before the listeners stop, which wait for the answers that are under way.
  void stop_serving() {
    consumers.close();
    followers.close();
  }

  ReadPlaces consumers{3, true};  // Fetches of old records, look-ups by time.
  ReadPlaces followers{2, true};  // Fetches of those who lag.
  ReadPlaces loads{2};            // Of coordinators.
  ReadPlaces truncations{2};      // May look through a whole segment, each.
  ReadPlaces wakes{1};            // Of logs, for an append: a block each.
  // A coordinator that loads holds one of these until it has replayed what it read, which bounds the memory.
  ReadPlaces replays{4};
  // Of those who follow a coordinator's log, with what they do about it. They wait while others load.
  ReadPlaces standbys{1};
  // Produced batches that are too large to validate on a reactor. They may wait for memory to decompress in,
  // so they must leave some threads to the flushes, however many reactors there are.
  ReadPlaces validations{8};
  std::atomic<int> loads_running = 0;
};

// Runs `read()` in a place of its kind, if there is one `until` then; where `reads` is null, at once.
template <typename Read>
aio::Task<std::invoke_result_t<Read&>> run_read(DiskReads* reads, ReadPlaces DiskReads::* kind,
                                                aio::Reactor& here, Read read,
                                                base::MonoTime until = base::MonoTime::max()) {
  if (reads == nullptr) co_return co_await aio::run_blocking(here, std::move(read));
  co_return co_await (reads->*kind).run(here, until, std::move(read));
}

}  // namespace penstock::replication
