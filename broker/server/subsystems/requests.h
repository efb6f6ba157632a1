// What the request handlers share: their configs, request memory, the mutation quota and the request log.
#pragma once

#include <memory>

#include "broker/handlers/config.h"
#include "broker/handlers/request_log.h"
#include "broker/handlers/topics/mutation_quota.h"
#include "broker/net/memory_gate.h"
#include "broker/server/subsystems/subsystem.h"

namespace penstock::server {

class RequestSubsystem final : public Subsystem {
 public:
  explicit RequestSubsystem(NodeContext& context) : Subsystem(context, Role::kAny, {&config_}) {}

  base::Result<> validate() override;
  base::Result<> open() override;
  void fit_to_memory() override;
  void add_routes(AdminRoutes& routes) override;
  void write_metrics(base::Exposition& out) const override;

  // Controller listeners have their own memory, so that votes and heartbeats wait for no client.
  const std::shared_ptr<net::ListenerMemory>& memory(bool of_controllers) const {
    return of_controllers ? controller_memory_ : memory_;
  }

 private:
  handlers::HandlerConfig config_;
  std::shared_ptr<net::ListenerMemory> memory_;
  std::shared_ptr<net::ListenerMemory> controller_memory_;
  std::unique_ptr<handlers::MutationQuotas> mutations_;
  handlers::RequestLog log_;
};

}  // namespace penstock::server
