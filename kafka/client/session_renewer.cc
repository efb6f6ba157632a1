#include "kafka/client/session_renewer.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/aio/sleep.h"
#include "kafka/client/session_stream.h"

namespace penstock::kafka {

namespace {

constexpr base::Duration kSpareLeadMax = base::seconds(10);

}  // namespace

aio::Task<base::Result<std::unique_ptr<aio::Stream>>> SessionRenewer::connect(std::string host,
                                                                              std::uint16_t port,
                                                                              base::MonoTime deadline) {
  const Endpoint endpoint{std::move(host), port};
  std::unique_ptr<aio::Stream> stream;
  for (Spare& spare : spares_) {
    if (!stream && spare.endpoint == endpoint) stream = std::move(spare.stream);
  }
  if (!stream) {
    CO_TRY_ASSIGN(stream, co_await secure_.connect(endpoint.host, port, deadline));
  }
  if (const auto* session = dynamic_cast<const SessionStream*>(stream.get()))
    aio::spawn(gate_, "renew a SASL session",
               prepare_spare(endpoint, session->renewal_time(), session->closed()));
  co_return stream;
}

aio::Task<> SessionRenewer::prepare_spare(Endpoint endpoint, base::MonoTime renewal_time,
                                          aio::CancelToken session_closed) {
  // More than half of the session has passed by then, so the cache of a short token fetches a new one.
  const base::Duration lead = std::min(kSpareLeadMax, (renewal_time - reactor_.now()) / 4);
  const auto slept = co_await aio::sleep_until(reactor_, renewal_time - lead, session_closed);
  if (!slept || closing_.is_cancelled()) co_return;
  auto stream = co_await secure_.connect(endpoint.host, endpoint.port, reactor_.now() + connect_timeout_);
  if (!stream) co_return;
  base::MonoTime kept_until = renewal_time + lead;
  if (const auto* session = dynamic_cast<const SessionStream*>(stream->get()))
    kept_until = std::min(kept_until, session->renewal_time());
  const auto spare = spares_.insert(spares_.end(), {std::move(endpoint), std::move(*stream)});
  std::ignore = co_await aio::sleep_until(reactor_, kept_until, closing_.token());
  if (spare->stream) spare->stream->close();
  spares_.erase(spare);
}

}  // namespace penstock::kafka
