#include "broker/replication/acknowledgements.h"

#include <algorithm>

#include "broker/replication/leader_lease.h"
#include "broker/replication/marked_partitions.h"
#include "broker/replication/unsettled_writes.h"

namespace penstock::replication {

using kafka::ErrorCode;
using kafka::Offset;

bool Acknowledgements::try_answer(std::int16_t acks, AppendOutcome& outcome, base::MonoTime now) {
  acks = replica_.config.effective_acks(acks);
  outcome.is_marked = acks != -1 || is_marked(now);
  if (acks == -1) {
    if (replica_.log->high_watermark() < outcome.end_offset) return false;
    outcome.error = commit_verdict();
    return true;
  }
  mark(now);
  if (acks == 0) {
    // A handover that also waited for these later records might never end.
    if (!isr_.has_successor(now)) acknowledged_end_ = std::max(acknowledged_end_, outcome.end_offset);
    return true;
  }
  outcome.is_acks_one_replicated = isr_.has_followers();
  return is_flushed(outcome.end_offset) && try_acknowledge(outcome.end_offset, now);
}

void Acknowledgements::wait(std::int16_t acks, CommitWaiter& waiter) {
  const bool is_acks_all = replica_.config.effective_acks(acks) == -1;
  // A follower flushes before it counts for a commit, so a commit stands in for this leader's flush.
  waiter.needs_commit = is_acks_all || !is_flushed(waiter.required);
  (is_acks_all ? acks_all_ : acks_one_).add(waiter);
}

void Acknowledgements::answer_committed() {
  if (!acks_all_.is_empty()) acks_all_.answer_up_to(replica_.log->high_watermark(), commit_verdict());
}

bool Acknowledgements::answer_acks_one(base::MonoTime now) {
  while (const CommitWaiter* first = acks_one_.front()) {
    if (!is_flushed(first->required) || !try_acknowledge(first->required, now)) return true;
    acks_one_.pop_front()->on_commit(ErrorCode::kNone);
  }
  return false;
}

void Acknowledgements::resign(kafka::NodeId leader, kafka::LeaderEpoch epoch) {
  if (context_.unsettled == nullptr) return;
  // No other replica has led, and this log is awaited before one does.
  const bool was_last_leader = leader == kafka::kNoNode && epoch.value() - 1 == replica_.leader_epoch.value();
  if (was_last_leader) acks_one_.answer_up_to(replica_.flush_gate.value_or(Offset(INT64_MAX)));
  const bool has_successor = leader != kafka::kNoNode && leader != replica_.self;
  for (CommitWaiters* waiters : {&acks_all_, &acks_one_}) {
    waiters->for_each([&](CommitWaiter& waiter) {
      if (waiter.record_epoch == kafka::kNoLeaderEpoch) return;
      waiter.leave();
      if (!has_successor) return waiter.on_commit(ErrorCode::kRequestTimedOut);
      context_.unsettled->add(replica_.key, replica_.topic(), waiter);
    });
  }
}

void Acknowledgements::fail_all(ErrorCode error) {
  acks_all_.answer_all(error);
  acks_one_.answer_all(error);
}

void Acknowledgements::keep_mark(base::MonoTime now) {
  if (acknowledged_end_ <= replica_.log->high_watermark() || context_.marks == nullptr) return;
  // An inherited tail is committed within moments, unless too few replicas are in sync. A shutdown hands over
  // only the marked partitions, and may not wait for that.
  const bool is_shutting_down = context_.lease != nullptr && context_.lease->is_shutting_down();
  if (marked_at_ == base::MonoTime::min() && isr_.has_enough(replica_.config.min_insync_replicas) &&
      !is_shutting_down)
    return;
  // The next call comes within half of replica.lag.time.max.ms.
  context_.marks->mark(replica_.key, now + replica_.config.replica_lag_max);
}

bool Acknowledgements::is_marked(base::MonoTime now) const {
  return now - MarkedPartitions::kLifetime < marked_at_;
}

void Acknowledgements::mark(base::MonoTime now) {
  if (now - MarkedPartitions::kRenewInterval < marked_at_ || context_.marks == nullptr ||
      !isr_.has_followers())
    return;
  marked_at_ = now;
  mark_version_ = context_.marks->mark(replica_.key, now + MarkedPartitions::kLifetime);
}

// The ISR may have shrunk while the write waited.
ErrorCode Acknowledgements::commit_verdict() const {
  return isr_.may_have_enough(replica_.config.min_insync_replicas) ? ErrorCode::kNone
                                                                   : ErrorCode::kNotEnoughReplicasAfterAppend;
}

bool Acknowledgements::is_flushed(Offset end_offset) const {
  return !replica_.flush_gate || end_offset <= *replica_.flush_gate;
}

bool Acknowledgements::try_acknowledge(Offset end_offset, base::MonoTime now) {
  const bool is_mark_known = context_.marks == nullptr || context_.marks->is_confirmed(mark_version_);
  if (context_.lease != nullptr &&
      end_offset > isr_.acknowledgeable_offset(*context_.lease, is_mark_known, now))
    return false;
  acknowledged_end_ = std::max(acknowledged_end_, end_offset);
  return true;
}

}  // namespace penstock::replication
