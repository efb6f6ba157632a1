#include "broker/replication/replica_fetcher.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "broker/replication/logger.h"

namespace penstock::replication {

ReplicaFetcher::ReplicaFetcher(Parts parts, std::unique_ptr<FetchChannel> channel)
    : parts_(std::move(parts)), state_(parts_.set, parts_.options), channel_(std::move(channel)) {}

void ReplicaFetcher::start() { aio::spawn(parts_.gate, "replica fetcher", run(shared_from_this())); }

void ReplicaFetcher::stop() {
  is_stopped_ = true;
  stopping_.cancel();
  state_.cancel_refetches();
  channel_->close();
  wake();
}

void ReplicaFetcher::wake() {
  if (const auto waiter = std::exchange(waiter_, std::nullopt))
    reactor().post([waiter] { waiter->set(true); });
}

base::Duration ReplicaFetcher::overdue() const {
  if (!unanswered_since_) return {};
  const base::Duration waited = reactor().now() - std::max(*unanswered_since_, channel_->heard_at());
  return std::max(waited - base::milliseconds(parts_.options.wait_max_ms), base::Duration());
}

void ReplicaFetcher::reconnect_if_overdue() {
  if (overdue() == base::Duration::zero()) return;
  unanswered_since_ = reactor().now();
  if (is_in_flight_) channel_->reconnect();
}

void ReplicaFetcher::add(const PartitionKey& key, std::string topic, kafka::LeaderEpoch epoch) {
  if (state_.add(key, std::move(topic), epoch)) interrupt_soon();
  wake();
}

void ReplicaFetcher::adopt(FetcherState::Released partitions) {
  state_.adopt(std::move(partitions));
  interrupt_soon();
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
  CO_TRY_ASSIGN(const auto connection,
                co_await kafka::Connection::open(reactor(), parts_.transport, parts_.gate, *where,
                                                 fetcher_connection_options(parts_.options.self),
                                                 reactor().now() + kLeaderConnectWait));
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
  if (!is_in_flight_ || std::exchange(interrupted_request_, requests_) == requests_) return;
  reactor().call_after(kInterruptAfter, [weak = weak_from_this(), request = requests_] {
    const auto self = weak.lock();
    if (!self || !self->is_in_flight_ || self->requests_ != request) return;
    // On a full link, a response that is discarded for every new partition might never arrive.
    const base::MonoTime since = self->reactor().now() - base::milliseconds(self->parts_.options.wait_max_ms);
    const bool is_arriving = self->unanswered_since_ < since && self->channel_->heard_at() > since;
    if (!is_arriving) self->channel_->interrupt();
  });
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
    if (auto released = self->state_.release_reclassified(self->reactor().now()); !released.empty()) {
      self->parts_.on_released(std::move(released));
      continue;
    }
    for (TieredRestart& restart : self->state_.take_restarts())
      aio::spawn(self->parts_.gate, "tiered restart", run_restart(self, std::move(restart)));
    const base::MonoTime now = self->reactor().now();
    const std::optional<kafka::Endpoint> leader = self->endpoint();
    const bool may_fetch = self->self_epoch() != kafka::kNoBrokerEpoch && leader;
    const base::MonoTime due = may_fetch ? self->state_.due(now) : base::MonoTime::max();
    if (due == base::MonoTime::max()) self->unanswered_since_.reset();
    if (due > now) {
      co_await self->wait_until(due);
    } else if (self->state_.has_lookups()) {
      co_await self->look_up(*leader);
    } else if (auto request = self->state_.make_request(self->self_epoch(), now, self->reactor().wall_ms())) {
      co_await self->fetch(*leader, std::move(*request));
    } else {
      co_await self->wait_until(now + base::milliseconds(1));
    }
  }
}

aio::Task<> ReplicaFetcher::wait_until(base::MonoTime due) {
  channel_->pause(due);
  const aio::Completion<bool> woken;
  waiter_ = woken;
  aio::TimerId timer = aio::TimerId::kNone;
  if (due != base::MonoTime::max()) timer = reactor().call_at(due, [woken] { woken.set(true); });
  co_await woken.wait();
  reactor().cancel(timer);
  waiter_.reset();
}

aio::Task<> ReplicaFetcher::fetch(kafka::Endpoint leader, kafka::FetchRequest request) {
  if (!unanswered_since_) unanswered_since_ = reactor().now();
  ++requests_;
  is_in_flight_ = true;
  const bool is_bulk = parts_.options.fetch_class == FetchClass::kBulk;
  if (is_bulk) request.max_bytes = static_cast<std::int32_t>(window_.limit(request.max_bytes, 0));
  auto response = co_await channel_->fetch(std::move(leader), std::move(request));
  is_in_flight_ = false;
  if (is_stopped_) co_return;
  if (response) {
    unanswered_since_.reset();
    if (is_bulk) co_return co_await append_in_slices(std::move(*response));
    state_.on_response(*response, reactor().now(), reactor().wall_ms());
    co_return;
  }
  const base::Errc code = response.error().code();
  // On a link that has become slow, a response of the same size would time out indefinitely.
  if (code == base::Errc::kTimedOut) window_.on_overload(reactor().now());
  if (code == base::Errc::kNotFound) {
    logger.debug("Replica fetcher failed to connect to broker {}: {}", parts_.leader,
                 response.error().what());
  } else if (code != base::Errc::kCancelled && code != base::Errc::kShuttingDown) {
    logger.info("Error sending fetch request to broker {}: {}", parts_.leader, response.error().what());
  }
  state_.on_no_response(reactor().now(), code != base::Errc::kCancelled);
}

aio::Task<> ReplicaFetcher::append_in_slices(kafka::FetchResponse response) {
  // A refetch takes one piece of records for each request, and writes it on the blocking pool.
  const auto slices = take_slices(response, state_.has_refetches() ? SIZE_MAX : aio::BulkShare::kSliceBytes);
  state_.on_response(response, reactor().now(), reactor().wall_ms());
  std::int64_t bytes = 0;
  for (const ResponseSlice& slice : slices) {
    co_await parts_.set.next_bulk_slice(slice.key);
    if (is_stopped_) co_return;
    state_.on_slice(slice, reactor().now(), reactor().wall_ms());
    bytes += std::ssize(slice.data.records->bytes);
  }
  if (bytes > 0) window_.on_transferred(bytes, reactor().now());
}

aio::Task<> ReplicaFetcher::look_up(kafka::Endpoint leader) {
  channel_->pause(base::MonoTime::max());
  std::optional<kafka::ListOffsetsResponse> earliest;
  std::optional<kafka::ListOffsetsResponse> latest;
  if (auto response = co_await channel_->list_offsets(leader, state_.make_lookup(kEarliestTimestamp)))
    earliest = std::move(*response);
  if (earliest && !is_stopped_) {
    if (auto response = co_await channel_->list_offsets(leader, state_.make_lookup(kLatestTimestamp)))
      latest = std::move(*response);
  }
  if (!is_stopped_) state_.on_lookups(earliest, latest, reactor().now());
}

}  // namespace penstock::replication
