// This broker's part of the cluster's mirrors. It runs nothing until the cluster has one.
#pragma once

#include <memory>

#include "broker/mirror/config.h"
#include "broker/server/subsystems/replication.h"
#include "broker/server/subsystems/transfers.h"

namespace penstock::mirror {
class MirrorService;
}

namespace penstock::server {

class MirrorSubsystem final : public Subsystem {
 public:
  MirrorSubsystem(NodeContext& context, ReplicationSubsystem& replication, TransferSubsystem& transfers);
  ~MirrorSubsystem() override;

  base::Result<> open() override { return {}; }
  void write_metrics(base::Exposition& out) const override;
  void after_image(const metadata::MetadataImage& image) override;
  void start();
  aio::Task<> stop();

 private:
  aio::Task<> stop_service();

  ReplicationSubsystem& replication_;
  TransferSubsystem& transfers_;
  mirror::MirrorConfig config_;
  bool may_run_ = false;
  std::unique_ptr<peers::BrokerLinks> links_;
  std::unique_ptr<aio::Transport> sockets_;
  std::unique_ptr<mirror::MirrorService> service_;
};

}  // namespace penstock::server
