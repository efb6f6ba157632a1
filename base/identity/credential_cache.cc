#include "base/identity/credential_cache.h"

#include <algorithm>
#include <chrono>

namespace penstock::identity {

namespace {

constexpr base::milliseconds kRefreshMargin = std::chrono::minutes(15);
constexpr base::milliseconds kRefreshIntervalMin = base::seconds(10);
constexpr base::milliseconds kRefreshIntervalMax = std::chrono::hours(12);
// A key without an expiration comes from files, which may be replaced at any time.
constexpr base::milliseconds kRereadInterval = std::chrono::minutes(1);

base::milliseconds refresh_interval(const Credentials& credentials, std::int64_t wall_ms) {
  if (credentials.refresh_after) return std::min(*credentials.refresh_after, kRefreshIntervalMax);
  if (!credentials.expires_ms) return kRereadInterval;
  const base::milliseconds left(*credentials.expires_ms - wall_ms);
  return std::clamp(std::max(left - kRefreshMargin, left / 2), kRefreshIntervalMin, kRefreshIntervalMax);
}

}  // namespace

bool CredentialCache::is_usable() const {
  return current_ && reactor_.wall_ms() < current_->expires_ms.value_or(INT64_MAX);
}

aio::Task<base::Result<Credentials>> CredentialCache::get(aio::CancelToken cancel) {
  while (!cancel.is_cancelled()) {
    if (is_usable() && (is_fetching_ || reactor_.now() < refresh_at_)) co_return *current_;
    if (!is_fetching_) co_return co_await refresh(cancel);
    const auto waiter = waiters_.emplace(waiters_.end());
    const auto on_cancel = cancel.on_cancel([woken = *waiter] { woken.set(std::nullopt); });
    const std::optional<base::Error> error = co_await waiter->wait();
    waiters_.erase(waiter);
    if (error) co_return std::unexpected(*error);
  }
  co_return base::fail(base::Errc::kCancelled, "cancelled");
}

aio::Task<base::Result<Credentials>> CredentialCache::refresh(aio::CancelToken cancel) {
  is_fetching_ = true;
  auto fetched = co_await fetch_(cancel);
  is_fetching_ = false;
  std::optional<base::Error> error;
  if (fetched) {
    current_ = *fetched;
    refresh_at_ = reactor_.now() + refresh_interval(*fetched, reactor_.wall_ms());
  } else if (fetched.error().code() != base::Errc::kCancelled) {
    error = fetched.error();
    refresh_at_ = reactor_.now() + kRefreshIntervalMin;
  }
  for (const Waiter& waiter : waiters_) reactor_.post([waiter, error] { waiter.set(error); });
  if (fetched) co_return fetched;
  if (!error || !is_usable()) co_return std::unexpected(fetched.error());
  log_.warn("Using the previous credentials until they expire: {}", error->what());
  co_return *current_;
}

void CredentialCache::reject(const Credentials& rejected) {
  if (!current_ || !is_same(*current_, rejected)) return;
  if (rejected_at_ && reactor_.now() < *rejected_at_ + kRefreshIntervalMin) return;
  rejected_at_ = reactor_.now();
  current_.reset();
}

}  // namespace penstock::identity
