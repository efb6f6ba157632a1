// Opens the backup service, and applies what backups and restores on any broker require of this one.
#include <utility>

#include "base/metrics.h"
#include "broker/remote/backup/cluster_state.h"
#include "broker/remote/manager/counters.h"
#include "broker/replication/restored_append.h"
#include "broker/server/broker_parts.h"
#include "broker/server/env/logger.h"
#include "kafka/objects/store_factory.h"

namespace penstock::server {

namespace {

base::Gauge restore_pending(
    "penstock_restore_pending",
    "1 while this broker rejects producers and consumers until a restore has completed.");

}  // namespace

void Broker::Parts::open_backups(const kafka::StoreFactory& factory) {
  aio::Reactor& lane = *environment->lanes().front();
  const auto is_paused = [this, &lane] { return backup_guards.is_compaction_held(lane.now()); };
  backups = std::make_unique<Backups>(
      environment->control(),
      backup::BackupService::Parts{.reactor = lane,
                                   .images = metadata->images(),
                                   .configs = *config_view,
                                   .random = environment->random(),
                                   .own_store = open_store(factory, lane),
                                   .root_store = open_store(factory.without_prefix(), lane),
                                   .own_prefix = factory.prefix(),
                                   .self = kafka::NodeId(metadata_config.node_id()),
                                   .cluster_id = logs->meta().cluster_id,
                                   .is_restore_required = backup_config.is_restore_required(),
                                   .count_store_errors = remote::store_error_count,
                                   .is_compaction_paused = is_paused},
      make_links("backup"), make_links(replication::kRestoreClient));
}

void Broker::Parts::follow_restore(const metadata::MetadataImage& image) {
  const bool rejects = backup::restore_status(image, backup_config.is_restore_required()).rejects_clients();
  if (rejects == backup_guards.is_restoring()) return;
  backup_guards.set_restoring(rejects);
  restore_pending.set(rejects ? 1 : 0);
  if (rejects) {
    log.info("Rejecting producers and consumers until a restore has completed");
  } else {
    log.info("Accepting producers and consumers, because no restore is pending");
  }
}

// A broker confirms the hold of commits, so the other hold must already be in effect by then.
void Broker::Parts::follow_holds(const metadata::MetadataImage& image) {
  const base::MonoTime now = environment->control().now();
  backup_guards.hold_compaction(backup::live_hold(image, backup::kCompactionHold), now,
                                backup::kCompactionHoldLease);
  backup_guards.hold_commits(backup::live_hold(image, backup::kCommitHold), now, backup::kCommitHoldLease);
}

aio::Task<net::HttpReply> Broker::Parts::answer_backups(net::HttpRequest request) {
  if (auto refused = admin_api->access().refuse(request)) co_return std::move(*refused);
  if (!backups) co_return Backups::answer_without_store(request);
  co_return co_await backups->answer(std::move(request), is_ready);
}

}  // namespace penstock::server
