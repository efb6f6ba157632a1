// Decides when a leader responds to a write, and with what.
//
// A write with acks=all waits for the high watermark. One with acks=1 waits for a flush that the topic's
// configs require, and for each follower that could replace this leader before the leader learns of that.
// docs/adr/0038-isolated-leaders.md has the rules.
//
// Lifetime: It belongs to a Leader. Call fail_all() before it is destroyed.
// Threads: It belongs to the partition's reactor.
#pragma once

#include <cstdint>

#include "base/clock.h"
#include "broker/replication/commit_waiter.h"
#include "broker/replication/isr_state.h"
#include "broker/replication/leader_lease.h"
#include "broker/replication/replica_state.h"

namespace penstock::replication {

class Acknowledgements {
 public:
  // The arguments outlive this. Without a lease, acks=1 never waits for followers.
  Acknowledgements(const ReplicaState& replica, const IsrState& isr, const LeaderLease* lease)
      : replica_(replica), isr_(isr), lease_(lease) {}

  // Returns true if the write that `outcome` describes can be answered now, and completes `outcome`.
  bool try_answer(std::int16_t acks, AppendOutcome& outcome, base::MonoTime now);
  // REQUIRES: try_answer() has just returned false for a write that ends at `waiter.required`.
  void wait(std::int16_t acks, CommitWaiter& waiter);

  // Call it when the high watermark has advanced.
  void answer_committed();
  // Call it when a follower, a flush or the lease may have advanced. Returns whether any write still waits.
  bool answer_acks_one(base::MonoTime now);
  // Answers the writes with acks=1 that the next leader is known to have.
  void answer_acks_one_up_to(kafka::Offset end_offset) { acks_one_.answer_up_to(end_offset); }
  void fail_all(kafka::ErrorCode error);

  // Returns the end of the records that may have been acknowledged before the ISR had them.
  kafka::Offset acknowledged_end() const { return acknowledged_end_; }
  // Counts the whole log as acknowledged, because another leader may have written it.
  void inherit_log() { acknowledged_end_ = replica_.log->log_end_offset(); }

 private:
  kafka::ErrorCode commit_verdict() const;
  bool is_flushed(kafka::Offset end_offset) const;
  // Returns whether these records may be acknowledged, and then includes them in later handovers.
  bool try_acknowledge(kafka::Offset end_offset, base::MonoTime now);

  const ReplicaState& replica_;
  const IsrState& isr_;
  const LeaderLease* const lease_;
  kafka::Offset acknowledged_end_{0};
  CommitWaiters acks_all_;
  CommitWaiters acks_one_;
};

}  // namespace penstock::replication
