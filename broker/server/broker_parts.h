// Everything a broker is made of, in the order in which it is built; the same on threads and in a simulation.
// Internal to broker/server and tests/sim.
//
// Lifetime: load(), then environment, open(), start_parts(), stop_parts(). What runs is stopped before it
// goes. Threads:  start_parts(), stop_parts() and give_up_start() on the control reactor, the rest before
// anything runs.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "base/aio/transport.h"
#include "base/memory_budget.h"
#include "base/net/http_server.h"
#include "base/objects/settings.h"
#include "broker/coordinator/group/common/config.h"
#include "broker/coordinator/group/group_coordinators.h"
#include "broker/coordinator/runtime/internal_topics.h"
#include "broker/coordinator/transaction/transaction_coordinators.h"
#include "broker/handlers/backup_guards.h"
#include "broker/handlers/config.h"
#include "broker/handlers/end_offsets.h"
#include "broker/handlers/fetch_session.h"
#include "broker/handlers/mutation_quota.h"
#include "broker/handlers/producer_ids.h"
#include "broker/handlers/replica_waits.h"
#include "broker/handlers/request_log.h"
#include "broker/handlers/services.h"
#include "broker/health/config.h"
#include "broker/health/reporter.h"
#include "broker/maintenance/log_cleaner.h"
#include "broker/maintenance/log_scrubber.h"
#include "broker/metadata/config.h"
#include "broker/metadata/config_view.h"
#include "broker/metadata/group_config.h"
#include "broker/metadata/topic_defaults.h"
#include "broker/metrics/collector.h"
#include "broker/net/listener.h"
#include "broker/node/broker_lifecycle.h"
#include "broker/node/metadata_node.h"
#include "broker/node/readiness.h"
#include "broker/remote/backup/config.h"
#include "broker/remote/manager/tiered_storage.h"
#include "broker/replication/config.h"
#include "broker/replication/replica_manager.h"
#include "broker/security/standard_authorizer.h"
#include "broker/server/admin/admin_api.h"
#include "broker/server/admin/backups.h"
#include "broker/server/admin/reactor_pulse.h"
#include "broker/server/auth/doors.h"
#include "broker/server/broker.h"
#include "broker/server/config/config.h"
#include "broker/server/disk_reserve.h"
#include "broker/server/dispatch/request_router.h"
#include "broker/server/env/environment.h"
#include "broker/server/publish/directory_assigner.h"
#include "broker/server/publish/internal_topics.h"
#include "broker/server/publish/metadata_publisher.h"
#include "broker/server/transactions/broker_links.h"
#include "broker/server/transactions/coordinator_verifier.h"
#include "broker/server/transactions/share_state_router.h"
#include "broker/server/transactions/transaction_markers.h"
#include "broker/share/share_manager.h"
#include "broker/storage/log_directory.h"
#include "kafka/objects/store_factory.h"

namespace penstock::server {

// The name of this machine, for listeners that advertise none.
std::string host_name();

struct Broker::Parts {
  base::Properties properties;
  ServerConfig server;
  kafka::SslConfig ssl_config;  // These two without any listener's own values.
  security::LoginConfig login_config;
  security::QuotaConfig quota_config;
  metadata::MetadataConfig metadata_config;
  health::HealthConfig health_config;
  metadata::TopicDefaults topic_defaults;
  replication::ReplicationConfig replication_config;
  replication::CleanerConfig cleaner_config;
  remote::TieredStorageConfig tiered_storage_config;
  objects::StoreConfig store_config;
  backup::BackupConfig backup_config;
  coordinator::GroupConfig group_config;
  metadata::GroupProtocolConfig group_protocol_config;
  coordinator::TransactionConfig transaction_config;
  coordinator::ShareCoordinatorConfig share_coordinator_config;
  coordinator::InternalTopicsConfig internal_topics_config;
  handlers::HandlerConfig handler_config;
  security::AuthorizerConfig authorizer_config;
  // All that server.properties is read into: load() sets every one, and a key that none of them has is
  // unknown.
  const std::vector<base::ConfigSection*> loaded{&server,
                                                 &metadata_config,
                                                 &health_config,
                                                 &replication_config,
                                                 &cleaner_config,
                                                 &tiered_storage_config,
                                                 &store_config,
                                                 &backup_config,
                                                 &group_config,
                                                 &group_protocol_config,
                                                 &transaction_config,
                                                 &share_coordinator_config,
                                                 &internal_topics_config,
                                                 &handler_config,
                                                 &topic_defaults,
                                                 &authorizer_config,
                                                 &ssl_config,
                                                 &login_config,
                                                 &quota_config};

  bool is_broker = false;  // process.roles
  bool is_controller = false;
  Listeners listeners;
  Doors doors;
  PeerRedirects redirects;
  security::ClientQuotas quotas{quota_config};
  security::ConnectionQuotas connection_quotas{quota_config, quotas};
  std::atomic<std::size_t> client_connections_max = 0;  // max.connections as it is now.
  std::string directory;

  Environment* environment = nullptr;
  // Of all requests, when queued.max.request.bytes does not say.
  std::size_t request_memory_bytes = std::size_t{256} << 20;
  // One quarter is for controller listeners: votes and heartbeats wait for no client.
  std::shared_ptr<base::MemoryBudget> memory;
  std::shared_ptr<base::MemoryBudget> controller_memory;
  std::unique_ptr<security::Authorizer> authorizer;
  std::unique_ptr<handlers::MutationQuotas> mutations;
  handlers::RequestLog request_log;
  handlers::BackupGuards backup_guards;
  std::atomic<bool> is_ready = false;
  bool is_start_given_up = false;  // Control reactor.
  bool is_stopping = false;        // Control reactor.

  base::Uuid incarnation_id;                                // Of this process.
  std::vector<std::unique_ptr<aio::Transport>> transports;  // One per lane.
  std::unique_ptr<aio::Transport> control_transport;
  std::unique_ptr<aio::Transport> watch_transport;
  std::unique_ptr<storage::LogDirectory> logs;
  std::unique_ptr<DiskReserve> disk_reserve;
  std::unique_ptr<metadata::BrokerConfigView> config_view;
  std::unique_ptr<metadata::MetadataNode> metadata;
  // From here to the services: null without the broker role.
  std::unique_ptr<replication::ReplicaManager> replicas;
  std::unique_ptr<replication::LogCleaner> cleaner;
  std::unique_ptr<replication::LogScrubber> scrubber;
  std::vector<std::unique_ptr<aio::Transport>> store_transports;
  // These three are null unless tiered storage is enabled.
  std::unique_ptr<BrokerLinks> remote_metadata_read_links;
  std::unique_ptr<BrokerLinks> remote_metadata_write_links;
  std::unique_ptr<remote::TieredStorage> tiered_storage;
  std::unique_ptr<Backups> backups;  // It is null without an object store.
  std::unique_ptr<coordinator::GroupCoordinators> groups;
  std::atomic<std::int16_t> transaction_version = 0;  // As finalized.
  std::unique_ptr<BrokerLinks> marker_links;          // On the first lane, as are those that use them.
  std::unique_ptr<BrokerLinks> verifier_links;
  std::unique_ptr<BrokerLinks> lag_links;  // With `collector`.
  std::unique_ptr<TransactionMarkers> markers;
  std::unique_ptr<coordinator::TransactionCoordinators> transactions;
  std::unique_ptr<CoordinatorVerifier> verifier;
  std::unique_ptr<coordinator::ShareCoordinators> share_coordinators;
  std::unique_ptr<BrokerLinks> share_state_links;
  std::unique_ptr<ShareStateRouter> share_state;
  std::unique_ptr<BrokerLinks> dead_letter_links;  // It runs on the first lane.
  std::unique_ptr<share::ShareManager> shares;
  std::unique_ptr<BrokerLinks> end_offset_links;
  std::unique_ptr<handlers::EndOffsets> end_offsets;
  std::unique_ptr<handlers::FetchSessions> fetch_sessions;
  std::unique_ptr<handlers::ReplicaWaits> replica_waits;
  std::unique_ptr<handlers::ProducerIdSource> producer_id_source;
  std::unique_ptr<handlers::ProducerIds> producer_ids;
  std::unique_ptr<metadata::BrokerLifecycle> lifecycle;
  std::unique_ptr<metadata::Readiness> readiness;  // Control reactor.
  std::unique_ptr<MetadataPublisher> publisher;
  std::unique_ptr<DirectoryAssigner> directory_assigner;
  std::unique_ptr<InternalTopics> internal_topics;
  handlers::Services services;
  std::unique_ptr<RequestRouter> router;
  handlers::Services controller_services;
  std::unique_ptr<RequestRouter> controller_router;
  std::unique_ptr<metrics::Collector> collector;  // With `admin` or `monitor`.
  std::vector<std::unique_ptr<net::Listener>> sockets;
  std::vector<std::unique_ptr<net::Listener>> controller_sockets;
  std::unique_ptr<aio::Transport> health_transport;
  std::unique_ptr<health::Reporter> health_reporter;  // It is null unless fast failover is enabled.
  std::unique_ptr<AdminApi> admin_api;                // With `admin` or `monitor`,
  std::unique_ptr<ReactorPulse> pulse;                // as is this.
  std::unique_ptr<net::HttpServer> admin;
  std::unique_ptr<net::HttpServer> monitor;

  std::vector<const base::ConfigSection*> sections() const { return {loaded.begin(), loaded.end()}; }
  base::Result<> load();
  base::Result<> open_access();  // A part of load().
  void warn_unserved() const;
  // Applies the connection limits among the broker configs in effect.
  void set_connection_limits(const base::Properties& in_effect);
  bool has_failed() const;  // Any thread.
  bool is_controller_listener(const std::string& name) const;
  // ERRORS: kUnavailable when another process has it.
  base::Result<> open_directory();
  base::Result<> open();  // After open_directory().
  // Gives back what is held for this moment.
  void open_reserve();
  std::string metadata_directory() const {
    return metadata_config.log_dir().empty() ? directory : metadata_config.log_dir();
  }
  base::Result<> open_metadata();
  base::Result<> open_broker();
  base::Result<> start_admin();
  std::string_view state() const;
  replication::LogScrubber::Report damage() const;
  // Where this broker runs, from now on and after restarts. ERRORS: kConflict when a config says it.
  aio::Task<base::Result<>> set_rack(std::string rack);
  aio::Task<net::HttpReply> answer_admin(net::HttpRequest request);
  aio::Task<net::HttpReply> answer_monitor(net::HttpRequest request);
  aio::Task<net::HttpReply> answer_health();
  net::HttpReply answer_open(std::string_view path) const;
  std::string why_not_ready() const;  // Empty when it is.
  metadata::LifecycleOptions lifecycle_options(std::string rack);
  void connect_replicas();
  replication::ScrubberOptions scrubber_options();
  aio::Task<base::Result<>> start_parts();
  aio::Task<base::Result<>> start_broker();
  aio::Task<base::Result<>> wait_listed_in_metadata();
  base::Result<> check_start_wanted() const;
  void give_up_start();
  aio::Task<base::Result<>> stop_parts();
  aio::Task<base::Result<>> stop_broker();

  // broker_listeners.cc
  bool is_key_of_listener(std::string_view key) const;
  base::Result<> open_doors();
  std::vector<metadata::Endpoint> endpoints(bool of_controllers) const;
  // In a restored copy, waits until each broker of the original has registered again or has been fenced.
  aio::Task<base::Result<>> wait_for_own_endpoints();
  // On `reactors`, the first of which it is called on. Broker listeners are bound, but do not accept yet.
  base::Result<> start_listeners(bool of_controllers, const std::vector<aio::Reactor*>& reactors);

  // broker_health.cc
  void open_health();
  void start_health();
  aio::Task<> stop_health();

  // broker_metrics.cc
  void open_metrics();  // Before the listeners start.
  aio::Task<net::HttpReply> answer_metrics(std::string query);
  aio::Task<> stop_metrics();  // May be called again.

  // broker_tiered_storage.cc
  base::Result<> check_tiered_storage() const;  // A part of load().
  base::Result<> open_object_storage();
  std::unique_ptr<objects::ObjectStore> open_store(const kafka::StoreFactory& factory, aio::Reactor& lane);
  void open_tiered_storage(const kafka::StoreFactory& factory);
  void reconfigure_tiered_storage(const base::Properties& in_effect);
  aio::Task<base::Result<>> sync_cluster_metadata();
  aio::Task<> stop_tiered_storage();

  // broker_backups.cc
  void open_backups(const kafka::StoreFactory& factory);
  void follow_restore(const metadata::MetadataImage& image);
  void follow_holds(const metadata::MetadataImage& image);
  aio::Task<net::HttpReply> answer_backups(net::HttpRequest request);

  // broker_shares.cc
  void open_shares();
  aio::Task<> stop_shares();

  // broker_transactions.cc; the tasks on the first lane.
  std::unique_ptr<BrokerLinks> make_links(std::string_view purpose);
  void open_transactions();
  // To a broker, which may be this one.
  aio::Task<base::Result<kafka::WriteTxnMarkersResponse>> write_markers(
      kafka::NodeId node, kafka::WriteTxnMarkersRequest request);
  aio::Task<bool> stop_transactions();

  // broker_share_state.cc; the task runs on the first lane.
  void open_share_state();
  aio::Task<bool> stop_share_state();
};

}  // namespace penstock::server
