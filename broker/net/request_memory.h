// Admits requests to the memory in which they are received (queued.max.request.bytes).
//
// A request reserves its whole size as soon as that is known, so an admitted request never waits again.
// Requests that do not fit wait in queues that all reactors share. A sixteenth of the memory is a reserve
// through which requests may pass the queues. docs/adr/0047-request-admission.md gives the reasons for the
// order.
//
// Threads: any. Only requests that wait take the mutex.
// Lifetime: It outlives every charge and ticket.
// Bounds: The queues have at most one entry for each connection.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <optional>

#include "base/clock.h"
#include "base/memory_budget.h"
#include "broker/net/sender_speed.h"

namespace penstock::net {

class RequestMemory {
 public:
  // This is half of the clients' default request.timeout.ms. An older request may well be abandoned before it
  // has arrived, so such requests get only a share of the memory while others wait.
  static constexpr base::Duration kOverdueAfter = base::seconds(15);
  // Clients have given up by then. The end of their stream is invisible behind the unread bytes.
  static constexpr base::Duration kWaitMax = base::seconds(60);

  struct Claim {
    std::size_t bytes = 0;
    Speed speed = Speed::kFast;
    std::size_t held_bytes = 0;  // The request's first bytes already hold this much of budget().
  };

  // A place in the queue. Its owner withdraws it by releasing it.
  struct Ticket {
    Claim claim;
    base::MonoTime since;
    std::atomic<bool> is_decided = false;
    // Read this only once is_decided is true. It is empty if the request has waited for kWaitMax.
    std::optional<base::MemoryCharge> granted;
  };

  explicit RequestMemory(std::size_t bytes_max) { set_bytes_max(bytes_max); }

  // Admitted requests keep their memory.
  void set_bytes_max(std::size_t bytes);

  // Returns the memory outside the reserve. Buffers may use it without admission while it is not short.
  base::MemoryBudget& budget() { return budget_; }
  std::size_t bytes_max() const { return budget_.bytes_max() + reserve_.bytes_max(); }
  std::size_t used() const { return budget_.used() + reserve_.used(); }
  std::size_t waiting() const { return budget_.waiting(); }

  std::optional<base::MemoryCharge> try_admit(const Claim& claim);
  std::shared_ptr<Ticket> enqueue(const Claim& claim, base::MonoTime now);
  // Decides the tickets that can be decided now. Call it regularly while any request waits.
  void admit_waiting(base::MonoTime now);
  // This grows whenever a ticket leaves the queues.
  std::uint64_t departures() const { return departures_; }

 private:
  using Queue = std::list<std::weak_ptr<Ticket>>;

  std::optional<base::MemoryCharge> take_from_reserve(const Claim& claim);
  void decide(Queue& queue, Queue::iterator entry, std::optional<base::MemoryCharge> granted);
  std::size_t review(Queue& queue, base::MonoTime now);
  bool select_next(base::MonoTime now);

  base::MemoryBudget budget_{0};
  base::MemoryBudget reserve_{0};

  std::mutex mutex_;
  Queue next_;  // This has at most one request. No other is admitted to budget_ before it.
  base::MonoTime selected_at_{};
  Queue fast_;
  Queue others_;  // Those of unknown speed are added at the front, and slow ones at the back.
  Queue overdue_;
  // These are the weighted bytes by which fast_, others_ and overdue_ are ahead of their shares.
  std::array<std::uint64_t, 3> lead_{};
  base::MonoTime review_at_ = base::MonoTime::min();
  std::atomic<std::uint64_t> departures_ = 0;
};

}  // namespace penstock::net
