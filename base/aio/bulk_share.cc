#include "base/aio/bulk_share.h"

#include <algorithm>
#include <utility>

namespace penstock::aio {

void BulkShare::enqueue(std::coroutine_handle<> task) {
  waiting_.push_back(task);
  if (!std::exchange(is_active_, true)) schedule_turn();
}

// Posted work runs before the handlers of sockets that became ready meanwhile, so the turn is posted twice.
void BulkShare::schedule_turn() {
  reactor_.post([this, since = reactor_.now()] {
    reactor_.post([this, since] { run_turn(std::min(reactor_.now() - since, kTurnMax)); });
  });
}

void BulkShare::run_turn(base::Duration length) {
  // The count bounds a turn under a simulated clock, which stands still.
  constexpr int kSlicesMax = 64;
  const base::MonoTime end = reactor_.now() + length;
  for (int slices = 0; !waiting_.empty(); ++slices) {
    if (slices == kSlicesMax || (slices > 0 && reactor_.now() >= end)) return schedule_turn();
    const std::coroutine_handle<> task = waiting_.front();
    waiting_.pop_front();
    task.resume();
  }
  is_active_ = false;
}

}  // namespace penstock::aio
