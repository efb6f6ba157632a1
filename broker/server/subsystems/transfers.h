// The memory budget that this broker's mirrors, backups, restores and remote reads share.
#pragma once

#include <optional>

#include "broker/server/config/transfer_config.h"
#include "broker/server/subsystems/subsystem.h"

namespace penstock::server {

class TransferSubsystem final : public Subsystem {
 public:
  explicit TransferSubsystem(NodeContext& context) : Subsystem(context, Role::kBroker, {&config_}) {}

  base::Result<> open() override;
  void fit_to_memory() override;
  void write_metrics(base::Exposition& out) const override;

  // REQUIRES: it is open.
  transfer::Budget& budget() { return *budget_; }

 private:
  TransferConfig config_;
  std::optional<transfer::Budget> budget_;
};

}  // namespace penstock::server
