#include "broker/replication/change_waiters.h"

#include <algorithm>

namespace penstock::replication {

// A read_committed consumer cannot read past the first offset of an open transaction. How much its end makes
// readable is known only when no transaction is open, so this counts too much rather than too little.
void ChangeWaiters::announce_committed(const storage::Log& log) {
  // Bytes that are committed in several steps are announced with the first. Each later step counts as one
  // byte, which wakes a consumer that has read the first part and waits again.
  const std::int64_t bytes = std::max<std::int64_t>(std::exchange(bytes_not_announced_, 0), 1);
  bytes_not_stable_ += bytes;
  const kafka::Offset stable = log.last_stable_offset();
  const std::int64_t stable_bytes = std::exchange(stable_offset_, stable) != stable ? bytes_not_stable_ : 0;
  if (stable == log.high_watermark()) bytes_not_stable_ = 0;
  notify(Readers::kOfCommitted, bytes, stable_bytes, false);
}

void ChangeWaiters::announce_truncation(kafka::Offset log_end_offset) {
  bytes_not_announced_ = 0;
  stable_offset_ = std::min(stable_offset_, log_end_offset);
  notify_all();
}

void ChangeWaiters::announce_remote_read() {
  waiters_.for_each([](ChangeWaiter& waiter) {
    if (waiter.isolation != Isolation::kLogEnd) waiter.on_change(0, true);
  });
}

void ChangeWaiters::announce_replica_change() {
  waiters_.for_each([](ChangeWaiter& waiter) {
    if (waiter.hears_of_replicas) waiter.on_change(0, true);
  });
}

void ChangeWaiters::notify(Readers readers, std::int64_t bytes, std::int64_t stable_bytes, bool must_answer) {
  waiters_.for_each([&](ChangeWaiter& waiter) {
    const Readers kind = waiter.isolation == Isolation::kLogEnd ? Readers::kOfLogEnd : Readers::kOfCommitted;
    if (readers == Readers::kAll || readers == kind) {
      waiter.bytes_seen += waiter.isolation == Isolation::kReadCommitted ? stable_bytes : bytes;
      if (!must_answer && waiter.bytes_seen < waiter.bytes_wanted) return;
      waiter.on_change(std::exchange(waiter.bytes_seen, 0), must_answer);
    } else if (readers == Readers::kOfCommitted && waiter.hears_of_commits) {
      waiter.on_change(0, true);
    }
  });
}

void ChangeWaiters::notify_all() {
  notify_fetcher();
  notify(Readers::kAll, 0, 0, true);
}

void ChangeWaiters::notify_fetcher() {
  if (const auto changed = std::exchange(fetcher_changes_, {}).lock()) changed->insert(key_);
}

void ChangeWaiters::close() {
  while (ChangeWaiter* waiter = waiters_.pop_front()) waiter->on_change(0, true);
}

}  // namespace penstock::replication
