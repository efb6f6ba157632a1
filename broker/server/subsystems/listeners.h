// The Kafka listeners, with their connection limits and request routers.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "broker/net/listener.h"
#include "broker/server/dispatch/request_router.h"
#include "broker/server/subsystems/metrics.h"
#include "broker/server/subsystems/requests.h"

namespace penstock::server {

class ListenerSubsystem final : public Subsystem {
 public:
  ListenerSubsystem(NodeContext& context, SecuritySubsystem& security, RequestSubsystem& requests,
                    MetricsSubsystem& metrics)
      : Subsystem(context, Role::kAny), security_(security), requests_(requests), metrics_(metrics) {}

  base::Result<> validate() override;
  base::Result<> open() override;
  void reconfigure(const base::Properties& in_effect) override;
  void write_metrics(base::Exposition& out) const override;

  // Binds each port for a moment, so that a start can be refused before it has written anything.
  aio::Task<base::Result<>> check_ports();
  // These run on the control reactor, so that no busy partition delays a vote or a heartbeat.
  base::Result<> start_controller_listeners() { return listen(true, {&node().control()}); }
  aio::Task<> stop_controller_listeners();
  // Binds the ports. Connections wait in the backlog until accept_clients().
  aio::Task<base::Result<>> bind_broker_listeners();
  aio::Task<> accept_clients();
  aio::Task<> stop_broker_listeners();
  // Any thread may call this. See net::Channel::set_spared() for `spares_marked`.
  void disconnect_clients(bool spares_marked);

 private:
  // Call it on the reactor that accepts.
  base::Result<> listen(bool of_controllers, const std::vector<aio::Reactor*>& reactors);

  SecuritySubsystem& security_;
  RequestSubsystem& requests_;
  MetricsSubsystem& metrics_;
  security::ConnectionQuotas quotas_{security_.quota_config(), security_.quotas()};
  std::atomic<std::size_t> client_connections_max_ = 0;  // This is the current max.connections.
  RequestRouter router_{node().services, &security_.quotas(), &node().is_isolated, &node().has_lost_session};
  handlers::Services controller_services_;
  RequestRouter controller_router_{controller_services_};
  std::vector<std::unique_ptr<net::Listener>> broker_listeners_;
  std::vector<std::unique_ptr<net::Listener>> controller_listeners_;
};

}  // namespace penstock::server
