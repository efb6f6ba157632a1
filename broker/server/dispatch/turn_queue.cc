#include "broker/server/dispatch/turn_queue.h"

namespace penstock::server {

TurnQueue::Lane& TurnQueue::lane_of(aio::Reactor& reactor) {
  const std::lock_guard lock(mutex_);
  auto& lane = lanes_[&reactor];
  if (!lane) lane = std::make_unique<Lane>(reactor);
  return *lane;
}

aio::Task<> TurnQueue::wait(aio::Reactor& reactor) {
  Lane& lane = lane_of(reactor);
  const aio::Completion<bool> turn;
  lane.waiting.push_back(turn);
  // Never within the caller: what it has begun comes to its end first.
  if (!lane.is_taken) reactor.post([&lane] { next(lane); });
  lane.is_taken = true;
  co_await turn.wait();
}

void TurnQueue::next(Lane& lane) {
  if (lane.waiting.empty()) {
    lane.is_taken = false;
    return;
  }
  const aio::Completion<bool> turn = lane.waiting.front();
  lane.waiting.pop_front();
  const base::MonoTime begin = lane.reactor.now();
  turn.set(true);  // Runs the request until it waits.
  lane.reactor.call_after(lane.reactor.now() - begin, [&lane] { next(lane); });
}

}  // namespace penstock::server
