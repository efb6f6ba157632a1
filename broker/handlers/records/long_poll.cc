#include "broker/handlers/records/long_poll.h"

#include <utility>

namespace penstock::handlers {

LongPoll::LongPoll(const RequestContext& context, aio::Reactor& reactor, aio::CancelToken disconnected,
                   std::size_t bytes, std::size_t bytes_max)
    : reactor_(reactor), disconnected_(std::move(disconnected)), charge_(charge_memory(context, 0)) {
  if (charge_.budget() != nullptr && bytes_max >= base::MemoryCharge::kStepBytes)
    relay_ = disconnected_.on_cancel([source = ended_.emplace()]() mutable { source.cancel(); });
  hold(bytes);
  if (context.reserved != nullptr) context.reserved->set(0);
}

LongPoll::~LongPoll() {
  if (timer_ != aio::TimerId::kNone) reactor_.cancel(timer_);
}

void LongPoll::hold(std::size_t bytes) {
  charge_.set(bytes);
  if (ended_ && charge_.bytes() > 0 && timer_ == aio::TimerId::kNone) check_later();
}

void LongPoll::check_later() {
  // All fetches check at the same times, so that they share the reactor's wake-ups.
  const base::MonoTime now = reactor_.now();
  timer_ = reactor_.call_at(now + kCheckInterval - now.time_since_epoch() % kCheckInterval, [this] {
    timer_ = aio::TimerId::kNone;
    const base::MemoryBudget& memory = *charge_.budget();
    if (!memory.is_spent() && memory.waiting() == 0) return check_later();
    // Cancelling may complete the fetch, which destroys this object.
    aio::CancelSource source = *ended_;
    source.cancel();
  });
}

}  // namespace penstock::handlers
