#include "broker/net/listener.h"

#include <algorithm>
#include <atomic>
#include <unordered_map>
#include <utility>

#include "base/aio/sleep.h"
#include "base/metrics.h"
#include "broker/net/logger.h"
#include "broker/net/spare_blocks.h"

namespace penstock::net {

namespace {
base::Counter evicted("penstock_connections_evicted_total",
                      "Idle connections that were closed because the connection limit was reached.");
base::Counter connections_moved("penstock_connections_moved_total",
                                "Times that a connection moved to the reactor that owns its partitions.");
constexpr auto kAcceptBackOff = base::milliseconds(100);
constexpr auto kIdleSweepEvery = base::seconds(10);
// Connections that give their place to new ones when there are too many: of clients that have said nothing,
// and of others after a longer time. A client notices no more than when it was idle for very long.
constexpr auto kSilentMin = base::seconds(1);
constexpr auto kUnusedMin = base::seconds(10);
// Several at once: looking at all of them for each new one would take its time.
constexpr std::size_t kEvictedShare = 16;
constexpr std::size_t kForNodesShare = 4;
constexpr std::size_t kNodeConnectionsMax = 4096;
constexpr auto kLogFullEvery = base::seconds(1);
}  // namespace

struct Listener::Impl : std::enable_shared_from_this<Listener::Impl> {
  // The connections of one reactor; touched only there.
  struct Lane {
    aio::Reactor* reactor = nullptr;
    std::size_t index = 0;
    std::unordered_map<std::uint64_t, std::shared_ptr<Connection>> connections;
    std::shared_ptr<MemoryGate> memory;
    bool is_stopping = false;
    base::MonoTime quiet_until{};       // Of refusals.
    std::atomic<std::size_t> load = 0;  // It counts its connections and those moving to it, for any thread.
  };

  Impl(ListenerOptions the_options, std::unique_ptr<Acceptor> the_acceptor,
       const std::vector<aio::Reactor*>& reactors, RequestSink& the_sink)
      : options(std::move(the_options)),
        home(options.accepting != nullptr ? *options.accepting : *reactors.front()),
        sink(the_sink),
        acceptor(std::move(the_acceptor)) {
    for (aio::Reactor* reactor : reactors) {
      lanes.push_back(std::make_unique<Lane>(reactor, lanes.size()));
      if (options.memory != nullptr) {
        lanes.back()->memory = std::make_shared<MemoryGate>(*reactor, options.memory);
      }
    }
  }

  void accept_next() {
    if (is_closed) return;
    const std::size_t at = next_lane++ % lanes.size();
    acceptor->accept(
        at, [self = shared_from_this(), &lane = *lanes[at]](base::Result<std::unique_ptr<Channel>> channel) {
          if (!channel) return self->accept_failed(channel.error());
          self->take(lane, std::move(*channel));
        });
  }

  void take(Lane& lane, std::unique_ptr<Channel> channel) {
    const Admission admission = options.admit ? options.admit(channel->peer_host(), home.now()) : Admission{};
    const std::size_t others = client_count();
    ++count;
    lane.reactor->post([self = shared_from_this(), &lane, others, channel = std::move(channel),
                        place = admission.place]() mutable {
      if (self->options.admit && !place) return self->refuse(*channel);
      const std::size_t max = self->connections_max();
      const bool is_full = others >= max && (!self->make_room(lane) || self->client_count() > max);
      if (is_full) self->say_full(lane);
      if (is_full && others - max > max / kForNodesShare) return self->refuse(*channel);
      self->adopt(lane, std::move(channel), is_full, std::move(place));
    });
    if (admission.pause == base::Duration::zero()) return accept_next();
    home.call_after(admission.pause, [self = shared_from_this()] { self->accept_next(); });
  }

  std::size_t client_count() const {
    const std::size_t all = count;
    return all - std::min<std::size_t>(all, node_count);
  }

  std::shared_ptr<const void> admit_node() {
    const std::size_t others = node_count++;
    const std::shared_ptr<const void> place(this,
                                            [self = shared_from_this()](const void*) { --self->node_count; });
    return others < std::min(options.connections_max / kForNodesShare, kNodeConnectionsMax) ? place : nullptr;
  }

  std::size_t connections_max() const {
    if (options.dynamic_connections_max == nullptr) return options.connections_max;
    return std::min(options.connections_max,
                    options.dynamic_connections_max->load(std::memory_order_relaxed));
  }

  void refuse(Channel& channel) {
    --count;
    channel.close();
  }

  void say_full(Lane& lane) const {
    const base::MonoTime now = lane.reactor->now();
    if (now < lane.quiet_until) return;
    lane.quiet_until = now + kLogFullEvery;
    log.warn(
        "Listener {} is rejecting new connections: the limit of {} connections is reached. Raise "
        "max.connections or the open file limit.",
        options.name, connections_max());
  }

  // Whether some that do nothing were closed: those first that have never asked for anything, then those that
  // have been idle for longest.
  bool make_room(Lane& lane) {
    const base::MonoTime now = lane.reactor->now();
    std::vector<std::shared_ptr<Connection>> unused;
    for (const auto& [id, connection] : lane.connections) {
      const auto idle_min = connection->has_asked() ? kUnusedMin : kSilentMin;
      if (connection->session().node_place) continue;
      if (connection->is_idle() && now - connection->last_active() >= idle_min) unused.push_back(connection);
    }
    const std::size_t count_max = lane.connections.size() / kEvictedShare + 1;
    std::ranges::sort(unused, {}, [](const std::shared_ptr<Connection>& connection) {
      return std::pair(connection->has_asked(), connection->last_active());
    });
    if (unused.size() > count_max) unused.resize(count_max);
    for (const auto& connection : unused) connection->close();
    evicted.add(unused.size());
    return !unused.empty();
  }

  // Out of descriptors, most likely: go on when some have been given back.
  void accept_failed(const base::Error& error) {
    log.warn("Failed to accept a connection on listener {}: {}; retrying in {} ms", options.name,
             error.what(), kAcceptBackOff.count());
    home.call_after(kAcceptBackOff, [self = shared_from_this()] { self->accept_next(); });
  }

  void adopt(Lane& lane, std::unique_ptr<Channel> channel, bool is_for_nodes,
             std::shared_ptr<const void> place) {
    if (lane.is_stopping) {
      --count;
      return;
    }
    if (options.tls) channel = make_tls_channel(std::move(channel), *lane.reactor, options.tls);
    Session session{next_connection_id.fetch_add(1), channel->peer_host(), options.name};
    ++lane.load;
    add(lane, {.session = std::move(session), .channel = std::move(channel)}, is_for_nodes, std::move(place))
        ->start();
  }

  std::shared_ptr<Connection> add(Lane& lane, Connection::Detached parts, bool is_for_nodes,
                                  std::shared_ptr<const void> place) {
    parts.session.lane = lane.index;
    const std::uint64_t id = parts.session.id;
    ConnectionLimits limits = options.limits;
    limits.memory = lane.memory;
    if (options.tally_of) limits.tally = options.tally_of(*lane.reactor);
    limits.is_for_nodes = is_for_nodes;
    if (options.is_shared_with_nodes) limits.admit_node = [this] { return admit_node(); };
    // Only the `closed` callback owns the place, so that it is free as soon as the connection closes.
    auto move_to = [self = shared_from_this(), is_for_nodes, weak_place = std::weak_ptr(place)](
                       Connection& connection, std::size_t target) {
      self->move(connection, target, is_for_nodes, weak_place.lock());
    };
    auto connection = std::make_shared<Connection>(
        std::move(parts.session), std::move(parts.channel), *lane.reactor, sink, std::move(limits),
        [self = shared_from_this(), &lane, place = std::move(place)](std::uint64_t closed) {
          if (lane.connections.erase(closed) == 0) return;
          --self->count;
          --lane.load;
        });
    if (lanes.size() > 1) connection->set_mover(std::move(move_to));
    lane.connections.emplace(id, connection);
    return connection;
  }

  // The caller keeps `connection` alive.
  void move(Connection& connection, std::size_t target, bool is_for_nodes,
            std::shared_ptr<const void> place) {
    if (target >= lanes.size()) return;
    Lane& from = *lanes[connection.session().lane];
    Lane& to = *lanes[target];
    if (!LaneAffinity::has_room(to.load, count, lanes.size())) return;
    std::optional<Connection::Detached> parts = connection.detach();
    if (!parts) return;
    from.connections.erase(parts->session.id);
    --from.load;
    ++to.load;
    ++moving;
    connections_moved.add();
    to.reactor->post([self = shared_from_this(), &to, is_for_nodes, parts = std::move(*parts),
                      place = std::move(place)]() mutable {
      self->arrive(to, std::move(parts), is_for_nodes, std::move(place));
      --self->moving;
    });
  }

  void arrive(Lane& lane, Connection::Detached parts, bool is_for_nodes, std::shared_ptr<const void> place) {
    parts.channel->attach(*lane.reactor);
    const auto connection = add(lane, std::move(parts), is_for_nodes, std::move(place));
    if (lane.is_stopping) return connection->close();
    connection->resume();
  }

  void sweep_idle(Lane& lane) {
    if (lane.is_stopping) return;
    const base::MonoTime oldest = lane.reactor->now() - options.idle_max;
    std::vector<std::shared_ptr<Connection>> idle;
    for (const auto& [id, connection] : lane.connections) {
      if (connection->is_idle() && connection->last_active() < oldest) {
        idle.push_back(connection);
      } else if (connection->has_revoked_credentials()) {
        log.info("Closing connection {} of {} from {} on listener {}: its credentials were revoked", id,
                 connection->session().principal, connection->session().peer_host, options.name);
        idle.push_back(connection);
      } else if (connection->is_in_the_way()) {
        log.warn(
            "Closing connection {} from {}: the client is too slow to send its request or read its response, "
            "and other connections are waiting for request memory (queued.max.request.bytes)",
            id, connection->session().peer_host);
        idle.push_back(connection);
      }
    }
    for (const auto& connection : idle) connection->close();
    spare_blocks::release();
    lane.reactor->call_after(kIdleSweepEvery, [self = shared_from_this(), &lane] { self->sweep_idle(lane); });
  }

  static bool close_lane(Lane& lane) {
    lane.is_stopping = true;
    std::vector<std::shared_ptr<Connection>> all;
    for (const auto& [id, connection] : lane.connections) all.push_back(connection);
    for (const auto& connection : all) connection->close();
    return true;
  }

  const ListenerOptions options;
  aio::Reactor& home;
  RequestSink& sink;
  const std::unique_ptr<Acceptor> acceptor;
  bool is_closed = false;  // Only `home` uses it.
  std::vector<std::unique_ptr<Lane>> lanes;
  std::size_t next_lane = 0;
  std::atomic<std::size_t> count = 0;
  std::atomic<std::size_t> node_count = 0;  // These are part of `count`.
  std::atomic<std::size_t> moving = 0;      // These have left one lane and not reached the other.
  static inline std::atomic<std::uint64_t> next_connection_id = 1;
};

Listener::Listener(ListenerOptions options, std::unique_ptr<Acceptor> acceptor,
                   std::vector<aio::Reactor*> reactors, RequestSink& sink)
    : impl_(std::make_shared<Impl>(std::move(options), std::move(acceptor), reactors, sink)) {}

Listener::~Listener() = default;

base::Result<> Listener::listen() { return impl_->acceptor->listen(); }

void Listener::accept() {
  impl_->accept_next();
  for (auto& lane : impl_->lanes) {
    Impl::Lane* at = lane.get();
    at->reactor->post([impl = impl_, at] { impl->sweep_idle(*at); });
  }
}

base::Result<> Listener::start() {
  TRY(listen());
  accept();
  return {};
}

aio::Task<> Listener::stop() {
  impl_->is_closed = true;
  impl_->acceptor->close();
  aio::Reactor& home = impl_->home;
  // A connection may be moving to a lane that is already closed. That lane closes it when it arrives.
  do {
    for (auto& lane : impl_->lanes) {
      Impl::Lane* at = lane.get();
      auto close = [at] { return Impl::close_lane(*at); };
      co_await aio::run_on(home, *at->reactor, std::move(close));
    }
  } while (impl_->moving > 0);
}

void Listener::disconnect_all(bool keeps_spared) { impl_->acceptor->disconnect_all(keeps_spared); }

std::uint16_t Listener::port() const { return impl_->acceptor->port(); }

std::size_t Listener::connection_count() const { return impl_->count; }

const std::string& Listener::name() const { return impl_->options.name; }

}  // namespace penstock::net
