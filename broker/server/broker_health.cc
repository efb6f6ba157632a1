// Connects the health reporter to the parts of the broker that it measures.
#include <cstddef>

#include "base/aio/cross_reactor.h"
#include "broker/server/broker_parts.h"

namespace penstock::server {

namespace {

aio::Task<bool> stop_reporter(health::Reporter& reporter) {
  co_await reporter.stop();
  co_return true;
}

}  // namespace

void Broker::Parts::open_health() {
  if (metadata->health() == nullptr) return;
  health_transport = redirects.wrap(doors.transport(environment->health(), Doors::To::kControllers));
  health_reporter = std::make_unique<health::Reporter>(health::Reporter::Parts{
      .reactor = environment->health(),
      .transport = *health_transport,
      .control = environment->control(),
      .sink = *metadata->health(),
      .lanes = is_broker ? environment->lanes() : std::vector<aio::Reactor*>(),
      .self = kafka::NodeId(metadata_config.node_id()),
      .overdue_fetches = [this](std::size_t lane) { return replicas->overdue_fetches(lane); },
      .disk_activity = [this] { return environment->disk_activity(); },
      .disconnect_clients =
          [this] {
            if (!is_ready) return;  // Another reactor may still be adding listeners.
            for (const auto& socket : sockets) socket->disconnect_all();
          }});
}

void Broker::Parts::start_health() {
  if (health_reporter) environment->health().post([this] { health_reporter->start(); });
}

aio::Task<> Broker::Parts::stop_health() {
  if (!health_reporter) co_return;
  co_await aio::call_on(environment->control(), environment->health(),
                        [this] { return stop_reporter(*health_reporter); });
}

}  // namespace penstock::server
