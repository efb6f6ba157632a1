// Joins the parts of a broker to its metrics, and writes those that the control reactor has at hand.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/aio/cross_reactor.h"
#include "base/disk_calls.h"
#include "broker/health/demotion.h"
#include "broker/metrics/quorum.h"
#include "broker/server/broker_parts.h"
#include "broker/server/config/process_limits.h"
#include "broker/server/env/version.h"

namespace penstock::server {

namespace {

using base::Family;

const Family node_info(Family::kGauge, "penstock_node_info", "node_id,cluster_id,version,roles",
                       "Always 1. The labels identify this node.");
const Family broker_info(Family::kGauge, "kafka_broker_info", "id,address",
                         "Always 1. The labels give this broker's ID and its first advertised address.");
const Family ready(Family::kGauge, "penstock_ready", "",
                   "1 while this broker is unfenced and serves requests.");
const Family topics(Family::kGauge, "penstock_topics", "", "Topics in the cluster.");
const Family unreadable_config_topics(
    Family::kGauge, "penstock_unreadable_config_topics", "",
    "Topics on this broker whose config cannot be read, which suspends their retention and compaction.");
const Family registered_brokers(Family::kGauge, "penstock_brokers", "", "Registered brokers in the cluster.");
const Family metadata_offset(Family::kGauge, "penstock_metadata_offset", "",
                             "Offset of the latest metadata record that this node has applied.");
const Family active_controller(Family::kGauge, "penstock_active_controller", "",
                               "1 while this node is the active controller.");
const Family controller_count(Family::kGauge, "kafka_controller_kafkacontroller_activecontrollercount", "",
                              "1 while this node is the active controller.");
const Family demoted_broker(Family::kGauge, "penstock_demoted_broker", "broker,cause",
                            "1 for each demoted broker. Only the active controller reports it.");
const Family failed_directories(Family::kGauge, "kafka_log_logmanager_offlinelogdirectorycount", "",
                                "1 if the log directory has failed. The broker then exits.");
const Family unopened_logs(
    Family::kGauge, "penstock_unopened_logs", "",
    "Replicas that are offline on this broker because their logs could not be opened.");
const Family oldest_call(Family::kGauge, "penstock_disk_oldest_call_seconds", "",
                         "Age of the oldest disk operation in progress, or 0 if there is none.");
const Family oldest_transaction(Family::kGauge, "penstock_oldest_transaction_seconds", "",
                                "How long the oldest open transaction has blocked read_committed consumers "
                                "of partitions led by this broker.");
const Family memory_limit(
    Family::kGauge, "penstock_memory_limit_bytes", "",
    "Memory limit of this process's cgroup at startup, or the machine's memory if there is no limit.");
const Family request_memory(Family::kGauge, "penstock_request_memory_bytes", "",
                            "Memory in use by requests and their responses.");
const Family request_memory_max(Family::kGauge, "penstock_request_memory_max_bytes", "",
                                "Limit on request memory (queued.max.request.bytes). At the limit, the "
                                "broker pauses reading from connections.");
const Family request_memory_waiting(
    Family::kGauge, "penstock_request_memory_waiting", "",
    "Number of connections that are paused because request memory is exhausted.");
const Family connections(Family::kGauge, "kafka_server_socket_server_metrics_connection_count", "listener",
                         "Open connections.");
const Family throttled(Family::kGauge, "penstock_throttled_seconds", "quota,user,client",
                       "Latest throttle time of each client that exceeded a quota in the last 30 seconds. At "
                       "most 100 clients are reported.");

double in_seconds(base::Duration time) { return std::chrono::duration<double>(time).count(); }

void write_node(base::Exposition& out, const Broker::Parts& parts) {
  const std::string id = std::to_string(parts.metadata_config.node_id());
  const std::string roles = fmt::to_string(fmt::join(parts.metadata_config.process_roles(), ","));
  out.add(node_info, 1, {id, parts.logs->meta().cluster_id, kVersion, roles});
  if (const auto at = parts.endpoints(false); !at.empty())
    out.add(broker_info, 1, {id, fmt::format("{}:{}", at.front().host, at.front().port)});
  const std::int64_t wall_ms = parts.environment->control().wall_ms();
  out.add(ready, parts.is_ready);
  const metadata::ImagePtr image = parts.metadata->images().current();
  out.add(topics, static_cast<double>(image->topic_count()));
  out.add(unreadable_config_topics,
          parts.publisher ? static_cast<double>(parts.publisher->unreadable_topic_count()) : 0);
  out.add(registered_brokers, static_cast<double>(image->brokers().size()));
  out.add_count(metadata_offset, image->last_offset().value());
  out.add(active_controller, parts.metadata->is_active_controller());
  out.add(controller_count, parts.metadata->is_active_controller());
  if (parts.metadata->is_active_controller()) {
    for (const auto& [broker, cause] : health::demoted_brokers(*image))
      out.add(demoted_broker, 1, {std::to_string(broker.value()), cause_name(cause)});
  }
  out.add(failed_directories, parts.has_failed());
  out.add(unopened_logs, parts.replicas ? static_cast<double>(parts.replicas->unopened_count()) : 0);
  out.add(oldest_call, in_seconds(base::oldest_disk_call()));
  out.add(oldest_transaction,
          parts.replicas ? in_seconds(parts.replicas->oldest_transaction_age(wall_ms)) : 0);
}

void write_clients(base::Exposition& out, const Broker::Parts& parts) {
  const base::MemoryBudget& one = *parts.memory;
  const base::MemoryBudget& other = *parts.controller_memory;
  out.add(request_memory, static_cast<double>(one.used() + other.used()));
  out.add(request_memory_max, static_cast<double>(one.bytes_max() + other.bytes_max()));
  out.add(request_memory_waiting, static_cast<double>(one.waiting() + other.waiting()));
  for (const auto* sockets : {&parts.controller_sockets, &parts.sockets}) {
    if (sockets == &parts.sockets && !parts.is_ready) continue;  // Another reactor may be adding to them.
    for (const auto& socket : *sockets)
      out.add(connections, static_cast<double>(socket->connection_count()), {socket->name()});
  }
  for (const auto& [owner, wait] : parts.quotas.throttled(parts.environment->control().now()))
    out.add(throttled, in_seconds(wait), {security::quota_name(owner.quota), owner.user, owner.id});
  parts.doors.write_metrics(out);
}

aio::Task<bool> stop_links(BrokerLinks& links) {
  co_await links.stop();
  co_return true;
}

}  // namespace

void Broker::Parts::open_metrics() {
  aio::Reactor& control = environment->control();
  metrics::Sources sources{
      .control = control,
      .lanes = environment->lanes(),
      .worker = environment->workers(),
      .self = kafka::NodeId(metadata_config.node_id()),
      .limits = {.topics = static_cast<std::size_t>(server.metrics_topics_max()),
                 .partitions = static_cast<std::size_t>(server.metrics_partitions_max())},
      .images = metadata->images(),
      .configs = *config_view,
      .is_active_controller = [this] { return metadata->is_active_controller(); },
      .data_directory = directory,
      .metadata_directory = metadata_directory(),
      .replicas = replicas.get(),
      .groups = groups.get(),
      .share_coordinators = share_coordinators.get(),
      .list_offsets =
          [this](kafka::NodeId node, kafka::ListOffsetsRequest request, base::Duration timeout) {
            return lag_links->call(node, std::move(request), timeout);
          }};
  auto write_own = [this, &control, limit = available_memory(),
                    window = metrics::Window<raft::RaftTally>(control.now())](base::Exposition& out) mutable {
    write_node(out, *this);
    write_clients(out, *this);
    out.add(memory_limit, static_cast<double>(limit));
    metrics::write_quorum(out, metadata->raft(), window, control.now());
  };
  if (is_broker) lag_links = make_links("lag");
  collector = std::make_unique<metrics::Collector>(std::move(sources), std::move(write_own));
  services.tallies = collector->topic_tallies();
}

aio::Task<net::HttpReply> Broker::Parts::answer_metrics(std::string query) {
  auto texts = co_await collector->scrape(std::move(query));
  if (!texts) co_return net::HttpReply{.status = 400, .body = texts.error().what() + "\n"};
  co_return net::HttpReply{.content_type = "text/plain; version=0.0.4; charset=utf-8",
                           .shared = std::move(*texts)};
}

aio::Task<> Broker::Parts::stop_metrics() {
  if (lag_links) {
    co_await aio::call_on(environment->control(), *environment->lanes().front(),
                          [this] { return stop_links(*lag_links); });
  }
  if (collector) co_await collector->stop();
}

}  // namespace penstock::server
