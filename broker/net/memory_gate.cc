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

bool MemoryGate::fits_api_share(const Demand& demand) const {
  const base::MemoryBudget& budget = memory_->responses;
  return budget.used_by(demand.api) + (demand.is_awaited ? 0 : demand.bytes) <
         budget.bytes_max() / kApiShareDivisor;
}

bool MemoryGate::has_response_memory(const Demand& demand) const {
  return (is_its_turn(demand) && !memory_->responses.is_spent()) || fits_api_share(demand);
}

std::optional<base::MemoryCharge> MemoryGate::try_reserve(const Demand& demand) {
  if (!has_response_memory(demand)) return std::nullopt;
  base::MemoryBudget& budget = responses();
  if (demand.bytes < base::MemoryCharge::kStepBytes || fits_api_share(demand))
    return base::MemoryCharge(&budget, demand.bytes, demand.api);
  // This fails if a request on another reactor has just taken the rest.
  return base::MemoryCharge::try_take(budget, demand.bytes, budget.bytes_max() - 1 + demand.bytes,
                                      demand.api);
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
