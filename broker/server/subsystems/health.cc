#include "broker/server/subsystems/health.h"

#include <functional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "broker/health/limits.h"
#include "broker/server/env/logger.h"
#include "broker/server/publish/metadata_publisher.h"
#include "broker/traffic/account.h"

namespace penstock::server {

namespace {

const base::Family broker_isolated(base::Family::kGauge, "penstock_broker_isolated", "",
                                   "1 while this broker reaches neither the metadata quorum nor the other "
                                   "replicas, and closes client connections.");

}  // namespace

base::Result<> HealthSubsystem::open() {
  if (node().metadata->health() == nullptr) return {};
  Environment& environment = *node().environment;
  transport_ = security_.transport(environment.health(), Doors::To::kControllers);
  health::Reporter::Parts parts{
      .reactor = environment.health(),
      .transport = *transport_,
      .control = node().control(),
      .sink = *node().metadata->health(),
      .lanes = node().is_broker ? environment.lanes() : std::vector<aio::Reactor*>(),
      .self = node().id(),
      .check_lane = [this](std::size_t lane,
                           const health::Response& requests) { return check_lane(lane, requests); },
      .disk_activity = [&environment] { return environment.disk_activity(); },
      .disconnect_clients = [this](bool spares_marked) { listeners_.disconnect_clients(spares_marked); }};
  if (node().is_broker) add_broker_parts(parts);
  reporter_ = std::make_unique<health::Reporter>(std::move(parts));
  return {};
}

void HealthSubsystem::add_broker_parts(health::Reporter::Parts& parts) {
  replication::ReplicaManager& replicas = *node().services.replicas;
  broker_transport_ = security_.transport(parts.reactor, Doors::To::kBrokers);
  prober_ = std::make_unique<health::PeerProber>(health::PeerProber::Parts{
      .reactor = parts.reactor,
      .transport = *broker_transport_,
      .self = node().id(),
      .on_reached_again = [&replicas](kafka::NodeId broker) { replicas.reconnect_overdue_fetchers(broker); },
      .on_silent_departure =
          [this](kafka::NodeId broker) {
            node().control().post([this, broker] { prompt_clients(broker); });
          }});
  parts.prober = prober_.get();
  parts.applied_offset = [this] { return applied_offset_.load(); };
  parts.on_contact = [this, &lease = replicas.lease()](const health::QuorumContact& contact,
                                                       bool is_in_doubt) {
    const base::MonoTime now = node().environment->health().now();
    lease.renew(contact.confirmed_at(now), now, is_in_doubt);
    confirm_marks(contact.confirmed_marks());
    if (node().is_ready) isolation_.check_soon(contact.is_cut_off(now - lease.duration()));
  };
  parts.add_marks = std::bind_front(&HealthSubsystem::add_marks, this);
  parts.take_busy_topics = [this] {
    traffic::Account* account = node().services.traffic;
    return account == nullptr ? std::vector<base::Uuid>() : account->take_busy_topics();
  };
  parts.is_disk_full = [&admission = replicas.disk_admission()] { return admission.is_exhausted(); };
  replicas.marks().require_confirmation(
      [this] { node().environment->health().post([this] { reporter_->report_soon(); }); });
  node().services.refresh_prompts = &prompts_;
  reconfigure(node().properties);
}

void HealthSubsystem::add_marks(health::Report& report, std::int64_t voters_version) {
  replication::MarkedPartitions& marks = node().services.replicas->marks();
  report.marks_version = marks.expire(node().environment->health().now());
  if (report.marks_version == voters_version) return;
  const replication::MarkedPartitions::List list = marks.list();
  report.marks_version = list.version;
  report.has_marks = true;
  for (const replication::PartitionKey& key : list.keys) {
    if (report.marks.empty() || report.marks.back().topic_id != key.topic_id)
      report.marks.emplace_back().topic_id = key.topic_id;
    report.marks.back().partitions.push_back(key.partition.value());
  }
}

void HealthSubsystem::confirm_marks(std::int64_t version) {
  replication::ReplicaManager& replicas = *node().services.replicas;
  if (!replicas.marks().confirm(version)) return;
  for (std::size_t lane = 0; lane < replicas.reactor_count(); ++lane)
    replicas.set(lane).reactor().post([&set = replicas.set(lane)] { set.check_lease(); });
}

health::Reporter::LaneReport HealthSubsystem::check_lane(std::size_t lane, const health::Response& requests) {
  replication::ReplicaManager& replicas = *node().services.replicas;
  replicas.set(lane).check_lease();
  health::Reporter::LaneReport report;
  for (const auto& [leader, heard_at, overdue] : replicas.check_leaders(lane)) {
    report.overdue[leader] = overdue;
    report.heard_at[leader] = heard_at;
  }
  const base::MonoTime until = replicas.set(lane).reactor().now() + health::kHandoverPromise;
  const bool has_metadata = applied_offset_.load().value() >= requests.metadata_offset;
  for (const health::Handover& request : requests.handovers) {
    const replication::PartitionKey key{request.topic_id, kafka::PartitionId(request.partition_index)};
    if (replicas.owner(key) != lane) continue;
    replication::Partition* partition = replicas.set(lane).find(key);
    // A log that could not be opened has nothing to hand over.
    const bool is_ready = partition == nullptr
                              ? has_metadata
                              : partition->hand_over(kafka::LeaderEpoch(request.leader_epoch),
                                                     kafka::NodeId(request.successor_id), until);
    if (is_ready) report.ready_handovers.push_back(request.id);
  }
  return report;
}

void HealthSubsystem::reconfigure(const base::Properties& in_effect) {
  replication::ReplicaManager& replicas = *node().services.replicas;
  const health::Limits limits = health::limits_of(in_effect);
  isolation_.set_session_timeout(limits.session);
  replicas.lease().configure(limits.lease, base::milliseconds(replicas.config().replica_fetch_wait_max_ms()));
  if (health::HealthConfig config; config.load(in_effect)) prompts_clients_ = config.prompts_clients();
}

void HealthSubsystem::after_image(const metadata::MetadataImage& image) {
  applied_offset_ = image.last_offset();
  // Images from before this process registered describe the past.
  const metadata::BrokerRegistration* own = image.broker(node().id());
  if (!prober_ || own == nullptr || own->incarnation_id != node().incarnation_id) return;
  const health::Causes demoted = health::demoted_brokers(image);
  const std::string listener = inter_broker_listener(node().server);
  health::PeerProber::Peers peers;
  for (const auto& [id, broker] : image.brokers()) {
    const metadata::Endpoint* endpoint = peer_endpoint(*broker, listener);
    if (id == node().id() || endpoint == nullptr || broker->in_controlled_shutdown) continue;
    peers[id] = {.endpoint = {endpoint->host, endpoint->port}, .is_fenced = broker->is_fenced};
    if (const auto found = demoted.find(id); found != demoted.end()) peers[id].demotion = found->second;
  }
  if (peers == peers_) return;
  peers_ = peers;
  node().environment->health().post(
      [this, peers = std::move(peers)]() mutable { prober_->set_peers(std::move(peers)); });
}

void HealthSubsystem::prompt_clients(kafka::NodeId silent) {
  if (!prompts_clients_ || !node().is_ready) return;
  prompts_.announce(node().control().now());
  log.info(
      "Broker {} does not respond; returning NOT_LEADER_OR_FOLLOWER once to each librdkafka client, so that "
      "it refreshes its metadata",
      silent.value());
}

void HealthSubsystem::write_metrics(base::Exposition& out) const {
  out.add(broker_isolated, node().is_isolated ? 1 : 0);
}

void HealthSubsystem::start() {
  if (reporter_) node().environment->health().post([this] { reporter_->start(); });
}

void HealthSubsystem::begin_shutdown() {
  if (!reporter_) return;
  node().services.replicas->lease().begin_shutdown();
  node().environment->health().post([this] { reporter_->begin_shutdown(); });
}

aio::Task<> HealthSubsystem::stop() {
  if (reporter_)
    co_await aio::call_on(node().control(), node().environment->health(),
                          [this] { return reporter_->stop(); });
  if (prober_)
    co_await aio::call_on(node().control(), node().environment->health(), [this] { return prober_->stop(); });
  co_await isolation_.stop();
}

void HealthSubsystem::add_routes(AdminRoutes& routes) {
  pulse_ = std::make_unique<ReactorPulse>(node().control(), node().environment->lanes());
  routes.open.add("GET", "/healthz", [this](const net::HttpRequest&) { return check(); });
}

aio::Task<net::HttpReply> HealthSubsystem::check() {
  if (node().has_failed())
    co_return net::HttpReply{.status = 500,
                             .body = "Log directory failure; see this node's log for the cause\n"};
  const std::string silent = co_await pulse_->ask();
  if (silent.empty()) co_return net::HttpReply{.body = "ok\n"};
  co_return net::HttpReply{
      .status = 500, .body = fmt::format("Unresponsive reactor threads: {}; see this node's log\n", silent)};
}

}  // namespace penstock::server
