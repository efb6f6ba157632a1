// Lets only a few of a job's partitions read or write this cluster at a time. They share one connection to
// each broker, on which a request would time out behind many others.
//
// Threads: one reactor. Lifetime: it outlives the permits.
#pragma once

#include <cstddef>
#include <utility>

#include "base/error.h"
#include "base/transfer/queue.h"

namespace penstock::backup {

inline constexpr std::size_t kLocalPartitionsAtOnce = 4;

class PartitionTurns {
 public:
  explicit PartitionTurns(aio::Reactor& reactor) : queue_(reactor, kLocalPartitionsAtOnce) {}

  // After fail(), it returns that error, so that not every waiter runs into the same timeout in turn.
  aio::Task<base::Result<transfer::Queue::Permit>> acquire() {
    transfer::Queue::Permit permit = co_await queue_.acquire(1);
    CO_TRY(outcome_);
    co_return permit;
  }
  // Call it when a partition has failed the job. It returns the first such error.
  base::Result<> fail(base::Error error) {
    if (outcome_) outcome_ = base::fail(std::move(error));
    return outcome_;
  }
  base::Result<> outcome() const { return outcome_; }

 private:
  transfer::Queue queue_;
  base::Result<> outcome_;
};

}  // namespace penstock::backup
