#include "broker/server/publish/metadata_publisher.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/aio/sleep.h"
#include "broker/coordinator/runtime/internal_topics.h"
#include "broker/health/demotion.h"
#include "broker/metadata/features.h"
#include "broker/server/env/logger.h"
#include "broker/server/publish/partition_coordinator_log.h"

namespace penstock::server {

namespace {

using metadata::ImageUpdate;
using replication::PartitionKey;

// How long an image is looked at before others on this reactor run: raft and heartbeats are among them.
constexpr base::Duration kTurnMax = base::milliseconds(5);

// Where the brokers reach each other, and which of them are in service.
replication::PeersPtr peers_of(const metadata::MetadataImage& image, const Viewer& viewer,
                               const std::string& listener) {
  auto peers = std::make_shared<replication::Peers>();
  const health::Causes demoted = health::demoted_brokers(image);
  const health::BrokerIds on_probation = health::brokers_on_probation(image);
  for (const auto& [id, broker] : image.brokers()) {
    replication::Peer& peer = peers->brokers[id];
    peer.epoch = broker->epoch;
    peer.is_active = broker->is_active();
    peer.rack = broker->rack;
    peer.is_on_probation = on_probation.contains(id);
    if (demoted.contains(id) && !peer.is_on_probation) peer.demotion_isr_min = health::kDemotionIsrMin;
    const metadata::Endpoint* endpoint = peer_endpoint(*broker, listener);
    if (endpoint == nullptr) continue;
    peer.host = endpoint->host;
    peer.port = endpoint->port;
  }
  if (viewer.is_registered(image)) peers->self_epoch = image.broker(viewer.self)->epoch;
  return peers;
}

// What this process has to do with a partition.
struct Standing {
  base::Uuid topic_id;          // Zero: it has no replica.
  std::int32_t led_epoch = -1;  // -1: another leads, or nobody.
  bool has_replica() const { return !topic_id.is_zero(); }
  bool is_leader() const { return led_epoch >= 0; }
  friend bool operator==(const Standing&, const Standing&) = default;
};

Standing standing_of(const metadata::MetadataImage& image, std::string_view name, std::int32_t index,
                     const Viewer& viewer) {
  const auto topic = image.topic(name);
  if (topic == nullptr || !viewer.is_registered(image)) return {};
  const metadata::Partition* partition = topic->partition(kafka::PartitionId(index));
  if (partition == nullptr || !partition->has_replica(viewer.self)) return {};
  const bool is_leader = partition->leader == viewer.self.value();
  return {.topic_id = topic->id, .led_epoch = is_leader ? partition->leader_epoch : -1};
}

std::int32_t partition_count(const metadata::MetadataImage& image, std::string_view name) {
  const auto topic = image.topic(name);
  return topic == nullptr ? 0 : topic->partition_count();
}

void warn_of_ignored_configs(const ImageUpdate& update, const metadata::BrokerConfigView& view,
                             kafka::NodeId self) {
  for (const std::string& broker : {std::string(), std::to_string(self.value())}) {
    const metadata::Resource resource{metadata::ResourceType::kBroker, broker};
    const metadata::Configs& before = update.before->configs(resource);
    for (const auto& [name, value] : update.after->configs(resource)) {
      if (const auto old = before.find(name); old != before.end() && old->second == value) continue;
      if (const auto why = view.why_ignored(name, value))
        log.warn("Dynamic broker config {} has no effect: {}", name, *why);
    }
  }
}

// Whether all has been looked at.
bool look_on(ImageScan& scan, aio::Reactor& reactor) {
  const base::MonoTime until = reactor.now() + kTurnMax;
  while (scan.topics_left() > 0) {
    scan.advance(1);
    if (reactor.now() >= until) break;
  }
  return scan.topics_left() == 0;
}

}  // namespace

const metadata::Endpoint* peer_endpoint(const metadata::BrokerRegistration& broker,
                                        const std::string& listener) {
  const metadata::Endpoint* endpoint = broker.endpoint(listener);
  return endpoint != nullptr || broker.listeners.empty() ? endpoint : &broker.listeners.front();
}

void MetadataPublisher::start() {
  subscription_ =
      parts_.images.subscribe(parts_.reactor, [this](const ImageUpdate& update) { on_update(update); });
}

aio::Task<> MetadataPublisher::stop() {
  parts_.images.unsubscribe(subscription_);
  pending_.clear();
  co_await gate_.close();
}

void MetadataPublisher::on_update(const ImageUpdate& update) {
  if (gate_.is_closed()) return;
  if (parts_.quotas != nullptr) parts_.quotas->use(update.after->quotas());
  pending_.push_back(update);
  if (!std::exchange(is_applying_, true)) aio::spawn(gate_, "apply images", apply_all());
}

aio::Task<> MetadataPublisher::apply_all() {
  while (!pending_.empty()) {
    ImageUpdate update = std::move(pending_.front());
    pending_.pop_front();
    const metadata::ImagePtr image = update.after;
    if (parts_.before_apply) parts_.before_apply(*image);
    co_await apply(std::move(update));
    if (parts_.after_apply) parts_.after_apply(*image);
    applied_ = image->last_offset();
    wake_waiters();
  }
  is_applying_ = false;
}

void MetadataPublisher::wake_waiters() {
  for (std::size_t i = waiters_.size(); i-- > 0;) {
    Waiter waiter = waiters_.front();
    waiters_.pop_front();
    if (waiter.wanted > applied_) {
      waiters_.push_back(waiter);
    } else {
      parts_.reactor.post([done = waiter.done] { done.set(true); });
    }
  }
}

aio::Task<> MetadataPublisher::wait_applied(kafka::Offset offset) {
  if (applied_ >= offset) co_return;
  aio::Completion<bool> done;
  waiters_.push_back({offset, done});
  co_await done.wait();
}

void MetadataPublisher::give_up_waiting() {
  for (const Waiter& waiter : std::exchange(waiters_, {}))
    parts_.reactor.post([done = waiter.done] { done.set(true); });
}

void MetadataPublisher::apply_broker_configs(const ImageUpdate& update) const {
  const bool is_changed = std::ranges::any_of(update.changed_configs, [](const metadata::Resource& resource) {
    return resource.type == metadata::ResourceType::kBroker;
  });
  if (!is_changed) return;
  warn_of_ignored_configs(update, parts_.config, parts_.self);
  replication::ReplicationConfig config;
  const base::Properties properties = parts_.config.broker_properties(*update.after);
  if (const auto loaded = config.load(properties); !loaded) {
    log.error("Failed to apply dynamic broker configs; keeping the previous values: {}",
              loaded.error().what());
    return;
  }
  parts_.replicas.set_throttled_rates(config.leader_throttled_rate(), config.follower_throttled_rate());
  parts_.replicas.set_partitions_verified(config.is_partition_verified());
  parts_.replicas.set_skips_uploaded_records(config.skips_uploaded_records());
  if (parts_.on_broker_configs) parts_.on_broker_configs(properties);
}

aio::Task<> MetadataPublisher::apply(ImageUpdate update) {
  apply_broker_configs(update);
  const metadata::ImagePtr before = update.before;
  const metadata::ImagePtr after = update.after;
  const bool is_brokers_changed =
      update.is_brokers_changed || health::demoted_brokers(*before) != health::demoted_brokers(*after) ||
      health::brokers_on_probation(*before) != health::brokers_on_probation(*after);
  ImageScan scan(std::move(update), viewer_, settings_);
  while (!look_on(scan, parts_.reactor)) co_await aio::yield(parts_.reactor);
  if (scan.unreadable())
    log.error("Unreadable config; retention and compaction are suspended for {}", *scan.unreadable());
  scan.update_unreadable(unreadable_topics_);
  replication::LocalChanges changes = scan.take_changes();
  if (is_brokers_changed) {
    changes.peers = peers_of(*after, viewer_, parts_.inter_broker_listener);
  }
  if (parts_.log_ends != nullptr) parts_.log_ends->before_apply(changes);
  const bool is_any = changes.peers || !changes.hosted.empty() || !changes.removed.empty() ||
                      !changes.configured.empty() || !changes.given_up.is_empty();
  if (is_any || changes.scope == replication::LocalChanges::Scope::kAll) {
    co_await parts_.replicas.apply(parts_.reactor, std::move(changes));
  }
  if (parts_.log_ends != nullptr) parts_.log_ends->after_apply(*after);
  if (parts_.replica_waits != nullptr) parts_.replica_waits->set_applied(after);
  if (parts_.transaction_version != nullptr)
    *parts_.transaction_version = after->feature_level(metadata::kTransactionVersion);
  const std::array<coordinator::ShardTable*, coordinator::kInternalTopics.size()> coordinators = {
      &parts_.groups, parts_.transactions, parts_.share_coordinators};
  for (coordinator::ShardTable* shards : coordinators)
    if (shards != nullptr) co_await update_coordinators(*shards, *before, *after);
  std::vector<coordinator::DeletedTopic> deleted = scan.take_deleted();
  if (!deleted.empty() && parts_.share_coordinators != nullptr)
    co_await parts_.share_coordinators->on_topics_deleted(parts_.reactor);
  if (!deleted.empty()) co_await parts_.groups.on_topics_deleted(parts_.reactor, std::move(deleted));
}

aio::Task<> MetadataPublisher::update_coordinators(coordinator::ShardTable& shards,
                                                   const metadata::MetadataImage& before,
                                                   const metadata::MetadataImage& after) {
  const std::string_view name = shards.topic();
  shards.set_partition_count(partition_count(after, name));
  const std::int32_t count = std::max(partition_count(before, name), partition_count(after, name));
  std::vector<coordinator::ShardTable::Replica> led;
  std::vector<coordinator::ShardTable::Replica> followed;
  for (std::int32_t index = 0; index < count; ++index) {
    const Standing was = standing_of(before, name, index, viewer_);
    const Standing is = standing_of(after, name, index, viewer_);
    if (was == is) continue;
    const kafka::PartitionId partition(index);
    // Also when the topic was made anew: its log is another one. And who leads no longer answers no longer.
    if (was.has_replica() && (was.topic_id != is.topic_id || (was.is_leader() && !is.is_leader())))
      co_await shards.stop_shard(parts_.reactor, partition);
    if (!is.has_replica()) continue;
    const PartitionKey key{is.topic_id, partition};
    replication::PartitionSet& set = parts_.replicas.set_of(key);
    (is.is_leader() ? led : followed)
        .push_back({partition, set.reactor(), std::make_unique<PartitionCoordinatorLog>(set, key, name)});
  }
  // Clients wait for those.
  if (!led.empty()) co_await shards.start_shards(parts_.reactor, std::move(led));
  if (!followed.empty()) co_await shards.follow_shards(parts_.reactor, std::move(followed));
}

}  // namespace penstock::server
