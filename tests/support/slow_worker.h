// Simulates one thread that runs jobs in order, and takes a fixed time for each.
#pragma once

#include <algorithm>
#include <utility>

#include "base/aio/reactor.h"

namespace penstock::testing {

class SlowWorker {
 public:
  SlowWorker(aio::Reactor& reactor, base::Duration cost) : reactor_(&reactor), cost_(cost) {}

  void submit(aio::Reactor::Work work) {
    ++job_count_;
    busy_until_ = std::max(busy_until_, reactor_->now()) + cost_;
    reactor_->call_at(busy_until_, std::move(work));
  }
  int job_count() const { return job_count_; }

 private:
  aio::Reactor* reactor_;
  base::Duration cost_;
  base::MonoTime busy_until_;
  int job_count_ = 0;
};

}  // namespace penstock::testing
