// The appends of one request that wait together, until all are committed or the request's time is over.
//
// Lifetime: in the frame of the coroutine that waits; partitions may go meanwhile.
// Threads: the partitions' reactor.
#pragma once

#include <list>
#include <optional>

#include "base/aio/completion.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "broker/replication/leader.h"

namespace penstock::replication {

class CommitWaits {
 public:
  explicit CommitWaits(aio::Reactor& reactor) : reactor_(reactor) {}
  CommitWaits(const CommitWaits&) = delete;
  CommitWaits& operator=(const CommitWaits&) = delete;

  // Waits until the leader answers the write. `outcome` gets the error, and lives until wait() is over.
  // Returns false if the write was answered at once.
  bool add_write(Leader& leader, std::int16_t acks, AppendOutcome& outcome);
  // Until the replicas in service begin at `outcome.end_offset` or later.
  void add_low_watermark(Leader& leader, AppendOutcome& outcome);
  // Those that are still waiting after `timeout` get REQUEST_TIMED_OUT.
  aio::Task<> wait(base::Duration timeout);

 private:
  struct Waiter final : CommitWaiter {
    Waiter(CommitWaits& all_waits, AppendOutcome& of) : all(all_waits), outcome(of) {
      required = of.end_offset;
      record_epoch = of.record_epoch;
    }
    void on_commit(kafka::ErrorCode error) override;
    CommitWaits& all;
    AppendOutcome& outcome;
  };

  aio::Reactor& reactor_;
  std::list<Waiter> waiters_;  // An empty list allocates nothing.
  std::size_t pending_ = 0;
  std::optional<aio::Completion<bool>> done_;  // It is created when wait() has to suspend.
};

}  // namespace penstock::replication
