#include "broker/replication/acknowledgements.h"

#include <algorithm>

namespace penstock::replication {

using kafka::ErrorCode;
using kafka::Offset;

bool Acknowledgements::try_answer(std::int16_t acks, AppendOutcome& outcome, base::MonoTime now) {
  acks = replica_.config.effective_acks(acks);
  if (acks == -1) {
    if (replica_.log->high_watermark() < outcome.end_offset) return false;
    outcome.error = commit_verdict();
    return true;
  }
  if (acks == 0) {
    try_acknowledge(outcome.end_offset, now);
    return true;
  }
  outcome.is_acks_one_replicated = isr_.has_followers();
  return is_flushed(outcome.end_offset) && try_acknowledge(outcome.end_offset, now);
}

void Acknowledgements::wait(std::int16_t acks, CommitWaiter& waiter) {
  (replica_.config.effective_acks(acks) == -1 ? acks_all_ : acks_one_).add(waiter);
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

void Acknowledgements::fail_all(ErrorCode error) {
  acks_all_.answer_all(error);
  acks_one_.answer_all(error);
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
  if (lease_ != nullptr &&
      end_offset > isr_.acknowledgeable_offset(*lease_, replica_.config.min_insync_replicas, now))
    return false;
  acknowledged_end_ = std::max(acknowledged_end_, end_offset);
  return true;
}

}  // namespace penstock::replication
