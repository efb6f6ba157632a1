// Pauses and resumes the connections of one reactor that wait for memory.
//
// A connection waits for request memory before it reads a request (request_memory.h), and for response memory
// before it starts one. A request reserves an estimate of what its handler needs, and its encoded response is
// charged afterwards, both to the account of its API. A request may start while any response memory is left,
// so one request can exceed the limit. At the limit, only the APIs that hold or need much of it wait.
//
// The gate polls while any connection waits, so the threads that release memory need not know of it.
//
// Threads: one reactor.
// Lifetime: shared by its connections and its own timer, all of which may be dropped last of all.
// Bounds: It has at most one entry for each connection.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <utility>

#include "base/aio/reactor.h"
#include "base/limit_delay.h"
#include "base/memory_budget.h"
#include "broker/net/request_memory.h"

namespace penstock::net {

// The memory that the connections of several listeners share.
struct ListenerMemory {
  ListenerMemory(std::size_t request_bytes, std::size_t response_bytes)
      : requests(request_bytes), responses(response_bytes) {}
  std::size_t waiting() const { return requests.waiting() + responses.waiting(); }

  RequestMemory requests;
  base::MemoryBudget responses;  // This also counts what handlers hold while they prepare a response.
};

class MemoryGate : public std::enable_shared_from_this<MemoryGate> {
 public:
  // Returns true once the connection has resumed or is closed.
  using TryResume = std::move_only_function<bool()>;

  MemoryGate(aio::Reactor& reactor, std::shared_ptr<ListenerMemory> memory)
      : reactor_(reactor), memory_(std::move(memory)) {}
  ~MemoryGate();
  MemoryGate(const MemoryGate&) = delete;
  MemoryGate& operator=(const MemoryGate&) = delete;

  RequestMemory& requests() { return memory_->requests; }
  base::MemoryBudget& responses() { return memory_->responses; }

  // What a request needs of the response memory in order to start.
  struct Demand {
    base::MemoryBudget::Account api = 0;
    std::size_t bytes = 0;
    bool has_waited = false;  // A request that has not waited does not pass those that have.
    // Requests of other APIs may keep their memory until this one has run, so it may exceed its API's share.
    bool is_awaited = false;
  };
  bool has_response_memory(const Demand& demand) const;
  // Returns nothing if the request has to wait.
  std::optional<base::MemoryCharge> try_reserve(const Demand& demand);
  // `limit` is kRequestMemory or kResponseMemory.
  void wait(base::Limit limit, TryResume try_resume);

 private:
  struct Waiter {
    base::Limit limit;
    base::MonoTime since;
    TryResume try_resume;
  };

  bool is_its_turn(const Demand& demand) const { return demand.has_waited || response_waiters_ == 0; }
  bool fits_api_share(const Demand& demand) const;
  void count_waiter(base::Limit limit, std::ptrdiff_t change);
  void poll_later();
  void poll();
  void resume_from(std::list<Waiter>::iterator waiter);

  aio::Reactor& reactor_;
  const std::shared_ptr<ListenerMemory> memory_;
  std::list<Waiter> waiters_;
  std::ptrdiff_t response_waiters_ = 0;
  std::uint64_t seen_departures_ = 0;
  bool is_polling_ = false;
  bool is_resuming_ = false;
};

}  // namespace penstock::net
