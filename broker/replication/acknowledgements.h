// Decides when a leader responds to a write, and with what.
//
// A write with acks=all waits for the high watermark. One with acks=1 waits for a flush that the topic's
// configs require, and for each follower that could replace this leader before the leader learns of that.
// docs/adr/0038-isolated-leaders.md and docs/adr/0051-marked-partitions.md have the rules.
//
// Lifetime: It belongs to a Leader, so writes keep waiting across its leader epochs. Call fail_all() before
// it is destroyed. Threads: It belongs to the partition's reactor.
#pragma once

#include <cstdint>

#include "base/clock.h"
#include "broker/replication/commit_waiter.h"
#include "broker/replication/isr_state.h"
#include "broker/replication/replica_state.h"

namespace penstock::replication {

class LeaderLease;
class MarkedPartitions;
class UnsettledWrites;

// What the leaders of one reactor share. Each part is null in a broker that has no peers to rely on.
struct LeaderContext {
  const LeaderLease* lease = nullptr;
  MarkedPartitions* marks = nullptr;
  UnsettledWrites* unsettled = nullptr;
};

class Acknowledgements {
 public:
  // The arguments outlive this.
  Acknowledgements(const ReplicaState& replica, const IsrState& isr, const LeaderContext& context)
      : replica_(replica), isr_(isr), context_(context) {}

  // Returns true if the write that `outcome` describes can be answered now, and completes `outcome`.
  bool try_answer(std::int16_t acks, AppendOutcome& outcome, base::MonoTime now);
  // REQUIRES: try_answer() has just returned false for a write that ends at `waiter.required`.
  void wait(std::int16_t acks, CommitWaiter& waiter);

  // Call it when the high watermark has advanced.
  void answer_committed();
  // Call it when a follower, a flush, the lease or the marks may have advanced. Returns whether any write
  // still waits.
  bool answer_acks_one(base::MonoTime now);
  // Handles the writes whose retry would duplicate records, when `leader` or no broker leads in `epoch`. It
  // passes them to UnsettledWrites if there is a leader to ask. Call fail_all() next.
  void resign(kafka::NodeId leader, kafka::LeaderEpoch epoch);
  void fail_all(kafka::ErrorCode error);

  // Returns the end of the records that may have been acknowledged before the ISR had them.
  kafka::Offset acknowledged_end() const { return acknowledged_end_; }
  // Counts the whole log as acknowledged, because another leader may have written it.
  void inherit_log() { acknowledged_end_ = replica_.log->log_end_offset(); }
  // Keeps the partition marked while acknowledged records are not committed. Call it regularly.
  void keep_mark(base::MonoTime now);

 private:
  kafka::ErrorCode commit_verdict() const;
  bool is_flushed(kafka::Offset end_offset) const;
  bool is_marked(base::MonoTime now) const;
  void mark(base::MonoTime now);
  // Returns whether these records may be acknowledged, and then includes them in later handovers.
  bool try_acknowledge(kafka::Offset end_offset, base::MonoTime now);

  const ReplicaState& replica_;
  const IsrState& isr_;
  const LeaderContext& context_;
  kafka::Offset acknowledged_end_{0};
  base::MonoTime marked_at_ = base::MonoTime::min();
  std::int64_t mark_version_ = 0;  // This version of MarkedPartitions was the first with the current mark.
  CommitWaiters acks_all_;
  CommitWaiters acks_one_;
};

}  // namespace penstock::replication
