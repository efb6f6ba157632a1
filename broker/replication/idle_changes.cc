#include "broker/replication/idle_changes.h"

#include <algorithm>
#include <utility>

namespace penstock::replication {

bool IdleChanges::add(aio::Reactor& here, const PartitionKey& key, std::int64_t bytes,
                      std::optional<std::uint64_t>& round) {
  std::unique_lock lock(mutex_);
  if (!round) {
    round = round_;
    changed_.push_back(key);
  }
  if (*round != round_ || !is_listening_) return false;
  bytes_ = std::min(bytes_ + bytes, kMustAnswerBytes);
  wake_if_enough(here, lock);
  return true;
}

void IdleChanges::add_deferred(aio::Reactor& here, const PartitionKey& key) {
  std::unique_lock lock(mutex_);
  deferred_.push_back(key);
  has_deferred_ = true;
  if (!is_listening_) return;
  bytes_ = kMustAnswerBytes;
  wake_if_enough(here, lock);
}

std::vector<PartitionKey> IdleChanges::take() {
  const std::lock_guard lock(mutex_);
  ++round_;
  bytes_ = 0;
  wanted_bytes_ = 1;
  if (!deferred_.empty()) {
    const auto end = deferred_.begin() + std::min<std::ptrdiff_t>(std::ssize(deferred_), kDeferredPerTake);
    changed_.insert(changed_.end(), deferred_.begin(), end);
    deferred_.erase(deferred_.begin(), end);
    has_deferred_ = !deferred_.empty();
  }
  return std::exchange(changed_, {});
}

std::uint64_t IdleChanges::listen(Listener listener) {
  listener_ = std::move(listener);
  const std::lock_guard lock(mutex_);
  is_listening_ = true;
  return ++ticket_;
}

void IdleChanges::want(std::uint64_t ticket, std::int64_t bytes) {
  if (ticket != ticket_) return;
  std::unique_lock lock(mutex_);
  wanted_bytes_ = bytes;
  wake_if_enough(home_, lock);
}

void IdleChanges::stop_listening(std::uint64_t ticket) {
  if (ticket != ticket_) return;
  listener_ = nullptr;
  const std::lock_guard lock(mutex_);
  is_listening_ = false;
}

void IdleChanges::interrupt() {
  if (listener_) home_.post([call = listener_] { call(kMustAnswerBytes); });
}

void IdleChanges::wake_if_enough(aio::Reactor& here, std::unique_lock<std::mutex>& lock) {
  const bool is_due = bytes_ >= wanted_bytes_ && !std::exchange(is_call_posted_, true);
  lock.unlock();
  if (!is_due) return;
  // All appends of one turn of the loop wake the fetch once.
  here.post([self = shared_from_this(), is_at_home = &here == &home_] {
    if (is_at_home) return self->call_listener();
    self->home_.post([self] { self->call_listener(); });
  });
}

void IdleChanges::call_listener() {
  std::unique_lock lock(mutex_);
  is_call_posted_ = false;
  const std::int64_t bytes = std::exchange(bytes_, 0);
  lock.unlock();
  // The listener may resume a fetch that replaces it.
  if (const Listener call = listener_; call && bytes > 0) call(bytes);
}

}  // namespace penstock::replication
