#include "broker/replication/commit_wait.h"

namespace penstock::replication {

using kafka::ErrorCode;

bool CommitWaits::add_write(Leader& leader, std::int16_t acks, AppendOutcome& outcome) {
  if (leader.acknowledgements().try_answer(acks, outcome, reactor_.now())) return false;
  leader.acknowledgements().wait(acks, waiters_.emplace_back(*this, outcome));
  ++pending_;
  return true;
}

void CommitWaits::add_low_watermark(Leader& leader, AppendOutcome& outcome) {
  if (leader.low_watermark() >= outcome.end_offset) return;
  leader.wait_low_watermark(waiters_.emplace_back(*this, outcome));
  ++pending_;
}

void CommitWaits::Waiter::on_commit(ErrorCode error) {
  if (error != ErrorCode::kNone) outcome.error = error;
  // The partition is in the middle of its work, so the request goes on later.
  if (--all.pending_ == 0 && all.done_) all.reactor_.post([done = *all.done_] { done.set(true); });
}

aio::Task<> CommitWaits::wait(base::Duration timeout) {
  if (pending_ == 0) co_return;
  done_.emplace();
  const aio::TimerId timer = reactor_.call_after(timeout, [done = *done_] { done.set(false); });
  const bool is_done = co_await done_->wait();
  reactor_.cancel(timer);
  if (is_done) co_return;
  for (Waiter& waiter : waiters_) {
    if (!waiter.is_waiting()) continue;
    waiter.leave();
    waiter.outcome.error = ErrorCode::kRequestTimedOut;
  }
}

}  // namespace penstock::replication
