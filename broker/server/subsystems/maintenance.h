// The log cleaner, and the scrubber that finds and repairs corrupt segments.
#pragma once

#include <memory>

#include "broker/maintenance/log_cleaner.h"
#include "broker/maintenance/log_scrubber.h"
#include "broker/server/subsystems/replication.h"

namespace penstock::server {

class MaintenanceSubsystem final : public Subsystem {
 public:
  MaintenanceSubsystem(NodeContext& context, ReplicationSubsystem& replication)
      : Subsystem(context, Role::kBroker, {&config_}), replication_(replication) {}

  base::Result<> open() override;
  void fit_to_memory() override;
  void reconfigure(const base::Properties& in_effect) override;
  void describe(nlohmann::ordered_json& broker) const override;
  void start();
  aio::Task<> stop();

  const replication::CleanerConfig& config() const { return config_; }

 private:
  ReplicationSubsystem& replication_;
  replication::CleanerConfig config_;
  base::Properties in_effect_;  // These include the dynamic broker configs.
  std::unique_ptr<replication::LogCleaner> cleaner_;
  std::unique_ptr<replication::LogScrubber> scrubber_;
};

}  // namespace penstock::server
