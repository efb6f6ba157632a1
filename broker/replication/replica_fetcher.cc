#include "broker/replication/replica_fetcher.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "broker/replication/logger.h"

namespace penstock::replication {

namespace {

// A fetch whose answer has not come by then waits at the leader for records.
constexpr base::Duration kInterruptAfter = base::milliseconds(20);
constexpr base::Duration kLeaderConnectWait = base::seconds(2);

}  // namespace

ReplicaFetcher::ReplicaFetcher(Parts parts) : parts_(std::move(parts)), state_(parts_.set, parts_.options) {}

void ReplicaFetcher::start() { aio::spawn(parts_.gate, "replica fetcher", run(shared_from_this())); }

void ReplicaFetcher::stop() {
  is_stopped_ = true;
  stopping_.cancel();
  state_.cancel_refetches();
  disconnect(base::Errc::kShuttingDown, "the replica fetcher is shutting down");
  wake();
}

void ReplicaFetcher::wake() {
  if (waiter_) reactor().post([done = *waiter_] { done.set(true); });
}

base::Duration ReplicaFetcher::overdue() const {
  if (!unanswered_since_) return {};
  const base::Duration waited = reactor().now() - *unanswered_since_;
  return std::max(waited - base::milliseconds(parts_.options.wait_max_ms), base::Duration());
}

void ReplicaFetcher::add(const PartitionKey& key, std::string topic, kafka::LeaderEpoch epoch) {
  if (!state_.add(key, std::move(topic), epoch)) return;
  if (is_in_flight_) interrupt_soon();
  wake();
}

void ReplicaFetcher::remove(const PartitionKey& key) {
  state_.remove(key);
  wake();  // A refetch that waits for its turn may start now.
}

void ReplicaFetcher::run_new_refetches() {
  for (std::shared_ptr<LogRefetch>& refetch : state_.update_refetches(reactor().now())) {
    LogRefetch::Hooks hooks{.has_disk_space = parts_.has_disk_space,
                            .on_change = [self = shared_from_this()] { self->wake(); }};
    aio::spawn(parts_.gate, "log refetch", LogRefetch::run(std::move(refetch), std::move(hooks)));
  }
}

aio::Task<> ReplicaFetcher::run_restart(std::shared_ptr<ReplicaFetcher> self, TieredRestart restart) {
  const base::Result<> outcome = co_await self->restart_log(restart);
  if (self->is_stopped_) co_return;
  self->state_.on_restart_ended(restart, outcome, self->reactor().now());
  self->wake();
}

aio::Task<base::Result<>> ReplicaFetcher::restart_log(TieredRestart restart) {
  const auto where = endpoint();
  if (!where) co_return base::fail(base::Errc::kUnavailable, "the leader has no registered address");
  CO_TRY_ASSIGN(const auto connection, co_await open_connection(*where));
  const auto close = [connection] {
    connection->close(base::Error(base::Errc::kShuttingDown, "the restart of the log has ended"));
  };
  const auto registration = stopping_.token().on_cancel(close);
  const base::Result<> outcome =
      co_await restart_behind_remote(parts_.set, *connection, std::move(restart), parts_.answer_wait);
  close();
  co_return outcome;
}

void ReplicaFetcher::interrupt_soon() {
  reactor().call_after(kInterruptAfter, [weak = weak_from_this(), request = requests_] {
    const auto self = weak.lock();
    if (!self || !self->is_in_flight_ || self->requests_ != request) return;
    self->is_interrupted_ = true;
    self->disconnect(base::Errc::kCancelled, "the fetch was interrupted to add partitions");
  });
}

void ReplicaFetcher::disconnect(base::Errc code, const char* why) {
  if (const auto connection = std::exchange(connection_, nullptr)) connection->close(base::Error(code, why));
}

std::optional<kafka::Endpoint> ReplicaFetcher::endpoint() const {
  const PeersPtr& peers = parts_.set.peers();
  const Peer* peer = peers == nullptr ? nullptr : peers->find(parts_.leader);
  if (peer == nullptr || peer->host.empty()) return std::nullopt;
  return kafka::Endpoint{.host = peer->host, .port = peer->port};
}

kafka::BrokerEpoch ReplicaFetcher::self_epoch() const {
  const PeersPtr& peers = parts_.set.peers();
  return peers == nullptr ? kafka::kNoBrokerEpoch : peers->self_epoch;
}

aio::Task<> ReplicaFetcher::run(std::shared_ptr<ReplicaFetcher> self) {
  while (!self->is_stopped_) {
    self->run_new_refetches();
    for (TieredRestart& restart : self->state_.take_restarts())
      aio::spawn(self->parts_.gate, "tiered restart", run_restart(self, std::move(restart)));
    const base::MonoTime now = self->reactor().now();
    const bool may_fetch =
        self->self_epoch() != kafka::kNoBrokerEpoch && self->endpoint() && !self->parts_.set.is_full();
    const base::MonoTime due = may_fetch ? self->state_.due(now) : base::MonoTime::max();
    if (due == base::MonoTime::max()) self->unanswered_since_.reset();
    if (due > now) {
      co_await self->wait_until(due);
    } else if (self->state_.has_lookups()) {
      co_await self->look_up();
    } else if (auto request = self->state_.make_request(self->self_epoch(), now, self->reactor().wall_ms())) {
      co_await self->fetch(std::move(*request));
    } else {
      co_await self->wait_until(now + base::milliseconds(1));
    }
  }
  self->disconnect(base::Errc::kShuttingDown, "the replica fetcher is shutting down");
}

aio::Task<> ReplicaFetcher::wait_until(base::MonoTime due) {
  const aio::Completion<bool> woken;
  waiter_ = woken;
  aio::TimerId timer = aio::TimerId::kNone;
  if (due != base::MonoTime::max()) timer = reactor().call_at(due, [woken] { woken.set(true); });
  co_await woken.wait();
  reactor().cancel(timer);
  waiter_.reset();
}

aio::Task<base::Result<std::shared_ptr<kafka::Connection>>> ReplicaFetcher::open_connection(
    kafka::Endpoint where) {
  kafka::ConnectionOptions options;
  options.client_id = fmt::format("broker-{}-fetcher", parts_.options.self);
  // A batch comes whole, as large as its topic once allowed. If it were refused, every partition that comes
  // with it would wait indefinitely.
  options.response_bytes_max = std::numeric_limits<std::int32_t>::max();
  co_return co_await kafka::Connection::open(reactor(), parts_.transport, parts_.gate, where, options,
                                             reactor().now() + kLeaderConnectWait);
}

aio::Task<std::shared_ptr<kafka::Connection>> ReplicaFetcher::connect() {
  const auto where = endpoint();
  if (connection_ && connection_->is_open() && where && connection_->endpoint() == *where) {
    co_return connection_;
  }
  disconnect(base::Errc::kUnavailable, "the leader's address changed or the connection was closed");
  if (!where) co_return nullptr;
  auto opened = co_await open_connection(*where);
  if (!opened) {
    logger.debug("Replica fetcher failed to connect to broker {}: {}", parts_.leader, opened.error().what());
    co_return nullptr;
  }
  if (is_stopped_) {
    (*opened)->close(base::Error(base::Errc::kShuttingDown, "the replica fetcher is shutting down"));
    co_return nullptr;
  }
  connection_ = *opened;
  co_return connection_;
}

aio::Task<> ReplicaFetcher::fetch(kafka::FetchRequest request) {
  if (!unanswered_since_) unanswered_since_ = reactor().now();
  const auto connection = co_await connect();
  if (!connection) {
    state_.on_no_response(reactor().now(), true);
    co_return;
  }
  ++requests_;
  is_in_flight_ = true;
  is_interrupted_ = false;
  const base::MonoTime deadline =
      reactor().now() + base::milliseconds(parts_.options.wait_max_ms) + parts_.answer_wait;
  const auto response = co_await connection->call(std::move(request), deadline);
  is_in_flight_ = false;
  if (is_stopped_) co_return;
  if (response) {
    unanswered_since_.reset();
    state_.on_response(*response, reactor().now(), reactor().wall_ms());
    co_return;
  }
  if (!is_interrupted_)
    logger.info("Error sending fetch request to broker {}: {}", parts_.leader, response.error().what());
  disconnect(base::Errc::kUnavailable, "a fetch failed");
  state_.on_no_response(reactor().now(), !is_interrupted_);
}

aio::Task<std::optional<kafka::ListOffsetsResponse>> ReplicaFetcher::ask_offsets(
    kafka::Connection& connection, std::int64_t timestamp) {
  auto response =
      co_await connection.call(state_.make_lookup(timestamp), reactor().now() + parts_.answer_wait);
  if (!response) co_return std::nullopt;
  co_return std::move(*response);
}

aio::Task<> ReplicaFetcher::look_up() {
  std::optional<kafka::ListOffsetsResponse> earliest;
  std::optional<kafka::ListOffsetsResponse> latest;
  if (const auto connection = co_await connect()) {
    earliest = co_await ask_offsets(*connection, kEarliestTimestamp);
    if (earliest) latest = co_await ask_offsets(*connection, kLatestTimestamp);
  }
  if (!is_stopped_) state_.on_lookups(earliest, latest, reactor().now());
}

}  // namespace penstock::replication
