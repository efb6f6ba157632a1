// Counts the broker's traffic, and knows the zones of its clients.
#pragma once

#include <memory>

#include "broker/server/subsystems/subsystem.h"
#include "broker/traffic/account.h"
#include "broker/traffic/config.h"

namespace penstock::server {

class TrafficSubsystem final : public Subsystem {
 public:
  explicit TrafficSubsystem(NodeContext& context) : Subsystem(context, Role::kBroker, {&config_}) {}

  base::Result<> open() override;
  void reconfigure(const base::Properties& in_effect) override;
  void write_metrics(base::Exposition& out) const override;
  aio::Task<> start() { return account_->start(); }
  aio::Task<> stop() { return account_->stop(); }

 private:
  traffic::TrafficConfig config_;
  traffic::ClientZones zones_;
  std::unique_ptr<traffic::Account> account_;
};

}  // namespace penstock::server
