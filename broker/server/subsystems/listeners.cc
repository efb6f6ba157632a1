#include "broker/server/subsystems/listeners.h"

#include <algorithm>
#include <utility>

#include "base/aio/sleep.h"
#include "base/open_files.h"
#include "base/saturating.h"
#include "broker/server/env/logger.h"

namespace penstock::server {

namespace {

const base::Family connections(base::Family::kGauge, "kafka_server_socket_server_metrics_connection_count",
                               "listener", "Open connections.");
base::Counter over_limit(
    "penstock_connections_refused_total",
    "Connections rejected because their IP address exceeded its connection limit or connection rate quota.");
// Connections may use one in this many file descriptors. Logs use most of the others.
constexpr std::size_t kFilesPerConnection = 4;

net::Admission admit(security::ConnectionQuotas& quotas, const std::string& host, base::MonoTime now) {
  auto place = quotas.enter(host, now);
  if (place) return {.place = std::move(*place), .pause = quotas.pause(now)};
  over_limit.add();
  log.info("Rejected connection from {}: {}", host, place.error().what());
  return {};
}

}  // namespace

base::Result<> ListenerSubsystem::validate() {
  client_connections_max_ = static_cast<std::size_t>(node().server.connections_max());
  return quotas_.load();
}

base::Result<> ListenerSubsystem::open() {
  const handlers::Services& shared = node().services;
  controller_services_ = {.node_id = shared.node_id,
                          .cluster_id = shared.cluster_id,
                          .listener_kind = handlers::ListenerKind::kController,
                          .images = shared.images,
                          .controller = &node().metadata->local_controller(),
                          .quorum = shared.quorum,
                          .health = node().metadata->health(),
                          .authorizer = shared.authorizer,
                          .has_acls = shared.has_acls,
                          .mutations = shared.mutations,
                          .memory = &requests_.memory(true)->responses,
                          .config = shared.config,
                          .group_protocols = shared.group_protocols,
                          .handler_config = shared.handler_config,
                          .request_log = shared.request_log};
  return {};
}

void ListenerSubsystem::reconfigure(const base::Properties& in_effect) {
  const auto apply = [&]() -> base::Result<> {
    ServerConfig server_now;
    security::QuotaConfig quotas_now;
    TRY(server_now.load(in_effect));
    client_connections_max_ = static_cast<std::size_t>(server_now.connections_max());
    TRY(quotas_now.load(in_effect));
    return quotas_.reconfigure(quotas_now);
  };
  if (const auto applied = apply(); !applied)
    log.error("Failed to apply connection limits; keeping the previous ones: {}", applied.error().what());
}

aio::Task<base::Result<>> ListenerSubsystem::check_ports() {
  std::vector<std::unique_ptr<net::Acceptor>> bound;
  for (const ListenerAddress& address : node().listeners.bound) {
    bound.push_back(node().environment->acceptor(address.host, address.port, {&node().control()}));
    // Only sockets that listen conflict with each other.
    const bool shares_port =
        std::ranges::count(node().listeners.bound, address.port, &ListenerAddress::port) > 1;
    CO_TRY(shares_port ? bound.back()->listen() : bound.back()->check_port());
  }
  co_return base::Result<>{};
}

base::Result<> ListenerSubsystem::listen(bool of_controllers, const std::vector<aio::Reactor*>& reactors) {
  const ServerConfig& server = node().server;
  // If brokers have a listener of their own, no client limit applies to it.
  const std::vector<metadata::Endpoint> endpoints = node().endpoints(false);
  const bool has_inter_broker_listener =
      endpoints.size() > 1 &&
      std::ranges::count(endpoints, inter_broker_listener(server), &metadata::Endpoint::name) > 0;
  for (const ListenerAddress& address : node().listeners.bound) {
    if (node().is_controller_listener(address.name) != of_controllers) continue;
    net::ListenerOptions options;
    options.name = address.name;
    if (!of_controllers) options.accepting = &node().environment->accepting();
    options.limits.frame_bytes_max = server.request_bytes_max();
    options.memory = requests_.memory(of_controllers);
    options.connections_max = base::open_files_max() / kFilesPerConnection / node().listeners.bound.size();
    if (of_controllers) {
      options.limits.frame_bytes_max = std::min(server.request_bytes_max(), kControllerFrameBytesMax);
    }
    if (server.connections_idle_max_ms() >= 0)
      options.idle_max = base::saturating_ms(server.connections_idle_max_ms());
    if (of_controllers) {
      // A dynamic limit that is too low must not cut off the quorum, through which it is corrected.
      options.connections_max =
          std::min(options.connections_max, static_cast<std::size_t>(server.connections_max()));
    } else if (!has_inter_broker_listener || address.name != inter_broker_listener(server)) {
      options.admit = std::bind_front(admit, std::ref(quotas_));
      options.dynamic_connections_max = &client_connections_max_;
      options.is_shared_with_nodes = !has_inter_broker_listener;
    }
    if (metrics::Collector* collector = metrics_.collector())
      options.tally_of = std::bind_front(&metrics::Collector::request_tally, collector);
    net::RequestSink& sink = security_.doors().guard(options, of_controllers ? controller_router_ : router_);
    auto socket = std::make_unique<net::Listener>(
        std::move(options), node().environment->acceptor(address.host, address.port, reactors), reactors,
        sink);
    TRY(of_controllers ? socket->start() : socket->listen());
    log.info("Listening on {}://{}:{}", address.name, address.host.empty() ? "*" : address.host,
             socket->port());
    (of_controllers ? controller_listeners_ : broker_listeners_).push_back(std::move(socket));
  }
  return {};
}

aio::Task<base::Result<>> ListenerSubsystem::bind_broker_listeners() {
  co_return co_await aio::run_on(node().control(), node().environment->accepting(),
                                 [this] { return listen(false, node().environment->lanes()); });
}

aio::Task<> ListenerSubsystem::accept_clients() {
  co_await aio::run_on(node().control(), node().environment->accepting(), [this] {
    for (const auto& listener : broker_listeners_) listener->accept();
    return true;
  });
}

void ListenerSubsystem::disconnect_clients(bool spares_marked) {
  if (!node().is_ready) return;  // Another reactor may still be adding listeners.
  for (const auto& listener : broker_listeners_) listener->disconnect_all(spares_marked);
}

aio::Task<> ListenerSubsystem::stop_broker_listeners() {
  for (const auto& listener : broker_listeners_)
    co_await aio::call_on(node().control(), node().environment->accepting(),
                          [&] { return listener->stop(); });
}

aio::Task<> ListenerSubsystem::stop_controller_listeners() {
  for (const auto& listener : controller_listeners_) co_await listener->stop();
}

void ListenerSubsystem::write_metrics(base::Exposition& out) const {
  for (const auto* listeners : {&controller_listeners_, &broker_listeners_}) {
    if (listeners == &broker_listeners_ && !node().is_ready)
      continue;  // Another reactor may be adding to them.
    for (const auto& listener : *listeners)
      out.add(connections, static_cast<double>(listener->connection_count()), {listener->name()});
  }
}

}  // namespace penstock::server
