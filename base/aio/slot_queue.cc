#include "base/aio/slot_queue.h"

#include <cstdint>
#include <iterator>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "base/aio/completion.h"
#include "base/limit_delay.h"

namespace penstock::aio {

class SlotQueue::State {
 public:
  struct Waiter {
    Reactor* reactor = nullptr;
    base::MonoTime since;
    Completion<bool> has_slot;
  };

  State(std::size_t slots, std::size_t waiting_max) : free_(slots), waiting_max_(waiting_max) {}

  // Returns the waiter's ID, or nothing if it has taken a free slot.
  std::optional<std::uint64_t> take_or_queue(const std::string& client, Waiter waiter) {
    const std::scoped_lock lock(mutex_);
    if (free_ > 0) {
      --free_;
      return std::nullopt;
    }
    Waiters& waiters = waiting_[client];
    if (waiting_count_ >= waiting_max_ && !waiters.empty()) wake(waiters, waiters.begin(), false);
    ++waiting_count_;
    waiters.emplace(++last_id_, std::move(waiter));
    return last_id_;
  }

  // Returns false if the waiter is already being woken.
  bool withdraw(const std::string& client, std::uint64_t id) {
    const std::scoped_lock lock(mutex_);
    const auto found = waiting_.find(client);
    if (found == waiting_.end() || found->second.erase(id) == 0) return false;
    --waiting_count_;
    if (found->second.empty()) waiting_.erase(found);
    return true;
  }

  void release() {
    const std::scoped_lock lock(mutex_);
    if (waiting_.empty()) {
      ++free_;
      return;
    }
    auto turn = waiting_.upper_bound(last_client_);
    if (turn == waiting_.end()) turn = waiting_.begin();
    last_client_ = turn->first;
    auto& waiters = turn->second;
    const auto oldest = waiters.begin();
    const auto newest = std::prev(waiters.end());
    const auto next = newest->second.since - oldest->second.since > kInOrderMax ? newest : oldest;
    wake(waiters, next, true);
    if (waiters.empty()) waiting_.erase(turn);
  }

 private:
  using Waiters = std::map<std::uint64_t, Waiter>;

  void wake(Waiters& waiters, Waiters::iterator waiter, bool is_admitted) {
    waiter->second.reactor->post(
        [has_slot = waiter->second.has_slot, is_admitted] { has_slot.set(is_admitted); });
    waiters.erase(waiter);
    --waiting_count_;
  }

  std::mutex mutex_;
  std::size_t free_;
  std::size_t waiting_max_;
  std::size_t waiting_count_ = 0;
  std::uint64_t last_id_ = 0;
  std::string last_client_;
  std::map<std::string, Waiters> waiting_;
};

SlotQueue::SlotQueue(std::size_t slots, std::size_t waiting_max, base::Limit limit)
    : state_(std::make_shared<State>(slots, waiting_max)), limit_(limit) {}

Task<SlotQueue::Slot> SlotQueue::acquire(Reactor& reactor, std::string client, base::MonoTime deadline,
                                         CancelToken cancel) const {
  const std::shared_ptr<State> state = state_;
  const base::Limit limit = limit_;
  const base::MonoTime since = reactor.now();
  const Completion<bool> has_slot;
  if (const auto id =
          state->take_or_queue(client, {.reactor = &reactor, .since = since, .has_slot = has_slot})) {
    const auto give_up = [&] {
      if (state->withdraw(client, *id)) has_slot.set(false);
    };
    const TimerId timer = reactor.call_at(deadline, give_up);
    const auto registration = cancel.on_cancel(give_up);
    const bool is_admitted = co_await has_slot.wait();
    reactor.cancel(timer);
    base::count_delay(limit, reactor.now() - since);
    if (!is_admitted) co_return nullptr;
  }
  Slot slot(state.get(), [state](const void* /*state*/) { state->release(); });
  if (cancel.is_cancelled()) slot.reset();
  co_return slot;
}

}  // namespace penstock::aio
