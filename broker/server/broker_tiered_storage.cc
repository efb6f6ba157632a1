// Connects tiered storage to the object store, the other brokers and the controller.
#include <string>
#include <utility>

#include "base/aio/cross_reactor.h"
#include "base/aio/sleep.h"
#include "broker/raft/wire.h"
#include "broker/server/broker_parts.h"
#include "broker/server/env/logger.h"
#include "kafka/objects/store_factory.h"

namespace penstock::server {

namespace {

// This leaves the leader time to report its own timeout.
constexpr base::Duration kRemoteMetadataCallMax = base::seconds(10);
constexpr base::Duration kMetadataSyncMax = base::seconds(10);
constexpr base::Duration kMetadataSyncPause = base::milliseconds(50);

template <typename Request>
remote::MetadataLinks::Call<Request> call_through(BrokerLinks& links) {
  return [&links](kafka::NodeId node, Request request) {
    return links.call(node, std::move(request), kRemoteMetadataCallMax);
  };
}

aio::Task<bool> stop_remote_metadata_links(BrokerLinks& reads, BrokerLinks& writes) {
  co_await reads.stop();
  co_await writes.stop();
  co_return true;
}

}  // namespace

base::Result<> Broker::Parts::check_tiered_storage() const {
  if (!is_broker || !tiered_storage_config.is_enabled()) return {};
  if (!store_config.is_configured()) {
    return base::fail(base::Errc::kInvalidArgument,
                      "config remote.log.storage.system.enable: needs penstock.object.store.bucket or "
                      "penstock.object.store.directory, because Penstock loads no storage plugin");
  }
  TRY(objects::parse_store_settings(store_config, objects::aws_environment()));
  return {};
}

base::Result<> Broker::Parts::open_object_storage() {
  TRY_ASSIGN(auto settings, objects::parse_store_settings(store_config, objects::aws_environment()));
  TRY_ASSIGN(const auto factory, kafka::StoreFactory::create(std::move(settings), environment->disk()));
  if (tiered_storage_config.is_enabled()) open_tiered_storage(factory);
  open_backups(factory);
  return {};
}

std::unique_ptr<objects::ObjectStore> Broker::Parts::open_store(const kafka::StoreFactory& factory,
                                                                aio::Reactor& lane) {
  if (auto store = environment->object_store(lane)) return store;
  aio::Transport& transport = *store_transports.emplace_back(environment->transport(lane));
  return factory.open(lane, transport, environment->disk(), environment->random());
}

void Broker::Parts::open_tiered_storage(const kafka::StoreFactory& factory) {
  remote_metadata_read_links = make_links("remote-metadata-reads");
  remote_metadata_write_links = make_links("remote-metadata-writes");
  auto sync = [this](aio::Reactor& here) {
    return aio::call_on(here, environment->control(), [this] { return sync_cluster_metadata(); });
  };
  tiered_storage = std::make_unique<remote::TieredStorage>(remote::TieredStorage::Parts{
      .config = tiered_storage_config,
      .cluster_id = logs->meta().cluster_id,
      .replicas = *replicas,
      .images = metadata->images(),
      .controller = metadata->controller(),
      .random = environment->random(),
      .links = {.fetch = call_through<kafka::FetchRequest>(*remote_metadata_read_links),
                .produce = call_through<kafka::ProduceRequest>(*remote_metadata_write_links),
                .list_offsets = call_through<kafka::ListOffsetsRequest>(*remote_metadata_write_links)},
      .open_store = [this, factory](aio::Reactor& lane) { return open_store(factory, lane); },
      .store_settle_time = 2 * base::Duration(base::milliseconds(store_config.timeout_ms())),
      .sync_cluster_metadata = std::move(sync)});
}

void Broker::Parts::reconfigure_tiered_storage(const base::Properties& in_effect) {
  remote::TieredStorageConfig config;
  if (const auto read = config.load(in_effect); !read) {
    log.error("Failed to apply the quotas of tiered storage; keeping the previous ones: {}",
              read.error().what());
    return;
  }
  tiered_storage->reconfigure(config);
}

aio::Task<base::Result<>> Broker::Parts::sync_cluster_metadata() {
  aio::Reactor& control = environment->control();
  kafka::DescribeQuorumRequest request;
  request.topics.emplace_back().topic_name = std::string(raft::kMetadataTopic);
  request.topics.front().partitions.emplace_back();
  const auto response = co_await metadata->controller().ask(control, std::move(request));
  const auto* quorum = response.topics.empty() || response.topics.front().partitions.empty()
                           ? nullptr
                           : &response.topics.front().partitions.front();
  if (response.error_code != 0 || quorum == nullptr || quorum->error_code != 0 || quorum->high_watermark <= 0)
    co_return base::fail(base::Errc::kUnavailable, "the active controller did not report its high watermark");
  const base::MonoTime deadline = control.now() + kMetadataSyncMax;
  while (publisher->applied() + 1 < kafka::Offset(quorum->high_watermark)) {
    if (is_stopping || control.now() >= deadline)
      co_return base::fail(base::Errc::kTimedOut,
                           "this broker's cluster metadata lags behind the controller's");
    CO_TRY(co_await aio::sleep_for(control, kMetadataSyncPause));
  }
  co_return base::Result<>{};
}

aio::Task<> Broker::Parts::stop_tiered_storage() {
  co_await tiered_storage->begin_stop(environment->control());
  co_await aio::call_on(environment->control(), *environment->lanes().front(), [this] {
    return stop_remote_metadata_links(*remote_metadata_read_links, *remote_metadata_write_links);
  });
  co_await tiered_storage->stop(environment->control());
}

}  // namespace penstock::server
