// Opening, starting and stopping the parts of a broker.
#include <unistd.h>

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "base/aio/cross_reactor.h"
#include "base/aio/sleep.h"
#include "base/saturating.h"
#include "broker/metadata/features.h"
#include "broker/server/broker_parts.h"
#include "broker/server/config/group_configs.h"
#include "broker/server/config/rack.h"
#include "broker/server/env/logger.h"
#include "broker/server/format/metadata_directory.h"

namespace penstock::server {

namespace {

constexpr auto kControlledShutdownMax = base::seconds(30);

aio::Task<bool> stop_listener(net::Listener& listener) {
  co_await listener.stop();
  co_return true;
}

}  // namespace

std::string host_name() {
  char buffer[256] = {};
  if (::gethostname(buffer, sizeof buffer - 1) != 0 || buffer[0] == '\0') return "localhost";
  return buffer;
}

base::Result<> Broker::Parts::open_directory() {
  // These first: opening the directory takes its clean-shutdown file away.
  TRY(open_doors());
  TRY(check_metadata_directory(environment->disk(), directory, metadata_directory()));
  auto opened = storage::LogDirectory::open(environment->disk(), directory);
  if (!opened && opened.error().code() == base::Errc::kNotFound) {
    if (environment->disk().exists(directory + "/replication-offset-checkpoint")) {
      return base::fail(
          base::Errc::kNotFound,
          fmt::format("{}/meta.properties is missing, but a broker has used this directory. Restore the "
                      "file from a backup. Do not format the directory with a new cluster ID.",
                      directory));
    }
    return base::fail(base::Errc::kNotFound,
                      fmt::format("log.dirs {} is not formatted; run: penstock-broker format --config FILE "
                                  "--cluster-id $(penstock-broker format --random-uuid){}",
                                  directory, metadata_config.quorum_voters().empty() ? " --standalone" : ""));
  }
  if (!opened) return base::fail(opened.error());
  logs = std::move(*opened);
  open_reserve();
  return {};
}

void Broker::Parts::open_reserve() {
  DiskReserve::Options options;
  options.reactor = &environment->control();
  options.disk = &environment->disk();
  options.directories = {directory};
  if (metadata_directory() != directory) options.directories.push_back(metadata_directory());
  options.bytes = server.disk_reserve_bytes();
  options.free_bytes = [this](const std::string& of) { return environment->free_bytes(of); };
  options.on_change = [this](bool is_full) -> aio::Task<> {
    if (replicas) co_await replicas->set_full(environment->control(), is_full);
  };
  options.make_room = [this]() -> aio::Task<> {
    if (replicas) co_await replicas->apply_retention(environment->control());
  };
  disk_reserve = std::make_unique<DiskReserve>(std::move(options));
  disk_reserve->release();
}

base::Result<> Broker::Parts::open() {
  const storage::MetaProperties& meta = logs->meta();
  const kafka::NodeId node(metadata_config.node_id());
  if (meta.node_id != node) {
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("config node.id: {} does not match the stored node ID {} in "
                                  "{}/meta.properties. Check node.id and that the right volume is mounted.",
                                  node.value(), meta.node_id.value(), directory));
  }
  incarnation_id = base::Uuid::random(environment->random());
  if (server.queued_bytes_max() > 0) {
    request_memory_bytes = static_cast<std::size_t>(server.queued_bytes_max());
  }
  // The largest request goes past one half and must leave room for small ones.
  const std::size_t bytes_min = 2 * static_cast<std::size_t>(server.request_bytes_max());
  const std::size_t of_controllers = request_memory_bytes / 4;
  controller_memory = std::make_shared<base::MemoryBudget>(std::max(of_controllers, bytes_min));
  memory = std::make_shared<base::MemoryBudget>(std::max(request_memory_bytes - of_controllers, bytes_min));
  config_view =
      std::make_unique<metadata::BrokerConfigView>(node, properties, sections(), &group_protocol_config);
  TRY(open_metadata());
  if (is_broker) TRY(open_broker());
  open_health();
  controller_services = handlers::Services{.node_id = node.value(),
                                           .cluster_id = meta.cluster_id,
                                           .listener_kind = handlers::ListenerKind::kController,
                                           .images = &metadata->images(),
                                           .controller = &metadata->local_controller(),
                                           .quorum = &metadata->quorum(),
                                           .health = metadata->health(),
                                           .authorizer = authorizer.get(),
                                           .has_acls = authorizer_config.has_acls(),
                                           .mutations = mutations.get(),
                                           .memory = controller_memory.get(),
                                           .config = config_view.get(),
                                           .group_protocols = &group_protocol_config,
                                           .handler_config = &handler_config,
                                           .request_log = &request_log};
  controller_router = std::make_unique<RequestRouter>(controller_services);
  return {};
}

base::Result<> Broker::Parts::open_metadata() {
  TRY_ASSIGN(const auto own, storage::read_meta_properties(environment->disk(), metadata_directory()));
  control_transport = redirects.wrap(doors.transport(environment->control(), Doors::To::kControllers));
  watch_transport = redirects.wrap(environment->transport(environment->control()));
  metadata::MetadataNodeOptions options;
  options.reactor = &environment->control();
  options.raft_reactor = &environment->quorum();
  options.disk = &environment->disk();
  options.random = &environment->random();
  options.config = &metadata_config;
  options.configs = config_view.get();
  options.node = kafka::NodeId(metadata_config.node_id());
  options.broker_incarnation_id = incarnation_id;
  options.directory_id = own.directory_id;  // The brokers' is that of log.dirs.
  options.cluster_id = logs->meta().cluster_id;
  options.log_directory = metadata_directory();
  options.identify = [this](const std::string& path) { return environment->file_identity(path); };
  if (!metadata_config.quorum_voters().empty()) {
    TRY_ASSIGN(options.has_partition_logs, has_partition_logs(environment->disk(), directory));
  }
  options.is_broker = is_broker;
  options.is_controller = is_controller;
  options.controller_listeners = endpoints(true);
  options.watch_transport = watch_transport.get();
  options.transport = control_transport.get();
  options.inter_broker_listener = inter_broker_listener(server);
  for (const std::string& text : metadata_config.quorum_bootstrap_servers()) {
    TRY_ASSIGN(const ListenerAddress at, parse_host_port("controller.quorum.bootstrap.servers", text));
    options.bootstrap.push_back({at.host, at.port});
  }
  options.is_topic_deletion_enabled = handler_config.delete_topics();
  TRY_ASSIGN(metadata, metadata::MetadataNode::open(std::move(options)));
  return {};
}

base::Result<> Broker::Parts::open_broker() {
  const storage::MetaProperties& meta = logs->meta();
  std::string rack = metadata_config.rack();
  if (rack.empty()) {
    TRY_ASSIGN(rack, read_rack(environment->disk(), directory));
  }
  const kafka::NodeId node(metadata_config.node_id());
  replicas =
      std::make_unique<replication::ReplicaManager>(node, replication_config, environment->lanes(), *logs);
  connect_replicas();
  replicas->disk_reads().share(server.blocking_thread_count());
  replicas->set_room_check([this](std::size_t count) { return disk_reserve->has_room(count); });
  const base::Hash128 hash_key{.high = environment->random().next(), .low = environment->random().next()};
  cleaner = std::make_unique<replication::LogCleaner>(
      *replicas, environment->control(), replication::CleanerLimits(cleaner_config), hash_key,
      replication::LogCleaner::Hooks{
          .on_damage = [this](const replication::PartitionKey& key) { scrubber->look_at(key); },
          .free_bytes = [this] { return environment->free_bytes(directory).value_or(INT64_MAX); },
          .is_paused = [this](base::MonoTime now) { return backup_guards.is_compaction_held(now); }});
  scrubber =
      std::make_unique<replication::LogScrubber>(*replicas, environment->control(), scrubber_options());
  replicas->on_damage(scrubber->alarm());
  groups = std::make_unique<coordinator::GroupCoordinators>(
      coordinator::GroupEnvironment{group_config, group_protocol_config, metadata->images()},
      environment->random());
  open_transactions();
  open_share_state();
  open_shares();
  if (store_config.is_configured()) TRY(open_object_storage());
  auto on_broker_configs = [this](const base::Properties& in_effect) {
    set_connection_limits(in_effect);
    if (tiered_storage) reconfigure_tiered_storage(in_effect);
  };
  fetch_sessions = std::make_unique<handlers::FetchSessions>(
      environment->lanes(), static_cast<std::size_t>(replication_config.fetch_session_slots_max()),
      environment->random().next(), memory.get());
  replica_waits = std::make_unique<handlers::ReplicaWaits>(node, environment->lanes());
  publisher = std::make_unique<MetadataPublisher>(
      MetadataPublisher::Parts{.self = node,
                               .reactor = environment->control(),
                               .images = metadata->images(),
                               .config = *config_view,
                               .replicas = *replicas,
                               .cleaner = cleaner.get(),
                               .groups = *groups,
                               .transactions = transactions.get(),
                               .share_coordinators = share_coordinators.get(),
                               .transaction_version = &transaction_version,
                               .replica_lag_max_ms = replication_config.replica_lag_time_max_ms(),
                               .incarnation_id = incarnation_id,
                               .inter_broker_listener = inter_broker_listener(server),
                               .quotas = &quotas,
                               .replica_waits = replica_waits.get(),
                               .on_broker_configs = std::move(on_broker_configs),
                               .before_apply = std::bind_front(&Parts::follow_restore, this),
                               .after_apply = std::bind_front(&Parts::follow_holds, this)});
  lifecycle = std::make_unique<metadata::BrokerLifecycle>(environment->control(), metadata->controller(),
                                                          lifecycle_options(std::move(rack)));
  readiness = std::make_unique<metadata::Readiness>(node, incarnation_id);
  directory_assigner = std::make_unique<DirectoryAssigner>(
      DirectoryAssigner::Parts{.reactor = environment->control(),
                               .images = metadata->images(),
                               .controller = metadata->controller(),
                               .self = node,
                               .directory = meta.directory_id,
                               .epoch = [this] { return lifecycle->epoch(); }});
  internal_topics = std::make_unique<InternalTopics>(
      InternalTopics::Parts{.reactor = environment->control(),
                            .images = metadata->images(),
                            .controller = metadata->controller(),
                            .self = node,
                            .topics = internal_topics_config,
                            .calm = base::saturating_ms(server.internal_topics_calm_ms())});
  producer_id_source = std::make_unique<handlers::ControllerProducerIds>(
      metadata->controller(), node.value(), [this] { return lifecycle->epoch().value(); });
  producer_ids = std::make_unique<handlers::ProducerIds>(environment->control(), *producer_id_source);
  services = handlers::Services{.node_id = node.value(),
                                .cluster_id = meta.cluster_id,
                                .images = &metadata->images(),
                                .controller = &metadata->controller(),
                                .quorum = &metadata->quorum(),
                                .replicas = replicas.get(),
                                .replica_waits = replica_waits.get(),
                                .groups = groups.get(),
                                .transactions = transactions.get(),
                                .share_coordinators = share_coordinators.get(),
                                .share_state = share_state.get(),
                                .shares = shares.get(),
                                .end_offsets = end_offsets.get(),
                                .fetch_sessions = fetch_sessions.get(),
                                .producer_ids = producer_ids.get(),
                                .authorizer = authorizer.get(),
                                .has_acls = authorizer_config.has_acls(),
                                .mutations = mutations.get(),
                                .memory = memory.get(),
                                .config = config_view.get(),
                                .group_protocols = &group_protocol_config,
                                .handler_config = &handler_config,
                                .internal_topics = &internal_topics_config,
                                .request_log = &request_log,
                                .backup_guards = &backup_guards};
  router = std::make_unique<RequestRouter>(services, &quotas);
  return {};
}

void Broker::Parts::connect_replicas() {
  replication::ReplicaLinks links;
  for (aio::Reactor* lane : environment->lanes()) {
    transports.push_back(redirects.wrap(doors.transport(*lane, Doors::To::kBrokers)));
    links.transports.push_back(transports.back().get());
  }
  links.controller.alter_partition = [this](kafka::AlterPartitionRequest request) {
    return metadata->controller().ask(environment->control(), std::move(request));
  };
  links.controller.broker_epoch = [this] { return lifecycle->epoch(); };
  replicas->connect(environment->control(), std::move(links));
}

replication::ScrubberOptions Broker::Parts::scrubber_options() {
  auto open = [this](aio::Reactor& reactor, replication::ReplicaAddress address) {
    const std::vector<aio::Reactor*> lanes = environment->lanes();
    const auto lane = static_cast<std::size_t>(std::ranges::find(lanes, &reactor) - lanes.begin());
    return replication::open_replica(reactor, *transports.at(lane), std::move(address));
  };
  return {.disk = &environment->disk(),
          .interval = replication_config.scrub_interval(),
          .open_replica = std::move(open),
          .free_bytes = [this] { return environment->free_bytes(directory).value_or(INT64_MAX); }};
}

metadata::LifecycleOptions Broker::Parts::lifecycle_options(std::string rack) {
  metadata::LifecycleOptions options;
  options.node = kafka::NodeId(metadata_config.node_id());
  options.cluster_id = logs->meta().cluster_id;
  options.incarnation_id = incarnation_id;
  options.listeners = endpoints(false);
  options.features = metadata::supported_features();
  if (!rack.empty()) options.rack = std::move(rack);
  options.directories = {logs->meta().directory_id};
  options.previous_epoch = [this] { return logs->previous_broker_epoch(); };
  options.heartbeat_interval = base::milliseconds(metadata_config.heartbeat_interval_ms());
  options.registration_timeout = base::milliseconds(metadata_config.registration_timeout_ms());
  options.applied_offset = [this] { return publisher->applied(); };
  options.is_quorum_gone = [this] { return metadata->is_quorum_gone(); };
  options.why_no_controller = [this] { return metadata->why_no_controller(); };
  return options;
}

base::Result<> Broker::Parts::check_start_wanted() const {
  if (is_start_given_up)
    return base::fail(base::Errc::kShuttingDown, "shutdown was requested during startup");
  return {};
}

void Broker::Parts::give_up_start() {
  is_start_given_up = true;
  if (!is_broker) return;
  lifecycle->give_up_waiting();
  publisher->give_up_waiting();
}

aio::Task<base::Result<>> Broker::Parts::start_parts() {
  CO_TRY(start_admin());
  doors.start();
  co_await disk_reserve->start();
  if (is_broker) {
    CO_TRY(co_await replicas->start(environment->control()));
    CO_TRY(check_start_wanted());
    if (tiered_storage) co_await tiered_storage->watch(environment->control());
    publisher->start();
  }
  metadata->start();
  start_health();
  // Controllers are served by the control reactor: no busy data path delays a vote or a heartbeat.
  if (is_controller) CO_TRY(start_listeners(true, {&environment->control()}));
  if (is_broker) CO_TRY(co_await start_broker());
  is_ready = true;
  log.info("Node {} of cluster {} is ready", metadata_config.node_id(), logs->meta().cluster_id);
  co_return base::Result<>{};
}

aio::Task<base::Result<>> Broker::Parts::start_broker() {
  lifecycle->start();
  CO_TRY(co_await lifecycle->wait_registered());
  // The registration is a record at the offset that is its epoch: with it applied, so is all that came
  // before.
  co_await publisher->wait_applied(kafka::Offset(lifecycle->epoch().value()));
  if (group_protocol_config.error && has_group_features(*metadata->images().current()))
    co_return base::fail(*group_protocol_config.error);
  CO_TRY(co_await wait_for_own_endpoints());
  directory_assigner->start();
  internal_topics->start();
  // The ports are bound before the broker is unfenced, because the controller takes a refused connection to
  // an unfenced broker for its death. Connections wait in the backlog until Metadata would list this broker.
  auto start_sockets = [this] { return start_listeners(false, environment->lanes()); };
  CO_TRY(
      co_await aio::run_on(environment->control(), *environment->lanes().front(), std::move(start_sockets)));
  lifecycle->set_ready();
  cleaner->start();
  scrubber->start();
  CO_TRY(co_await lifecycle->wait_unfenced());
  CO_TRY(co_await wait_listed_in_metadata());
  if (tiered_storage) co_await tiered_storage->start(environment->control());
  if (backups) co_await backups->start();
  auto accept = [this] {
    for (const auto& socket : sockets) socket->accept();
    return base::Result<>{};
  };
  co_return co_await aio::run_on(environment->control(), *environment->lanes().front(), std::move(accept));
}

// The heartbeat response that unfences the broker may arrive before the metadata record does.
aio::Task<base::Result<>> Broker::Parts::wait_listed_in_metadata() {
  while (true) {
    CO_TRY(check_start_wanted());
    const metadata::ImagePtr image = metadata->images().current();
    const metadata::BrokerRegistration* self = image->broker(kafka::NodeId(metadata_config.node_id()));
    if (self != nullptr && !self->is_fenced) co_return base::Result<>{};
    co_await publisher->wait_applied(image->last_offset() + 1);
  }
}

aio::Task<base::Result<>> Broker::Parts::stop_broker() {
  if (backups) co_await backups->stop();
  co_await cleaner->stop();
  co_await scrubber->stop();
  if (replicas->has_failed()) lifecycle->set_lost_directories({logs->meta().directory_id});
  if (metadata_config.controlled_shutdown() && !metadata->has_failed()) {
    const bool is_granted = co_await lifecycle->controlled_shutdown(kControlledShutdownMax);
    if (!is_granted) log.warn("Controlled shutdown did not complete; shutting down anyway");
  }
  const kafka::BrokerEpoch epoch = lifecycle->epoch();
  replicas->disk_reads().stop_serving();
  if (tiered_storage) co_await stop_tiered_storage();
  replica_waits->stop();
  share_state->begin_stop();
  co_await stop_metrics();
  for (auto& socket : sockets) {
    net::Listener* at = socket.get();
    co_await aio::call_on(environment->control(), *environment->lanes().front(),
                          [at] { return stop_listener(*at); });
  }
  co_await stop_shares();
  co_await lifecycle->stop();
  co_await directory_assigner->stop();
  co_await internal_topics->stop();
  co_await groups->stop(environment->control());
  co_await transactions->stop(environment->control());
  co_await aio::call_on(environment->control(), *environment->lanes().front(),
                        [this] { return stop_transactions(); });
  co_await share_coordinators->stop(environment->control());
  co_await aio::call_on(environment->control(), *environment->lanes().front(),
                        [this] { return stop_share_state(); });
  co_await publisher->stop();
  co_return co_await replicas->stop(environment->control(), epoch);
}

aio::Task<base::Result<>> Broker::Parts::stop_parts() {
  is_ready = false;
  is_stopping = true;
  co_await disk_reserve->stop();
  base::Result<> stopped;
  if (is_broker) stopped = co_await stop_broker();
  co_await stop_metrics();
  co_await stop_health();
  co_await metadata->stop();
  // Until then others may still be answered.
  for (auto& socket : controller_sockets) co_await socket->stop();
  if (admin) co_await admin->stop();
  if (monitor) co_await monitor->stop();
  co_await doors.stop();
  if (stopped) log.info("Shutdown completed cleanly");
  co_return stopped;
}

}  // namespace penstock::server
