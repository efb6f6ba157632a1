// Lets a fixed number of tasks use a slow resource at a time, and queues the others.
//
// Clients take turns, so that none waits behind another's backlog. A client's own tasks start in order until
// its backlog spans more than kInOrderMax. Then its newest goes first. Under lasting overload, the oldest
// task is always about to time out, so serving in order would keep the resource busy and complete nothing.
//
// Bounds:   beyond `waiting_max` waiting tasks, a client's new task displaces its oldest, if it has one.
// Threads:  any. A task resumes on its own reactor.
// Lifetime: the queue is a shared handle. Slots and waiting tasks may outlive it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"

namespace penstock::base {
enum class Limit : std::uint8_t;
}  // namespace penstock::base

namespace penstock::aio {

class SlotQueue {
 public:
  // Destroying a slot, on any thread, passes it to the next task.
  using Slot = std::shared_ptr<const void>;
  static constexpr base::Duration kInOrderMax = base::milliseconds(500);

  // Waits count as delays by `limit`.
  SlotQueue(std::size_t slots, std::size_t waiting_max, base::Limit limit);

  // Does not suspend if a slot is free. Returns null if the task times out, is cancelled or is displaced.
  Task<Slot> acquire(Reactor& reactor, std::string client, base::MonoTime deadline, CancelToken cancel) const;

 private:
  class State;
  std::shared_ptr<State> state_;
  base::Limit limit_;
};

}  // namespace penstock::aio
