// Shares a reactor between bulk work and everything else. See docs/adr/0045-bulk-work.md.
//
//   while (has_more) { co_await share.next_slice(); do_at_most(BulkShare::kSliceBytes); }
//
// Slices run in the order of their requests, and the reactor serves its sockets between them. If that takes
// longer than a slice, further slices run for as long as it took. Bulk work therefore gets about half of a
// fully loaded reactor, and all of an idle one.
//
// Threads: one reactor.
// Lifetime: It outlives its waiters. Each waiter is resumed, so the share needs no stop.
// Bounds: Each task has at most one request waiting.
#pragma once

#include <coroutine>
#include <cstddef>
#include <deque>

#include "base/aio/reactor.h"

namespace penstock::aio {

class BulkShare {
 public:
  // A reactor checks, encrypts or writes this much in a fraction of a millisecond.
  static constexpr std::size_t kSliceBytes = 256 << 10;
  static constexpr base::Duration kTurnMax = base::milliseconds(10);

  explicit BulkShare(Reactor& reactor) : reactor_(reactor) {}

  auto next_slice() {
    struct Awaiter : std::suspend_always {
      BulkShare& share;
      void await_suspend(std::coroutine_handle<> task) const { share.enqueue(task); }
    };
    return Awaiter{{}, *this};
  }

 private:
  void enqueue(std::coroutine_handle<> task);
  void schedule_turn();
  void run_turn(base::Duration length);

  Reactor& reactor_;
  std::deque<std::coroutine_handle<>> waiting_;
  bool is_active_ = false;  // A turn is scheduled or running.
};

}  // namespace penstock::aio
