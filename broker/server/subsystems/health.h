// Reports this node's health to the voters, reacts to network faults, and serves /healthz.
#pragma once

#include <atomic>
#include <memory>

#include "broker/handlers/records/refresh_prompts.h"
#include "broker/health/config.h"
#include "broker/health/reporter.h"
#include "broker/server/admin/reactor_pulse.h"
#include "broker/server/subsystems/isolation_watch.h"
#include "broker/server/subsystems/listeners.h"

namespace penstock::server {

class HealthSubsystem final : public Subsystem {
 public:
  HealthSubsystem(NodeContext& context, SecuritySubsystem& security, ListenerSubsystem& listeners)
      : Subsystem(context, Role::kAny, {&config_}), security_(security), listeners_(listeners) {}

  base::Result<> open() override;
  void add_routes(AdminRoutes& routes) override;
  void write_metrics(base::Exposition& out) const override;
  void reconfigure(const base::Properties& in_effect) override;
  void after_image(const metadata::MetadataImage& image) override;
  void start();
  void begin_shutdown();
  aio::Task<> stop();

 private:
  void add_broker_parts(health::Reporter::Parts& parts);
  health::Reporter::LaneReport check_lane(std::size_t lane, const health::Response& requests);
  void add_marks(health::Report& report, std::int64_t voters_version);
  void confirm_marks(std::int64_t version);
  void prompt_clients(kafka::NodeId silent);
  aio::Task<net::HttpReply> check();

  SecuritySubsystem& security_;
  ListenerSubsystem& listeners_;
  health::HealthConfig config_;
  std::unique_ptr<aio::Transport> transport_;
  std::unique_ptr<aio::Transport> broker_transport_;
  std::unique_ptr<health::PeerProber> prober_;  // It is null unless a broker has a reporter.
  health::PeerProber::Peers peers_;
  std::atomic<kafka::Offset> applied_offset_ = kafka::kNoOffset;
  IsolationWatch isolation_{node(),
                            [this](bool spares_marked) { listeners_.disconnect_clients(spares_marked); }};
  handlers::RefreshPrompts prompts_;
  bool prompts_clients_ = true;
  std::unique_ptr<health::Reporter> reporter_;  // It is null unless fast failover is enabled.
  std::unique_ptr<ReactorPulse> pulse_;
};

}  // namespace penstock::server
