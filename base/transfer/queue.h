// Admits work in the order of its arrival, while its bytes fit a fixed limit or a Window. One piece of work
// is always admitted, whatever its size.
//
//   const Queue::Permit permit = co_await queue.acquire(bytes);
//
// A task that holds a permit must not wait for another one of the same queue. It may call try_acquire().
//
// Threads: one reactor.
// Lifetime: the queue outlives its permits and its waiters, and the window outlives the queue.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "base/aio/completion.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/transfer/window.h"

namespace penstock::transfer {

class Queue {
 public:
  class [[nodiscard]] Permit {
   public:
    Permit() = default;
    Permit(Permit&& other) noexcept : queue_(std::exchange(other.queue_, nullptr)), bytes_(other.bytes_) {}
    Permit& operator=(Permit&& other) noexcept;
    ~Permit() { release(); }

    // Releases the bytes, and counts them as throughput. The destructor only releases them.
    void complete();

   private:
    friend class Queue;
    Permit(Queue& queue, std::int64_t bytes) : queue_(&queue), bytes_(bytes) {}
    void release();

    Queue* queue_ = nullptr;
    std::int64_t bytes_ = 0;
  };

  Queue(aio::Reactor& reactor, std::int64_t bytes_max) : reactor_(reactor), bytes_max_(bytes_max) {}
  Queue(aio::Reactor& reactor, Window& window) : reactor_(reactor), window_(&window) {}
  Queue(const Queue&) = delete;
  Queue& operator=(const Queue&) = delete;

  aio::Task<Permit> acquire(std::int64_t bytes);
  // Returns nothing if the caller would have to wait.
  std::optional<Permit> try_acquire(std::int64_t bytes);

 private:
  struct Waiter {
    std::int64_t bytes = 0;
    aio::Completion<bool> admitted{};
  };

  bool admit(std::int64_t bytes);
  void release(std::int64_t bytes);

  aio::Reactor& reactor_;
  Window* const window_ = nullptr;
  const std::int64_t bytes_max_ = 0;
  std::int64_t used_bytes_ = 0;
  std::deque<Waiter> waiters_;  // The callers bound their number.
};

}  // namespace penstock::transfer
