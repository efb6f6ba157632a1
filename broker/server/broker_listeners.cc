// The listeners of a broker, with what stands before them: doors and quotas.
#include <algorithm>
#include <utility>

#include "base/metrics.h"
#include "base/open_files.h"
#include "base/saturating.h"
#include "broker/server/broker_parts.h"
#include "broker/server/env/logger.h"

namespace penstock::server {

namespace {

base::Counter over_limit(
    "penstock_connections_refused_total",
    "Connections rejected because their IP address exceeded its connection limit or connection rate quota.");
// One of so many files may be a connection; the rest is for logs (ReplicaManager) and whatever else.
constexpr std::size_t kFilesPerConnection = 4;

net::Admission admit(security::ConnectionQuotas& quotas, const std::string& host, base::MonoTime now) {
  auto place = quotas.enter(host, now);
  if (place) return {.place = std::move(*place), .pause = quotas.pause(now)};
  over_limit.add();
  log.info("Rejected connection from {}: {}", host, place.error().what());
  return {};
}

}  // namespace

bool Broker::Parts::is_key_of_listener(std::string_view key) const {
  return std::ranges::any_of(listeners.protocols,
                             [key](const auto& entry) { return is_key_of_door(entry.first, key); });
}

base::Result<> Broker::Parts::open_doors() {
  auto find = [this](const std::string& user, kafka::ScramMechanism mechanism) {
    const metadata::ImagePtr image = metadata->images().current();
    const kafka::ScramCredential* found = image->find_scram(user, mechanism);
    return found == nullptr ? std::nullopt : std::optional(*found);
  };
  return doors.open(*environment, {.find = std::move(find)});
}

std::vector<metadata::Endpoint> Broker::Parts::endpoints(bool of_controllers) const {
  std::vector<metadata::Endpoint> found;
  for (const ListenerAddress& at : listeners.advertised) {
    if (is_controller_listener(at.name) != of_controllers) continue;
    found.push_back({.name = at.name,
                     .host = at.host,
                     .port = at.port,
                     .security_protocol = std::to_underlying(listeners.protocols.at(at.name))});
  }
  return found;
}

void Broker::Parts::set_connection_limits(const base::Properties& in_effect) {
  const auto apply = [&]() -> base::Result<> {
    ServerConfig server_now;
    security::QuotaConfig quotas_now;
    TRY(server_now.load(in_effect));
    client_connections_max = static_cast<std::size_t>(server_now.connections_max());
    TRY(quotas_now.load(in_effect));
    return connection_quotas.reconfigure(quotas_now);
  };
  if (const auto applied = apply(); !applied)
    log.error("Failed to apply connection limits; keeping the previous ones: {}", applied.error().what());
}

aio::Task<base::Result<>> Broker::Parts::wait_for_own_endpoints() {
  if (redirects.advertises_original(*metadata->images().current()))
    log.info("Client listeners stay closed until no unfenced broker has an endpoint of the original cluster");
  while (!is_start_given_up && redirects.advertises_original(*metadata->images().current()))
    co_await publisher->wait_applied(kafka::Offset(publisher->applied().value() + 1));
  co_return check_start_wanted();
}

base::Result<> Broker::Parts::start_listeners(bool of_controllers,
                                              const std::vector<aio::Reactor*>& reactors) {
  for (const ListenerAddress& address : listeners.bound) {
    if (is_controller_listener(address.name) != of_controllers) continue;
    net::ListenerOptions options;
    options.name = address.name;
    options.limits.frame_bytes_max = server.request_bytes_max();
    options.memory = of_controllers ? controller_memory : memory;
    options.connections_max = base::open_files_max() / kFilesPerConnection / listeners.bound.size();
    if (of_controllers) {
      options.limits.frame_bytes_max = std::min(server.request_bytes_max(), kControllerFrameBytesMax);
    }
    if (server.connections_idle_max_ms() >= 0)
      options.idle_max = base::saturating_ms(server.connections_idle_max_ms());
    // Where brokers have a listener beside that of clients, no limit keeps a follower out.
    const bool is_of_brokers = address.name == inter_broker_listener(server) && endpoints(false).size() > 1;
    if (!of_controllers && !is_of_brokers) {
      options.admit = std::bind_front(admit, std::ref(connection_quotas));
      options.dynamic_connections_max = &client_connections_max;
    } else {
      // A dynamic limit that is too low must not cut off the quorum, through which it is corrected.
      options.connections_max =
          std::min(options.connections_max, static_cast<std::size_t>(server.connections_max()));
    }
    if (collector) options.tally_of = std::bind_front(&metrics::Collector::request_tally, collector.get());
    net::RequestSink& sink = doors.guard(options, of_controllers ? *controller_router : *router);
    auto socket = std::make_unique<net::Listener>(
        std::move(options), environment->acceptor(address.host, address.port, reactors), reactors, sink);
    TRY(of_controllers ? socket->start() : socket->listen());
    log.info("Listening on {}://{}:{}", address.name, address.host.empty() ? "*" : address.host,
             socket->port());
    (of_controllers ? controller_sockets : sockets).push_back(std::move(socket));
  }
  return {};
}

}  // namespace penstock::server
