#include "kafka/client/link.h"

#include <utility>

#include <fmt/format.h>

namespace penstock::kafka {

aio::Task<Link::Opened> Link::connection(base::MonoTime deadline) {
  const auto self = shared_from_this();
  if (is_closed_) co_return base::fail(base::Errc::kShuttingDown, "the Kafka client is shutting down");
  if (connection_ != nullptr && connection_->is_expiring()) {
    std::erase_if(retired_, [](const auto& old) { return !old->is_open(); });
    retired_.emplace_back(std::exchange(connection_, nullptr))->retire();
  }
  if (connection_ != nullptr && connection_->is_open()) co_return connection_;
  if (gate_.is_closed()) co_return base::fail(base::Errc::kShuttingDown, "the Kafka client is shutting down");
  const aio::Completion<Opened> opened = waiters_.emplace_back();
  if (!std::exchange(is_opening_, true)) aio::spawn(gate_, "open a connection", open(deadline));
  co_return co_await opened.wait();
}

aio::Task<> Link::open(base::MonoTime deadline) {
  const auto self = shared_from_this();
  Opened opened = co_await Connection::open(reactor_, transport_, gate_, endpoint_, options_, deadline);
  is_opening_ = false;
  if (opened && is_closed_) {
    const base::Error reason(base::Errc::kShuttingDown, "the Kafka client is shutting down");
    (*opened)->close(reason);
    opened = base::fail(reason);
  }
  if (opened) connection_ = *opened;
  resume_waiters(opened);
}

void Link::resume_waiters(const Opened& opened) {
  for (const auto& waiter : std::exchange(waiters_, {}))
    reactor_.post([waiter, opened] { waiter.set(opened); });
}

void Link::close(const base::Error& reason) {
  is_closed_ = true;
  // An attempt to reach a silent host lasts until its deadline, and the callers have another host to try.
  resume_waiters(base::fail(reason));
  drop(reason);
}

void Link::drop(const base::Error& reason) {
  // Closing resumes the callers, which may destroy this link.
  auto dropped = std::exchange(retired_, {});
  if (connection_ != nullptr) dropped.push_back(std::exchange(connection_, nullptr));
  for (const auto& connection : dropped) connection->close(reason);
}

}  // namespace penstock::kafka
