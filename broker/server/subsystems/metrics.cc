#include "broker/server/subsystems/metrics.h"

#include <string>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "broker/metrics/quorum.h"
#include "broker/server/env/version.h"

namespace penstock::server {

namespace {

const base::Family node_info(base::Family::kGauge, "penstock_node_info", "node_id,cluster_id,version,roles",
                             "Always 1. The labels identify this node.");
const base::Family broker_info(
    base::Family::kGauge, "kafka_broker_info", "id,address",
    "Always 1. The labels give this broker's ID and its first advertised address.");
const base::Family ready(base::Family::kGauge, "penstock_ready", "",
                         "1 while this broker is unfenced and serves requests.");
const base::Family memory_limit(
    base::Family::kGauge, "penstock_memory_limit_bytes", "",
    "Memory limit of this process's cgroup, or the machine's memory if there is no limit.");
const base::Family broker_state_gauge(
    base::Family::kGauge, "kafka_server_kafkaserver_brokerstate", "",
    "State of this broker: 1 while it starts, 3 while it runs, and 6 while it shuts down.");
const base::Family live_brokers_gauge(
    base::Family::kGauge, "kafka_brokers", "",
    "Number of unfenced brokers. Every node reports it. A node without a quorum leader counts only itself.");

// Returns a value of Kafka's BrokerState.
int kafka_broker_state(const NodeContext& node) {
  constexpr int kStateStarting = 1;
  constexpr int kStateRunning = 3;
  constexpr int kStatePendingControlledShutdown = 6;
  if (node.is_stopping) return kStatePendingControlledShutdown;
  return node.is_ready ? kStateRunning : kStateStarting;
}

// Without a quorum leader, dead brokers are not fenced, so the metadata does not show which others are alive.
int count_live_brokers(const NodeContext& node) {
  const bool has_leader = node.metadata->raft().heard_leader() != kafka::kNoNode;
  const metadata::ImagePtr image = node.metadata->images().current();
  int count = 0;
  for (const auto& [id, broker] : image->brokers())
    if (!broker->is_fenced && (has_leader || broker->id == node.id())) ++count;
  return count;
}

}  // namespace

void MetricsSubsystem::add_routes(AdminRoutes& routes) {
  aio::Reactor& control = node().control();
  if (node().is_broker) lag_links_ = replication_.make_links("lag");
  metrics::Sources sources{
      .control = control,
      .lanes = node().environment->lanes(),
      .worker = node().environment->workers(),
      .self = node().id(),
      .limits = {.topics = static_cast<std::size_t>(node().server.metrics_topics_max()),
                 .partitions = static_cast<std::size_t>(node().server.metrics_partitions_max())},
      .images = node().metadata->images(),
      .configs = *node().services.config,
      .is_active_controller = [this] { return node().metadata->is_active_controller(); },
      .has_controller_role = node().is_controller,
      .data_directory = node().directory,
      .metadata_directory = node().metadata_directory(),
      .replicas = node().services.replicas,
      .groups = node().services.groups,
      .share_coordinators = node().services.share_coordinators,
      .links = lag_links_.get()};
  auto write_own = [this, &control,
                    window = metrics::Window<raft::RaftTally>(control.now())](base::Exposition& out) mutable {
    for (const Subsystem* subsystem : node().subsystems) subsystem->write_metrics(out);
    out.add(memory_limit, static_cast<double>(node().memory.bytes()));
    metrics::write_quorum(out, node().metadata->raft(), window, control.now());
  };
  collector_ = std::make_unique<metrics::Collector>(std::move(sources), std::move(write_own));
  node().services.tallies = collector_->topic_tallies();
  routes.open.add("GET", "/metrics", [this](const net::HttpRequest& request) {
    return scrape(std::string(net::query_of(request)));
  });
}

aio::Task<net::HttpReply> MetricsSubsystem::scrape(std::string query) {
  auto texts = co_await collector_->scrape(std::move(query));
  if (!texts) co_return net::HttpReply{.status = 400, .body = texts.error().what() + "\n"};
  co_return net::HttpReply{.content_type = "text/plain; version=0.0.4; charset=utf-8",
                           .shared = std::move(*texts)};
}

void MetricsSubsystem::write_metrics(base::Exposition& out) const {
  const std::string id = std::to_string(node().id().value());
  const std::string roles = fmt::to_string(fmt::join(node().metadata_config.process_roles(), ","));
  out.add(node_info, 1, {id, node().services.cluster_id, kVersion, roles});
  if (const auto at = node().endpoints(false); !at.empty())
    out.add(broker_info, 1, {id, fmt::format("{}:{}", at.front().host, at.front().port)});
  if (node().is_broker) out.add(broker_state_gauge, kafka_broker_state(node()));
  out.add(live_brokers_gauge, count_live_brokers(node()));
  out.add(ready, node().is_ready);
}

aio::Task<> MetricsSubsystem::stop() {
  if (lag_links_) co_await lag_links_->stop(node().control());
  if (collector_) co_await collector_->stop();
}

}  // namespace penstock::server
