#include "broker/replication/disk_reads.h"

#include <algorithm>

#include "base/limit_delay.h"

namespace penstock::replication {

aio::Task<base::Result<>> ReadPlaces::enter(aio::Reactor& here, base::MonoTime until,
                                            aio::CancelToken given_up) {
  const auto fail = [](Turn turn) {
    return turn == Turn::kClosed ? base::fail(base::Errc::kUnavailable, "the broker is shutting down")
                                 : base::fail(base::Errc::kTimedOut, "timed out in the queue for disk reads");
  };
  const aio::Completion<Turn> turn;
  std::uint64_t id = 0;
  {
    const std::lock_guard lock(mutex_);
    if (is_closed_) co_return fail(Turn::kClosed);
    if (running_ < max_) {
      ++running_;
      co_return base::Result<>{};
    }
    if (until <= here.now()) co_return fail(Turn::kTooLate);
    id = ++last_id_;
    waiting_.push_back({.id = id, .reactor = &here, .turn = turn});
  }
  aio::TimerId timer = aio::TimerId::kNone;
  if (until != base::MonoTime::max()) {
    timer = here.call_at(until, [this, id, turn] {
      if (give_up(id)) turn.set(Turn::kTooLate);
    });
  }
  const auto registration = given_up.on_cancel([this, id, turn] {
    if (give_up(id)) turn.set(Turn::kTooLate);
  });
  const base::MonoTime since = here.now();
  const Turn outcome = co_await turn.wait();
  if (delays_clients_) base::count_delay(base::Limit::kDiskReads, here.now() - since);
  here.cancel(timer);
  if (outcome != Turn::kHasPlace) co_return fail(outcome);
  co_return base::Result<>{};
}

// False when it has a place already, or hears that there is none.
bool ReadPlaces::give_up(std::uint64_t id) {
  const std::lock_guard lock(mutex_);
  return std::erase_if(waiting_, [id](const Waiter& waiter) { return waiter.id == id; }) > 0;
}

void ReadPlaces::leave() {
  const std::lock_guard lock(mutex_);
  if (waiting_.empty()) {
    --running_;
    return;
  }
  // The place is the next one's.
  Waiter next = std::move(waiting_.front());
  waiting_.pop_front();
  next.reactor->post([turn = std::move(next.turn)] { turn.set(Turn::kHasPlace); });
}

void ReadPlaces::close() {
  const std::lock_guard lock(mutex_);
  is_closed_ = true;
  for (Waiter& waiter : waiting_)
    waiter.reactor->post([turn = std::move(waiter.turn)] { turn.set(Turn::kClosed); });
  waiting_.clear();
}

}  // namespace penstock::replication
