#include "broker/server/subsystems/membership.h"

#include <utility>

#include "base/aio/sleep.h"
#include "base/net/json_reply.h"
#include "base/saturating.h"
#include "broker/metadata/features.h"
#include "broker/server/config/rack.h"
#include "broker/server/env/json_text.h"
#include "broker/server/env/logger.h"

namespace penstock::server {

namespace {

constexpr auto kControlledShutdownMax = base::seconds(30);

const base::Family unreadable_config_topics(
    base::Family::kGauge, "penstock_unreadable_config_topics", "",
    "Topics on this broker whose config cannot be read, which suspends their retention and compaction.");

}  // namespace

base::Result<> MembershipSubsystem::open() {
  std::string rack = node().metadata_config.rack();
  if (rack.empty()) {
    TRY_ASSIGN(rack, read_rack(node().environment->disk(), node().directory));
    is_rack_awaited_ = is_rack_awaited(node().environment->disk(), node().directory);
  }
  open_publisher();
  metadata::MetadataNode& metadata = *node().metadata;
  lifecycle_ = std::make_unique<metadata::BrokerLifecycle>(node().control(), metadata.controller(),
                                                           lifecycle_options(std::move(rack)));
  readiness_ = std::make_unique<metadata::Readiness>(node().id(), node().incarnation_id);
  directory_assigner_ = std::make_unique<DirectoryAssigner>(DirectoryAssigner::Parts{
      node().control(), metadata.images(), metadata.controller(), node().id(),
      uses_.storage.logs().meta().directory_id, [this] { return lifecycle_->epoch(); }});
  internal_topics_ = std::make_unique<InternalTopics>(
      InternalTopics::Parts{node().control(), metadata.images(), metadata.controller(), node().id(),
                            topics_config_, base::saturating_ms(node().server.internal_topics_calm_ms())});
  node().lifecycle = lifecycle_.get();
  node().services.internal_topics = &topics_config_;
  return {};
}

void MembershipSubsystem::open_publisher() {
  const handlers::Services& services = node().services;
  const auto to_all = [this](auto hook) {
    return [this, hook](const auto& argument) {
      for (Subsystem* subsystem : node().subsystems) (subsystem->*hook)(argument);
    };
  };
  log_ends_ =
      std::make_unique<LogEndReporter>(LogEndReporter::Parts{.reactor = node().control(),
                                                             .controller = node().metadata->controller(),
                                                             .replicas = *services.replicas,
                                                             .viewer = {node().id(), node().incarnation_id}});
  publisher_ = std::make_unique<MetadataPublisher>(
      MetadataPublisher::Parts{.self = node().id(),
                               .reactor = node().control(),
                               .images = *services.images,
                               .config = *services.config,
                               .replicas = *services.replicas,
                               .groups = *services.groups,
                               .transactions = services.transactions,
                               .share_coordinators = services.share_coordinators,
                               .transaction_version = &uses_.transactions.version(),
                               .replica_lag_max_ms = uses_.replication.config().replica_lag_time_max_ms(),
                               .incarnation_id = node().incarnation_id,
                               .inter_broker_listener = inter_broker_listener(node().server),
                               .quotas = &uses_.security.quotas(),
                               .replica_waits = services.replica_waits,
                               .log_ends = log_ends_.get(),
                               .on_broker_configs = to_all(&Subsystem::reconfigure),
                               .before_apply = to_all(&Subsystem::before_image),
                               .after_apply = to_all(&Subsystem::after_image)});
}

metadata::LifecycleOptions MembershipSubsystem::lifecycle_options(std::string rack) {
  metadata::LifecycleOptions options;
  options.node = node().id();
  options.cluster_id = uses_.storage.logs().meta().cluster_id;
  options.incarnation_id = node().incarnation_id;
  options.listeners = node().endpoints(false);
  options.features = metadata::supported_features();
  if (!rack.empty()) options.rack = std::move(rack);
  options.directories = {uses_.storage.logs().meta().directory_id};
  options.previous_epoch = [this] { return uses_.storage.logs().previous_broker_epoch(); };
  options.heartbeat_interval = base::milliseconds(node().metadata_config.heartbeat_interval_ms());
  options.registration_timeout = base::milliseconds(node().metadata_config.registration_timeout_ms());
  options.applied_offset = [this] { return publisher_->applied(); };
  options.is_quorum_gone = [this] { return node().metadata->is_quorum_gone(); };
  options.why_no_controller = [this] { return node().metadata->why_no_controller(); };
  return options;
}

// The controller places replicas on every registered broker, so a new one must know its rack first. A broker
// that was registered before keeps the rack of that registration, and needs no operator to restart.
aio::Task<base::Result<>> MembershipSubsystem::await_rack() {
  constexpr base::Duration kCheckInterval = base::milliseconds(50);
  log.info("Waiting for the operator to set this broker's rack before registering");
  while (is_rack_awaited_) {
    CO_TRY(node().check_start_wanted());
    // An earlier image may show a removed broker that had this ID, and was in another rack.
    const bool is_current = node().metadata->has_caught_up();
    const metadata::ImagePtr image = node().metadata->images().current();
    if (const metadata::BrokerRegistration* self = is_current ? image->broker(node().id()) : nullptr) {
      is_rack_awaited_ = false;
      co_await lifecycle_->set_rack(self->rack.value_or(""));
    } else {
      std::ignore = co_await aio::sleep_for(node().control(), kCheckInterval);
    }
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> MembershipSubsystem::register_broker() {
  if (is_rack_awaited_) CO_TRY(co_await await_rack());
  lifecycle_->start();
  CO_TRY(co_await lifecycle_->wait_registered());
  // The epoch is the offset of the registration's record.
  co_await publisher_->wait_applied(kafka::Offset(lifecycle_->epoch().value()));
  co_return base::Result<>{};
}

aio::Task<base::Result<>> MembershipSubsystem::start_background_work() {
  const auto has_original = [this] {
    return node().redirects.advertises_original(*node().metadata->images().current());
  };
  if (has_original())
    log.info("Client listeners stay closed until no unfenced broker has an endpoint of the original cluster");
  while (!node().is_start_given_up && has_original())
    co_await publisher_->wait_applied(publisher_->applied() + 1);
  CO_TRY(node().check_start_wanted());
  directory_assigner_->start();
  internal_topics_->start();
  co_return base::Result<>{};
}

aio::Task<base::Result<>> MembershipSubsystem::unfence() {
  lifecycle_->set_ready();
  CO_TRY(co_await lifecycle_->wait_unfenced());
  // The heartbeat response that unfences the broker may arrive before the metadata record does.
  while (true) {
    CO_TRY(node().check_start_wanted());
    const metadata::ImagePtr image = node().metadata->images().current();
    const metadata::BrokerRegistration* self = image->broker(node().id());
    if (self != nullptr && !self->is_fenced) co_return base::Result<>{};
    co_await publisher_->wait_applied(image->last_offset() + 1);
  }
}

void MembershipSubsystem::give_up_start() {
  lifecycle_->give_up_waiting();
  publisher_->give_up_waiting();
}

aio::Task<> MembershipSubsystem::controlled_shutdown() {
  log_ends_->begin_stop();
  if (node().services.replicas->has_failed())
    lifecycle_->set_lost_directories({uses_.storage.logs().meta().directory_id});
  if (!node().metadata_config.controlled_shutdown() || node().metadata->has_failed()) co_return;
  co_await node().services.replicas->keep_marks(node().control());
  if (!co_await lifecycle_->controlled_shutdown(kControlledShutdownMax)) {
    log.warn("Controlled shutdown did not complete; shutting down anyway");
    co_return;
  }
  constexpr base::Duration kDrainMax = base::seconds(2);
  co_await node().services.replicas->drain_writes(node().control(), kDrainMax);
}

aio::Task<> MembershipSubsystem::stop_background_work() {
  co_await lifecycle_->stop();
  co_await directory_assigner_->stop();
  co_await log_ends_->stop();
  co_await internal_topics_->stop();
}

void MembershipSubsystem::add_routes(AdminRoutes& routes) {
  routes.api.add("POST", "/v1/rack",
                 [this](net::HttpRequest request) { return set_rack(std::move(request)); });
  routes.open.add("GET", "/readyz", [this](const net::HttpRequest&) {
    const std::string why = why_not_ready();
    return why.empty() ? net::HttpReply{.body = "ready\n"}
                       : net::HttpReply{.status = 503, .body = why + "\n"};
  });
}

std::string MembershipSubsystem::why_not_ready() const {
  if (!node().is_broker) {
    const bool has_leader = node().metadata->raft().leader() != kafka::kNoNode;
    return node().is_ready && has_leader ? "" : "the metadata quorum has no leader yet";
  }
  if (node().is_isolated) return "the broker reaches neither the metadata quorum nor the other replicas";
  return node().is_ready ? readiness_->why_not(*node().metadata->images().current())
                         : "the broker is not registered and unfenced yet";
}

aio::Task<net::HttpReply> MembershipSubsystem::set_rack(net::HttpRequest request) {
  const auto object = read_json_object(request.body);
  const auto rack = object ? json_label(*object, "rack") : base::fail(object.error());
  if (!rack) co_return net::json_error(400, rack.error().what());
  if (!node().is_broker)
    co_return net::json_error(409, "Cannot set the rack: this node does not have the broker role");
  if (!node().metadata_config.rack().empty())
    co_return net::json_error(409, "Cannot set the rack: it is fixed by the config broker.rack");
  const base::Result<> stored = co_await aio::run_blocking(
      node().control(), [&] { return write_rack(node().environment->disk(), node().directory, *rack); });
  if (!stored) co_return net::json_error(500, stored.error().what());
  is_rack_awaited_ = false;
  co_await lifecycle_->set_rack(*rack);
  co_return net::json_reply(200, {{"rack", *rack}});
}

void MembershipSubsystem::write_metrics(base::Exposition& out) const {
  out.add(unreadable_config_topics,
          publisher_ ? static_cast<double>(publisher_->unreadable_topic_count()) : 0);
}

}  // namespace penstock::server
