#include "broker/net/memory_gate.h"

#include <utility>

#include "base/metrics.h"

namespace penstock::net {

namespace {
constexpr auto kLookEvery = base::milliseconds(10);
base::Histogram waits("penstock_request_memory_wait_seconds",
                      "Time that connections were paused because request memory was exhausted.");
}  // namespace

MemoryGate::~MemoryGate() { budget_->add_waiting(-static_cast<std::ptrdiff_t>(waiters_.size())); }

void MemoryGate::wait(std::size_t held, std::size_t more, GoOn go_on) {
  waiters_.push_back({held, more, reactor_.now(), std::move(go_on)});
  budget_->add_waiting(1);
  if (!is_looking_) look_later();
}

void MemoryGate::look_later() {
  is_looking_ = true;
  reactor_.call_after(kLookEvery, [self = shared_from_this()] {
    self->unseen_ = self->waiters_.size();
    self->look();
  });
}

void MemoryGate::look() {
  // Who goes on may soon wait again, behind the others.
  while (unseen_ > 0) {
    --unseen_;
    Waiter waiter = std::move(waiters_.front());
    waiters_.pop_front();
    base::MemoryPass pass;
    if (!budget_->has_room(waiter.held, waiter.more)) {
      pass = base::MemoryPass::ask(*budget_);
      if (!pass) {
        waiters_.push_back(std::move(waiter));
        continue;
      }
    }
    budget_->add_waiting(-1);
    waits.observe(reactor_.now() - waiter.since);
    // It reads megabytes now: others of the reactor before the next one.
    reactor_.post([self = shared_from_this()] { self->look(); });
    return waiter.go_on(std::move(pass));
  }
  is_looking_ = false;
  if (!waiters_.empty()) look_later();
}

}  // namespace penstock::net
