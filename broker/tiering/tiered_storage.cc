#include "broker/tiering/tiered_storage.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/aio/cross_reactor.h"
#include "base/aio/sleep.h"
#include "base/objects/check.h"
#include "base/saturating.h"
#include "broker/remote/object_names.h"
#include "broker/tiering/clone_detector.h"
#include "broker/tiering/counters.h"
#include "broker/tiering/logger.h"
#include "broker/tiering/reactor_tier.h"
#include "broker/tiering/store_owner.h"
#include "broker/tiering/tiering_tasks.h"

namespace penstock::remote {

namespace {

// The reactors share this many remote reads. Each gets at least the minimum, and the reads shrink instead.
constexpr std::size_t kRemoteReadsMax = 32;
constexpr std::size_t kRemoteReadsPerReactorMin = 1;
constexpr std::size_t kRemoteReadsBytesMax = 64 << 20;
// A smaller cache could not hold the runs that are being read.
constexpr std::size_t kReactorCacheBytesMin = 12 << 20;
// A shorter interval would occupy a core.
constexpr base::Duration kTaskIntervalMin = base::milliseconds(10);
constexpr base::Duration kMetadataLoadPause = base::milliseconds(200);
constexpr base::Duration kStoreCheckPause = base::seconds(30);

std::vector<MetadataTopic::Destination> destinations_of(replication::ReplicaManager& replicas,
                                                        std::vector<SegmentCatalog>& catalogs) {
  std::vector<MetadataTopic::Destination> destinations;
  for (std::size_t i = 0; i < catalogs.size(); ++i)
    destinations.push_back({&replicas.set(i).reactor(), &catalogs[i]});
  return destinations;
}

std::size_t cache_count(const TieredStorage::Parts& parts) {
  return std::clamp<std::size_t>(static_cast<std::size_t>(parts.config.cache_bytes()) / kReactorCacheBytesMin,
                                 1, parts.replicas.reactor_count());
}

ReactorTier::Limits tier_limits(const TieredStorage::Parts& parts) {
  const std::size_t reactors = parts.replicas.reactor_count();
  const std::size_t reads = std::max(kRemoteReadsMax / reactors, kRemoteReadsPerReactorMin);
  return {.cache_bytes = static_cast<std::size_t>(parts.config.cache_bytes()) / cache_count(parts),
          .reads_max = reads,
          .read_bytes_max = static_cast<std::int64_t>(kRemoteReadsBytesMax / (reactors * reads))};
}

// The sample has the manifest of the newest segment of up to two partitions.
base::Result<KnownUploads> uploads_in(const SegmentCatalog& catalog) {
  if (!catalog.is_complete())
    return base::fail(base::Errc::kUnavailable, "__remote_log_metadata is not completely loaded");
  KnownUploads uploads;
  for (const TopicIdPartition& partition : catalog.partitions()) {
    uploads.has_any = true;
    TRY_ASSIGN(const PartitionSegments* segments, catalog.segments_to_read(partition));
    if (segments->finished().empty()) continue;
    uploads.sample.push_back(object_name(*segments->finished().rbegin()->second, ObjectKind::kManifest));
    if (uploads.sample.size() == 2) break;
  }
  return uploads;
}

}  // namespace

struct TieredStorage::Shard {
  Shard(TieredStorage& owner, const Parts& parts, std::size_t index)
      : reactor(parts.replicas.set(index).reactor()),
        store(parts.open_store(reactor)),
        context{.self = parts.replicas.self(),
                .cluster_id = parts.cluster_id,
                .set = parts.replicas.set(index),
                .store = *store,
                .catalog = owner.catalogs_[index],
                .topic = owner.topic_,
                .images = parts.images,
                .random = parts.random,
                .budget = parts.budget,
                .limits = owner.limits_,
                .sync_cluster_metadata = parts.sync_cluster_metadata,
                .store_settle_time = parts.store_settle_time,
                .stopping = stopping.token(),
                .find_uploads = [&owner, this] { return owner.find_uploads(reactor); }},
        tier(context, tier_limits(parts),
             index < cache_count(parts) ? nullptr : &owner.shards_[index % cache_count(parts)]->tier),
        tasks(context),
        clones(context, parts.links.writes) {}

  aio::Reactor& reactor;
  aio::CancelSource stopping;
  const std::unique_ptr<objects::ObjectStore> store;
  TieringContext context;
  ReactorTier tier;
  TieringTasks tasks;
  CloneDetector clones;  // It runs only on the first reactor.
  aio::Gate gate;
};

TieredStorage::TieredStorage(Parts parts)
    : parts_(std::move(parts)),
      catalogs_(parts_.replicas.reactor_count()),
      topic_({parts_.config, parts_.images, parts_.controller, parts_.links,
              destinations_of(parts_.replicas, catalogs_)}) {
  reconfigure(parts_.config);
  for (std::size_t i = 0; i < catalogs_.size(); ++i) {
    shards_.push_back(std::make_unique<Shard>(*this, parts_, i));
    parts_.replicas.set(i).set_remote_tier(&shards_.back()->tier);
  }
}

TieredStorage::~TieredStorage() = default;

void TieredStorage::reconfigure(const TieredStorageConfig& config) {
  limits_.copy_quota.set_rate(config.copy_bytes_per_second());
  limits_.fetch_quota.set_rate(config.fetch_bytes_per_second());
}

aio::Task<> TieredStorage::watch(aio::Reactor& home) {
  for (const std::unique_ptr<Shard>& shard : shards_) {
    const auto subscribe = [&shard] {
      shard->tasks.watch_deleted_topics();
      return true;
    };
    co_await aio::run_on(home, shard->reactor, subscribe);
  }
}

aio::Task<> TieredStorage::start(aio::Reactor& home) {
  for (const std::unique_ptr<Shard>& shard : shards_) {
    const auto begin = [this, &shard] {
      const auto interval =
          std::max<base::Duration>(base::saturating_ms(parts_.config.interval_ms()), kTaskIntervalMin);
      shard->tasks.start(interval);
      if (shard != shards_.front()) return true;
      topic_.start();
      aio::spawn(shard->gate, "object store check", check_store());
      aio::spawn(shard->gate, "clone detector", shard->clones.run(interval));
      return true;
    };
    co_await aio::run_on(home, shard->reactor, begin);
  }
}

aio::Task<base::Result<KnownUploads>> TieredStorage::find_uploads(aio::Reactor& here) {
  KnownUploads all;
  for (const std::unique_ptr<Shard>& shard : shards_) {
    CO_TRY_ASSIGN(const KnownUploads found, co_await aio::run_on(here, shard->reactor, [&shard] {
                    return uploads_in(shard->context.catalog);
                  }));
    all.has_any |= found.has_any;
    all.sample.insert(all.sample.end(), found.sample.begin(), found.sample.end());
  }
  co_return all;
}

// Until the metadata is loaded, it is not known whether this cluster is a copy. If the metadata topic cannot
// be created or read, that is logged elsewhere.
aio::Task<base::Result<KnownUploads>> TieredStorage::wait_for_uploads(Shard& shard) {
  while (true) {
    auto found = co_await find_uploads(shard.reactor);
    if (found) co_return found;
    CO_TRY(co_await aio::sleep_for(shard.reactor, kMetadataLoadPause, shard.stopping.token()));
  }
}

// The broker starts whatever the outcome is, because producers and tail consumers do not need the store.
aio::Task<> TieredStorage::check_store() {
  Shard& shard = *shards_.front();
  do {
    objects::ObjectStore& store = *shard.store;
    const aio::CancelToken stopping = shard.stopping.token();
    const auto writable = counted(co_await objects::check_writable(store, parts_.random, stopping));
    base::Result<std::optional<std::string>> owned;
    if (writable)
      owned = co_await check_store_owner(store, parts_.cluster_id, stopping,
                                         [&] { return wait_for_uploads(shard); });
    if (stopping.is_cancelled()) break;
    if (!writable) {
      logger.error("Tiered storage cannot use {} ({}): {}. Segments stay on the disk until it can.",
                   store.location(), objects::fault_name(writable.error().fault()), writable.error().what());
    } else if (!owned) {
      logger.error("Tiered storage cannot use {}: {}", store.location(), owned.error().what());
    } else {
      logger.info("Tiered storage uses {}", store.location());
      break;
    }
  } while (co_await aio::sleep_for(shard.reactor, kStoreCheckPause, shard.stopping.token()));
}

aio::Task<> TieredStorage::begin_stop(aio::Reactor& home) {
  limits_.uploads.close();
  limits_.deletions.close();
  // The first reactor is last, so that the others do not report the end of the metadata topic as a failure.
  for (const std::unique_ptr<Shard>& shard : std::views::reverse(shards_)) {
    const auto cancel = [this, &shard] {
      shard->stopping.cancel();
      if (shard == shards_.front()) topic_.begin_stop();
      return true;
    };
    co_await aio::run_on(home, shard->reactor, cancel);
  }
}

aio::Task<bool> TieredStorage::stop_shard(Shard& shard) {
  if (&shard == shards_.front().get()) co_await topic_.stop();
  co_await shard.gate.close();
  co_await shard.tasks.stop();
  co_await shard.tier.stop();
  co_return true;
}

aio::Task<> TieredStorage::stop(aio::Reactor& home) {
  for (const std::unique_ptr<Shard>& shard : shards_) {
    const auto finish = [this, &shard] { return stop_shard(*shard); };
    co_await aio::call_on(home, shard->reactor, finish);
  }
}

}  // namespace penstock::remote
