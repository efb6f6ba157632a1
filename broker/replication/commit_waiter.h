// A request that waits until an offset of one partition is reached, and a list of such requests.
//
// Threads: They belong to the partition's reactor.
#pragma once

#include "broker/replication/wait_list.h"
#include "kafka/error_codes.h"
#include "kafka/ids.h"

namespace penstock::replication {

class CommitWaiter : public WaitNode {
 public:
  virtual ~CommitWaiter() = default;
  // It is called once, after the waiter has left the list. It must not call into the partition.
  virtual void on_commit(kafka::ErrorCode error) = 0;
  kafka::Offset required;
  kafka::LeaderEpoch record_epoch = kafka::kNoLeaderEpoch;  // See AppendOutcome::record_epoch.
  bool needs_commit = false;  // Another leader must commit the records, not only have them.
};

// The waiters are in ascending order of their required offsets.
class CommitWaiters : public WaitList<CommitWaiter> {
 public:
  void add(CommitWaiter& waiter) {
    insert_by(waiter, [](const CommitWaiter& each) { return each.required; });
  }
  void answer_up_to(kafka::Offset reached, kafka::ErrorCode error = kafka::ErrorCode::kNone) {
    while (!is_empty() && front()->required <= reached) pop_front()->on_commit(error);
  }
  void answer_all(kafka::ErrorCode error) {
    while (CommitWaiter* waiter = pop_front()) waiter->on_commit(error);
  }
};

}  // namespace penstock::replication
