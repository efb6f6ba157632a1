#include "base/net/http_pool.h"

#include <algorithm>
#include <utility>

namespace penstock::net {

HttpPool::Lease::Lease(HttpPool& pool, std::unique_ptr<aio::Stream> stream, bool is_reused,
                       base::Duration timeout, const aio::CancelToken& cancel)
    : pool_(pool), stream_(std::move(stream)), is_reused_(is_reused), timeout_(timeout) {
  note_progress();
  watch();
  on_cancel_ = cancel.on_cancel([this] { abort(); });
}

HttpPool::Lease::~Lease() {
  pool_.reactor_.cancel(timer_);
  if (allows_reuse_ && !is_aborted_ && pool_.idle_.size() < kIdleConnectionsMax) {
    pool_.idle_.push_back({std::move(stream_), pool_.reactor_.now()});
  } else {
    stream_->close();
  }
}

void HttpPool::Lease::abort() {
  if (!std::exchange(is_aborted_, true)) stream_->abort();
}

void HttpPool::Lease::watch() {
  timer_ = pool_.reactor_.call_at(deadline_, [this] {
    if (pool_.reactor_.now() < deadline_) return watch();
    has_timed_out_ = true;
    abort();
  });
}

HttpPool::HttpPool(aio::Reactor& reactor, aio::Transport& transport, std::string host, std::uint16_t port)
    : reactor_(reactor), transport_(transport), host_(std::move(host)), port_(port) {}

HttpPool::~HttpPool() { close_idle_connections(); }

aio::Task<base::Result<std::unique_ptr<HttpPool::Lease>>> HttpPool::acquire(base::Duration timeout,
                                                                            aio::CancelToken cancel) {
  for (; !idle_.empty() && reactor_.now() - idle_.front().since > kIdleTimeMax; idle_.erase(idle_.begin()))
    idle_.front().stream->close();
  const bool is_reused = !idle_.empty();
  std::unique_ptr<aio::Stream> stream;
  if (is_reused) {
    stream = std::move(idle_.back().stream);
    idle_.pop_back();
  } else {
    const base::MonoTime deadline = reactor_.now() + std::min(timeout, kConnectTimeMax);
    CO_TRY_ASSIGN(stream, co_await transport_.connect(host_, port_, deadline));
  }
  co_return std::make_unique<Lease>(*this, std::move(stream), is_reused, timeout, cancel);
}

void HttpPool::close_idle_connections() {
  for (const Idle& idle : std::exchange(idle_, {})) idle.stream->close();
}

}  // namespace penstock::net
