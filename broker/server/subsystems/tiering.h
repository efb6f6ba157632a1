// Tiered storage. Its functions do nothing unless remote.log.storage.system.enable is set.
#pragma once

#include <memory>

#include "broker/server/subsystems/membership.h"
#include "broker/server/subsystems/object_storage.h"
#include "broker/server/subsystems/transfers.h"
#include "broker/tiering/tiered_storage.h"

namespace penstock::server {

class TieringSubsystem final : public Subsystem {
 public:
  TieringSubsystem(NodeContext& context, ReplicationSubsystem& replication, MembershipSubsystem& membership,
                   ObjectStorageSubsystem& objects, TransferSubsystem& transfers)
      : Subsystem(context, Role::kBroker, {&config_}),
        replication_(replication),
        membership_(membership),
        objects_(objects),
        transfers_(transfers) {}

  base::Result<> validate() override;
  base::Result<> open() override;
  void reconfigure(const base::Properties& in_effect) override;
  // Call it before the metadata log is replayed.
  aio::Task<> watch_deleted_topics();
  aio::Task<> start();
  aio::Task<> stop();

 private:
  aio::Task<base::Result<>> sync_cluster_metadata();

  ReplicationSubsystem& replication_;
  MembershipSubsystem& membership_;
  ObjectStorageSubsystem& objects_;
  TransferSubsystem& transfers_;
  remote::TieredStorageConfig config_;
  std::unique_ptr<peers::BrokerLinks> read_links_;
  std::unique_ptr<peers::BrokerLinks> write_links_;
  std::unique_ptr<remote::TieredStorage> storage_;
};

}  // namespace penstock::server
