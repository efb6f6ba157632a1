#include "broker/replication/direct_channel.h"

#include <limits>
#include <tuple>
#include <utility>

#include <fmt/format.h>

namespace penstock::replication {

kafka::ConnectionOptions fetcher_connection_options(kafka::NodeId self) {
  // A batch arrives whole, as large as its topic once allowed. If it were rejected, every partition in its
  // response would wait indefinitely.
  return {.client_id = fmt::format("broker-{}-fetcher", self),
          .response_bytes_max = std::numeric_limits<std::int32_t>::max()};
}

aio::Task<kafka::Link::Opened> DirectChannel::connect(kafka::Endpoint leader) {
  if (is_closed_) co_return base::fail(base::Errc::kShuttingDown, "the replica fetcher is shutting down");
  if (link_ && link_->endpoint() != leader)
    std::exchange(link_, nullptr)->close({base::Errc::kUnavailable, "the leader's address has changed"});
  if (!link_) {
    kafka::ConnectionOptions options = fetcher_connection_options(parts_.self);
    options.received = received_;
    link_ = std::make_shared<kafka::Link>(parts_.reactor, parts_.transport, parts_.gate, std::move(leader),
                                          std::move(options));
  }
  const std::shared_ptr<kafka::Link> link = link_;
  auto opened = co_await link->connection(parts_.reactor.now() + kLeaderConnectWait);
  if (opened) co_return opened;
  co_return base::fail(base::Errc::kNotFound, opened.error().what());
}

aio::Task<base::Result<kafka::FetchResponse>> DirectChannel::fetch(kafka::Endpoint leader,
                                                                   kafka::FetchRequest request) {
  is_interrupted_ = false;
  CO_TRY_ASSIGN(const auto connection, co_await connect(std::move(leader)));
  // The interrupt came while the connection was being opened.
  if (is_interrupted_) request.max_wait_ms = 1;
  const base::MonoTime deadline =
      parts_.reactor.now() + base::milliseconds(request.max_wait_ms) + parts_.response_wait;
  in_flight_ = {connection,          request.session_id,    request.session_epoch,
                request.max_wait_ms, request.replica_state, deadline};
  auto response = co_await connection->call(std::move(request), deadline);
  in_flight_.reset();
  if (!response) connection->close({base::Errc::kUnavailable, "a fetch failed"});
  co_return response;
}

aio::Task<base::Result<kafka::ListOffsetsResponse>> DirectChannel::list_offsets(
    kafka::Endpoint leader, kafka::ListOffsetsRequest request) {
  CO_TRY_ASSIGN(const auto connection, co_await connect(std::move(leader)));
  co_return co_await connection->call(std::move(request), parts_.reactor.now() + parts_.response_wait);
}

void DirectChannel::interrupt() {
  is_interrupted_ = true;
  std::optional<InFlight> fetch = std::exchange(in_flight_, std::nullopt);
  if (!fetch || base::milliseconds(fetch->max_wait_ms) <= kInterruptAfter) return;
  // Without a session, every request names all partitions anyway.
  if (fetch->session_epoch <= 0) return reconnect();
  aio::spawn(parts_.gate, "fetch interrupt", repeat_session_epoch(std::move(*fetch)));
}

// Every leader rejects this request and leaves the session as it is. A Penstock leader also ends the wait of
// the fetch whose epoch it repeats.
aio::Task<> DirectChannel::repeat_session_epoch(InFlight fetch) {
  kafka::FetchRequest request;
  request.replica_state = fetch.replica_state;
  request.session_id = fetch.session_id;
  request.session_epoch = fetch.session_epoch;
  std::ignore = co_await fetch.connection->call(std::move(request), fetch.deadline);
}

void DirectChannel::reconnect() {
  if (link_) link_->drop({base::Errc::kCancelled, "the fetch was abandoned"});
}

void DirectChannel::close() {
  is_closed_ = true;
  if (link_) link_->close({base::Errc::kShuttingDown, "the replica fetcher is shutting down"});
}

}  // namespace penstock::replication
