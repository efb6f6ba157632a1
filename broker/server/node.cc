#include "broker/server/node.h"

#include "broker/server/env/logger.h"
#include "broker/server/publish/topic_creation.h"

namespace penstock::server {

base::Result<> Node::lock_directory() {
  TRY(security.read_keys());
  return storage.lock_directory();
}

base::Result<> Node::open() {
  context.incarnation_id = base::Uuid::random(context.environment->random());
  for (Subsystem* subsystem : context.subsystems) {
    if (!subsystem->is_used()) continue;
    TRY(subsystem->open());
    subsystem->fit_to_memory();
  }
  return {};
}

void Node::set_memory_limit(std::size_t bytes) {
  log.info("The memory limit changed from {} to {} bytes; resizing buffers and caches",
           context.memory.bytes(), bytes);
  context.memory.set(bytes);
  for (Subsystem* subsystem : context.subsystems) {
    if (subsystem->is_used()) subsystem->fit_to_memory();
  }
}

aio::Task<base::Result<>> Node::start() {
  CO_TRY(admin.start());
  security.doors().start();
  co_await storage.monitor().start();
  if (context.is_broker) {
    CO_TRY(co_await replication.start());
    CO_TRY(context.check_start_wanted());
    co_await tiering.watch_deleted_topics();
    membership.publisher().start();
  }
  quorum.start();
  health.start();
  if (context.is_controller) CO_TRY(listeners.start_controller_listeners());
  if (context.is_broker) CO_TRY(co_await start_broker());
  context.is_ready = true;
  log.info("Node {} of cluster {} is ready", context.id().value(), context.services.cluster_id);
  co_return base::Result<>{};
}

aio::Task<base::Result<>> Node::start_broker() {
  CO_TRY(co_await membership.register_broker());
  CO_TRY(co_await membership.start_background_work());
  // The ports are bound before the broker is unfenced, because the controller takes a refused connection to
  // an unfenced broker for its death. Connections wait in the backlog until Metadata would list this broker.
  CO_TRY(co_await listeners.bind_broker_listeners());
  maintenance.start();
  CO_TRY(co_await membership.unfence());
  co_await tiering.start();
  backups.start();
  mirrors.start();
  if (!initial_topics.empty()) co_await create_topics();
  co_await traffic.start();
  co_await listeners.accept_clients();
  co_return base::Result<>{};
}

aio::Task<> Node::create_topics() {
  co_await create_initial_topics(context.control(), context.metadata->controller(), initial_topics);
  // Only a node that is its own controller has initial topics, so its image has them by now.
  co_await membership.publisher().wait_applied(context.metadata->images().current()->last_offset());
}

void Node::give_up_start() {
  context.is_start_given_up = true;
  if (context.is_broker) membership.give_up_start();
}

aio::Task<base::Result<>> Node::stop_broker() {
  health.begin_shutdown();
  co_await mirrors.stop();
  co_await backups.stop();
  co_await maintenance.stop();
  co_await membership.controlled_shutdown();
  const kafka::BrokerEpoch epoch = context.lifecycle->epoch();
  replication.begin_stop();
  co_await tiering.stop();
  shares.begin_stop();
  co_await metrics.stop();
  co_await listeners.stop_broker_listeners();
  co_await traffic.stop();
  co_await shares.stop_partitions();
  co_await membership.stop_background_work();
  co_await groups.stop();
  co_await transactions.stop();
  co_await shares.stop_coordinator();
  co_await membership.publisher().stop();
  co_return co_await replication.stop(epoch);
}

aio::Task<base::Result<>> Node::stop() {
  context.is_ready = false;
  context.is_stopping = true;
  co_await storage.monitor().stop();
  base::Result<> stopped;
  if (context.is_broker) stopped = co_await stop_broker();
  co_await metrics.stop();
  co_await health.stop();
  co_await quorum.stop();
  // Other nodes get responses until the quorum has stopped.
  co_await listeners.stop_controller_listeners();
  co_await admin.stop();
  co_await security.doors().stop();
  if (stopped) log.info("Shutdown completed cleanly");
  co_return stopped;
}

}  // namespace penstock::server
