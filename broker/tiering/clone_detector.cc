#include "broker/tiering/clone_detector.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "base/text.h"
#include "broker/peers/cluster_client.h"
#include "broker/tiering/config.h"
#include "broker/tiering/counters.h"
#include "broker/tiering/logger.h"

namespace penstock::remote {

namespace {

// Some stores report the times of objects in seconds.
constexpr base::Duration kHeartbeatIntervalMin = base::seconds(1);
constexpr base::Duration kHeartbeatIntervalMax = base::seconds(60);
constexpr int kIntervalsUntilDead = 5;
constexpr std::string_view kCandidateSuffix = ".candidate";
// A broker that has been replaced can still complete one write.
constexpr int kChangesUntilAlive = 2;
constexpr base::Duration kCloneRecordTimeout = base::seconds(10);

bool is_recorded_clone(const TieringContext& context) {
  return peers::cluster_config(*context.images.current(), kCloneLocation) == context.store.location();
}

// A heartbeat's key ends with INCARNATION.SECONDS, or with INCARNATION.SECONDS.candidate.
struct Heartbeat {
  std::string key;
  std::int64_t modified_ms = 0;
  base::Duration interval{};
};
struct Heartbeats {
  bool is_owner = false;            // This broker writes its heartbeat as the owner.
  std::vector<Heartbeat> rivals{};  // Their brokers are not registered in this cluster.
};

Heartbeats sort_heartbeats(const TieringContext& context, const OwnerObjects& listed) {
  const std::string prefix = heartbeat_key(context.cluster_id, "");
  const metadata::ImagePtr image = context.images.current();
  std::set<std::string, std::less<>> registered;
  for (const auto& [id, broker] : image->brokers()) registered.insert(broker->incarnation_id.to_string());
  const metadata::BrokerRegistration* self = image->broker(context.self);
  Heartbeats sorted;
  for (const auto& [key, modified_ms] : listed.heartbeats) {
    if (!key.starts_with(prefix)) continue;
    const auto parts = base::split(std::string_view(key).substr(prefix.size()), '.');
    if (parts.size() < 2) continue;
    int seconds = 0;
    std::from_chars(parts[1].begin(), parts[1].end(), seconds);
    if (registered.contains(parts[0])) {
      sorted.is_owner |=
          self != nullptr && parts[0] == self->incarnation_id.to_string() && !key.ends_with(kCandidateSuffix);
    } else {
      sorted.rivals.push_back(
          {key, modified_ms,
           std::clamp<base::Duration>(base::seconds(seconds), kHeartbeatIntervalMin, kHeartbeatIntervalMax)});
    }
  }
  return sorted;
}

// An owner is not disturbed by a clone that has yet to find out what it is.
bool is_harmless(const Heartbeats& all, const Heartbeat& rival) {
  return all.is_owner && rival.key.ends_with(kCandidateSuffix);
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
  const Heartbeats all = sort_heartbeats(context, listed);
  if (std::ranges::all_of(all.rivals, [&](const Heartbeat& rival) { return is_harmless(all, rival); }))
    co_return base::Result<>{};
  co_return base::fail(base::Errc::kConflict, "another cluster with the same ID may be running");
}

aio::Task<> CloneDetector::run(base::Duration task_interval) {
  interval_ = std::chrono::ceil<std::chrono::seconds>(2 * std::min(task_interval, kHeartbeatIntervalMax / 2));
  do {
    // Uploads and deletions report a store that fails.
    if (const base::Result<> checked = co_await check(); !checked)
      logger.debug("Failed to check for a clone of this cluster: {}", checked.error().what());
  } while (co_await aio::sleep_for(context_.reactor(), interval_, context_.stopping));
}

aio::Task<base::Result<>> CloneDetector::check() {
  if (is_recorded_clone(context_)) {
    rivals_.clear();
    if (last_heartbeats_ == 0) co_return base::Result<>{};
    --last_heartbeats_;
    co_return co_await write_heartbeat(false);
  }
  CO_TRY_ASSIGN(const OwnerObjects listed, co_await list_owner_objects(context_.store, context_.stopping));
  if (!listed.has_claim_of(context_.cluster_id)) co_return base::Result<>{};
  // After this, every broker of this cluster that wrote a listed heartbeat is registered or was replaced.
  CO_TRY(co_await context_.sync_cluster_metadata(context_.reactor()));
  const Heartbeats all = sort_heartbeats(context_, listed);
  std::erase_if(rivals_, [&](const auto& entry) { return !listed.heartbeats.contains(entry.first); });
  bool is_in_doubt = false;
  for (const Heartbeat& rival : all.rivals) {
    Sighting& seen = rivals_.try_emplace(rival.key, Sighting{rival.modified_ms}).first->second;
    if (std::exchange(seen.modified_ms, rival.modified_ms) != rival.modified_ms) {
      seen.unchanged_for = {};
      if (!is_harmless(all, rival) && ++seen.changes >= kChangesUntilAlive) CO_TRY(co_await record_clone());
    }
    if (seen.unchanged_for >= kIntervalsUntilDead * rival.interval) {
      CO_TRY(counted(co_await context_.store.remove(rival.key, context_.stopping)));
    } else {
      seen.unchanged_for += interval_;
      is_in_doubt = true;
    }
  }
  co_return co_await write_heartbeat(!is_recorded_clone(context_) && (all.is_owner || !is_in_doubt));
}

aio::Task<base::Result<>> CloneDetector::write_heartbeat(bool is_owner) {
  const metadata::ImagePtr image = context_.images.current();
  const metadata::BrokerRegistration* self = image->broker(context_.self);
  if (self == nullptr) co_return base::Result<>{};
  const std::string key =
      fmt::format("{}.{}{}", heartbeat_key(context_.cluster_id, self->incarnation_id.to_string()),
                  interval_ / base::seconds(1), is_owner ? "" : kCandidateSuffix);
  CO_TRY(counted(co_await context_.store.put(key, base::as_bytes(key), context_.stopping)));
  if (!written_.empty() && written_ != key)
    CO_TRY(counted(co_await context_.store.remove(written_, context_.stopping)));
  written_ = key;
  co_return base::Result<>{};
}

aio::Task<base::Result<>> CloneDetector::record_clone() {
  const peers::ClusterClient cluster(context_.reactor(), links_, kCloneRecordTimeout, context_.stopping);
  peers::ClusterClient::ConfigChanges changes = {{std::string(kCloneLocation), context_.store.location()}};
  if (is_recorded_clone(context_)) co_return base::Result<>{};
  last_heartbeats_ = kChangesUntilAlive + 1;
  logger.error("Tiered storage is restricted, because {}", clone_explanation(context_));
  co_return co_await cluster.set_cluster_configs(std::move(changes));
}

}  // namespace penstock::remote
