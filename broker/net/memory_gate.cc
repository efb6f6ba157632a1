#include "broker/net/memory_gate.h"

#include <utility>

#include "base/metrics.h"

namespace penstock::net {

namespace {
constexpr auto kPollInterval = base::milliseconds(10);
// An API that holds less than this fraction of the response memory never waits for it.
constexpr std::size_t kApiShareDivisor = 16;
base::Histogram waits("penstock_request_memory_wait_seconds",
                      "Time that connections were paused because request memory was exhausted.");
}  // namespace

MemoryGate::~MemoryGate() { responses().add_waiting(-response_waiters_); }

bool MemoryGate::has_response_memory(base::MemoryBudget::Account api, bool has_waited) const {
  const base::MemoryBudget& budget = memory_->responses;
  if (!budget.is_spent() && (has_waited || response_waiters_ == 0)) return true;
  return budget.used_by(api) < budget.bytes_max() / kApiShareDivisor;
}

void MemoryGate::wait(base::Limit limit, TryResume try_resume) {
  waiters_.push_back({limit, reactor_.now(), std::move(try_resume)});
  count_waiter(limit, 1);
  if (!is_polling_) poll_later();
}

// RequestMemory counts its own queue.
void MemoryGate::count_waiter(base::Limit limit, std::ptrdiff_t change) {
  if (limit != base::Limit::kResponseMemory) return;
  response_waiters_ += change;
  responses().add_waiting(change);
}

void MemoryGate::poll_later() {
  // The queues may still have the tickets of this reactor's closed connections.
  is_polling_ = !waiters_.empty() || requests().waiting() > 0;
  if (!is_polling_) return;
  reactor_.call_after(kPollInterval, [self = shared_from_this()] { self->poll(); });
}

void MemoryGate::poll() {
  base::count_delay(base::Limit::kRequestMemory, kPollInterval * (std::ssize(waiters_) - response_waiters_));
  base::count_delay(base::Limit::kResponseMemory, kPollInterval * response_waiters_);
  requests().admit_waiting(reactor_.now());
  const std::uint64_t departures = requests().departures();
  if (!is_resuming_ && (departures != seen_departures_ || response_waiters_ > 0)) {
    seen_departures_ = departures;
    is_resuming_ = true;
    resume_from(waiters_.begin());
  }
  poll_later();
}

void MemoryGate::resume_from(std::list<Waiter>::iterator waiter) {
  const base::MonoTime now = reactor_.now();
  for (; waiter != waiters_.end(); ++waiter) {
    if (!waiter->try_resume()) continue;
    count_waiter(waiter->limit, -1);
    waits.observe(now - waiter->since);
    // That connection may have read megabytes, so the reactor's other work comes before the next one.
    return reactor_.post(
        [self = shared_from_this(), next = waiters_.erase(waiter)] { self->resume_from(next); });
  }
  is_resuming_ = false;
}

}  // namespace penstock::net
