#include "base/transfer/queue.h"

namespace penstock::transfer {

Queue::Permit& Queue::Permit::operator=(Permit&& other) noexcept {
  if (this == &other) return *this;
  release();
  queue_ = std::exchange(other.queue_, nullptr);
  bytes_ = other.bytes_;
  return *this;
}

void Queue::Permit::complete() {
  if (queue_ != nullptr && queue_->window_ != nullptr)
    queue_->window_->on_transferred(bytes_, queue_->reactor_.now());
  release();
}

void Queue::Permit::release() {
  if (queue_ != nullptr) std::exchange(queue_, nullptr)->release(bytes_);
}

aio::Task<Queue::Permit> Queue::acquire(std::int64_t bytes) {
  if (auto permit = try_acquire(bytes)) co_return std::move(*permit);
  const aio::Completion<bool> admitted = waiters_.emplace_back(bytes).admitted;
  co_await admitted.wait();
  co_return Permit(*this, bytes);
}

std::optional<Queue::Permit> Queue::try_acquire(std::int64_t bytes) {
  if (!waiters_.empty() || !admit(bytes)) return std::nullopt;
  return Permit(*this, bytes);
}

bool Queue::admit(std::int64_t bytes) {
  const std::int64_t wanted = used_bytes_ + bytes;
  const std::int64_t limit =
      window_ == nullptr ? bytes_max_ : window_->limit(wanted, used_bytes_ == 0 ? bytes : used_bytes_);
  if (used_bytes_ > 0 && wanted > limit) return false;
  used_bytes_ = wanted;
  return true;
}

void Queue::release(std::int64_t bytes) {
  used_bytes_ -= bytes;
  for (; !waiters_.empty() && admit(waiters_.front().bytes); waiters_.pop_front())
    reactor_.post([admitted = waiters_.front().admitted] { admitted.set(true); });
  if (waiters_.empty() && window_ != nullptr) window_->limit(used_bytes_, used_bytes_);
}

}  // namespace penstock::transfer
