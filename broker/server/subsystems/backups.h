// This broker's backup jobs, and what a backup or a restore on any broker requires of this one.
#pragma once

#include <memory>

#include "broker/backup/backup_service.h"
#include "broker/backup/config.h"
#include "broker/handlers/backup_guards.h"
#include "broker/server/subsystems/backup_describer.h"
#include "broker/server/subsystems/object_storage.h"
#include "broker/server/subsystems/replication.h"
#include "broker/server/subsystems/tiering_store_check.h"
#include "broker/server/subsystems/transfers.h"

namespace penstock::server {

class BackupSubsystem final : public Subsystem {
 public:
  BackupSubsystem(NodeContext& context, ReplicationSubsystem& replication, ObjectStorageSubsystem& objects,
                  TransferSubsystem& transfers)
      : Subsystem(context, Role::kBroker, {&config_}),
        replication_(replication),
        objects_(objects),
        transfers_(transfers) {}

  base::Result<> open() override;
  void add_routes(AdminRoutes& routes) override;
  void before_image(const metadata::MetadataImage& image) override;
  void after_image(const metadata::MetadataImage& image) override;
  void write_metrics(base::Exposition& out) const override;
  void start();
  aio::Task<> stop();

 private:
  // These run on the service's reactor.
  aio::Task<net::HttpReply> describe_store(net::HttpRequest request);
  aio::Task<net::HttpReply> describe_backups(net::HttpRequest request);
  aio::Task<net::HttpReply> set_pinned(net::HttpRequest request);
  aio::Task<net::HttpReply> describe_contents(net::HttpRequest request);
  aio::Task<net::HttpReply> answer_jobs(net::HttpRequest request);
  aio::Task<> stop_service();

  ReplicationSubsystem& replication_;
  ObjectStorageSubsystem& objects_;
  TransferSubsystem& transfers_;
  backup::BackupConfig config_;
  handlers::BackupGuards guards_;
  std::unique_ptr<peers::BrokerLinks> backup_links_;
  std::unique_ptr<peers::BrokerLinks> restore_links_;
  std::unique_ptr<backup::BackupService> service_;    // It is null without an object store.
  std::unique_ptr<BackupDescriber> describer_;        // It exists if the service does.
  std::unique_ptr<TieringStoreCheck> tiering_check_;  // It exists if backups have their own store.
};

}  // namespace penstock::server
