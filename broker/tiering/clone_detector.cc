#include "broker/tiering/clone_detector.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "broker/peers/cluster_client.h"
#include "broker/tiering/config.h"
#include "broker/tiering/counters.h"
#include "broker/tiering/logger.h"

namespace penstock::remote {

namespace {

// Some stores report the times of objects in seconds.
constexpr base::Duration kHeartbeatIntervalMin = base::seconds(1);
constexpr base::Duration kHeartbeatIntervalMax = base::seconds(60);
constexpr int kUnchangedChecksUntilDead = 5;
// A broker that has been replaced can still complete one write.
constexpr int kChangesUntilAlive = 2;
constexpr base::Duration kCloneRecordTimeout = base::seconds(10);

bool is_recorded_clone(const TieringContext& context) {
  return peers::cluster_config(*context.images.current(), kCloneLocation) == context.store.location();
}

std::map<std::string, std::int64_t> unregistered_heartbeats(const TieringContext& context,
                                                            const OwnerObjects& listed) {
  const std::string prefix = heartbeat_key(context.cluster_id, "");
  auto heartbeats = listed.heartbeats;
  std::erase_if(heartbeats, [&](const auto& entry) { return !entry.first.starts_with(prefix); });
  const metadata::ImagePtr image = context.images.current();
  for (const auto& [id, broker] : image->brokers())
    heartbeats.erase(prefix + broker->incarnation_id.to_string());
  return heartbeats;
}

std::string clone_explanation(const TieringContext& context) {
  return fmt::format(
      "this cluster is a clone of another that uses {} with the same cluster ID, so it deletes no segments "
      "there. Give it its own prefix. To take over this one instead, stop the other cluster permanently and "
      "delete this cluster's dynamic broker default {}",
      context.store.location(), kCloneLocation);
}

}  // namespace

aio::Task<base::Result<>> check_not_clone(const TieringContext& context) {
  CO_TRY_ASSIGN(const OwnerObjects listed, co_await list_owner_objects(context.store, context.stopping));
  if (is_recorded_clone(context))
    co_return base::fail(base::Errc::kPermissionDenied, clone_explanation(context));
  if (unregistered_heartbeats(context, listed).empty()) co_return base::Result<>{};
  co_return base::fail(base::Errc::kConflict, "another cluster with the same ID may be running");
}

aio::Task<> CloneDetector::run(base::Duration task_interval) {
  const base::Duration interval =
      std::max(2 * std::min(task_interval, kHeartbeatIntervalMax / 2), kHeartbeatIntervalMin);
  do {
    // Uploads and deletions report a store that fails.
    if (const base::Result<> checked = co_await check(); !checked)
      logger.debug("Failed to check for a clone of this cluster: {}", checked.error().what());
  } while (co_await aio::sleep_for(context_.reactor(), interval, context_.stopping));
}

aio::Task<base::Result<>> CloneDetector::check() {
  if (is_recorded_clone(context_)) {
    unregistered_.clear();
    co_return base::Result<>{};
  }
  CO_TRY_ASSIGN(const OwnerObjects listed, co_await list_owner_objects(context_.store, context_.stopping));
  if (!listed.has_claim_of(context_.cluster_id)) co_return base::Result<>{};
  // After this, every broker of this cluster that wrote a listed heartbeat is registered or was replaced.
  CO_TRY(co_await context_.sync_cluster_metadata(context_.reactor()));
  const auto heartbeats = unregistered_heartbeats(context_, listed);
  std::erase_if(unregistered_, [&](const auto& entry) { return !heartbeats.contains(entry.first); });
  bool is_in_doubt = false;
  for (const auto& [key, modified_ms] : heartbeats) {
    Sighting& seen = unregistered_.try_emplace(key, Sighting{modified_ms}).first->second;
    if (std::exchange(seen.modified_ms, modified_ms) != modified_ms) {
      seen.unchanged_checks = 0;
      if (++seen.changes >= kChangesUntilAlive) co_return co_await record_clone();
    }
    if (++seen.unchanged_checks <= kUnchangedChecksUntilDead) {
      is_in_doubt = true;
    } else {
      CO_TRY(counted(co_await context_.store.remove(key, context_.stopping)));
    }
  }
  const metadata::ImagePtr image = context_.images.current();
  const metadata::BrokerRegistration* self = image->broker(context_.self);
  if (self == nullptr) co_return base::Result<>{};
  const std::string own = heartbeat_key(context_.cluster_id, self->incarnation_id.to_string());
  // A broker that already has a heartbeat keeps it alive while its peers restart.
  if (is_in_doubt && !listed.heartbeats.contains(own)) co_return base::Result<>{};
  CO_TRY(counted(co_await context_.store.put(own, base::as_bytes(own), context_.stopping)));
  co_return base::Result<>{};
}

aio::Task<base::Result<>> CloneDetector::record_clone() {
  const peers::ClusterClient cluster(context_.reactor(), links_, kCloneRecordTimeout, context_.stopping);
  peers::ClusterClient::ConfigChanges changes = {{std::string(kCloneLocation), context_.store.location()}};
  logger.error("Tiered storage is restricted, because {}", clone_explanation(context_));
  co_return co_await cluster.set_cluster_configs(std::move(changes));
}

}  // namespace penstock::remote
