// Requests that hold a reactor for long by their size alone take turns there, and others go between them.
//
// Decoding a hundred thousand names takes tens of milliseconds. When many connections ask for that at once,
// whatever comes behind them would wait for them all; so one begins at a time, and the next one after as much
// time for others as the last one took.
//
// Threads: any; each reactor has its own queue.
// Lifetime: outlives the reactors' work.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <mutex>

#include "base/aio/completion.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"

namespace penstock::server {

class TurnQueue {
 public:
  // Returns when the caller may go on, on `reactor`, which it is called on. Its turn lasts until it waits for
  // something else.
  aio::Task<> wait(aio::Reactor& reactor);

 private:
  struct Lane {
    explicit Lane(aio::Reactor& reactor) : reactor(reactor) {}
    aio::Reactor& reactor;
    std::deque<aio::Completion<bool>> waiting;
    bool is_taken = false;
  };

  Lane& lane_of(aio::Reactor& reactor);
  static void next(Lane& lane);

  std::mutex mutex_;  // Of the map; a lane is its reactor's.
  std::map<aio::Reactor*, std::unique_ptr<Lane>> lanes_;
};

}  // namespace penstock::server
