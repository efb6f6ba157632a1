#include "broker/server/subsystems/admin.h"

#include <utility>

#include "base/net/json_reply.h"
#include "broker/handlers/audit/audit_log.h"
#include "broker/server/admin/admin_audit.h"
#include "broker/server/env/logger.h"
#include "kafka/tls/serving/channel.h"

namespace penstock::server {

namespace {

std::string_view state_of(const NodeContext& node) {
  if (node.is_stopping) return "stopping";
  if (!node.is_ready) return "starting";
  return node.is_broker && node.lifecycle->is_fenced() ? "fenced" : "running";
}

}  // namespace

AdminSubsystem::AdminSubsystem(NodeContext& context, SecuritySubsystem& security)
    : Subsystem(context, Role::kAny),
      security_(security),
      routes_{net::HttpRoutes(), net::HttpRoutes(net::json_error)} {}

base::Result<> AdminSubsystem::start() {
  const ServerConfig& server = node().server;
  const bool has_admin = !server.admin_listener().empty();
  const bool has_monitor = !server.monitor_listener().empty();
  if (!has_admin && !has_monitor) return {};
  ListenerAddress address;
  if (has_admin) {
    TRY_ASSIGN(address, parse_host_port("penstock.admin.listener", server.admin_listener()));
  }
  access_ =
      std::make_unique<AdminAccess>(node().control(), node().environment->disk(), server.admin_token_file(),
                                    address.host.starts_with("127.") || address.host == "::1");
  TRY(access_->load());
  for (Subsystem* subsystem : node().subsystems) subsystem->add_routes(routes_);
  if (has_monitor) {
    TRY_ASSIGN(const ListenerAddress at,
               parse_host_port("penstock.monitor.listener", server.monitor_listener()));
    TRY_ASSIGN(monitor_, node().environment->serve_http(
                             at.host, at.port, std::bind_front(&net::HttpRoutes::answer, &routes_.open)));
  }
  if (!has_admin) return {};
  auto served = node().environment->serve_http(address.host, address.port,
                                               std::bind_front(&AdminSubsystem::answer, this));
  // Kafka has no such port, so the configs of several nodes on one host do not set it.
  if (!served && !server.admin_listener.is_set()) {
    log.warn("Running without an admin port; set penstock.admin.listener to a free address: {}",
             served.error().what());
    return {};
  }
  TRY_ASSIGN(admin_, std::move(served));
  if (auto tls = security_.doors().nodes_port()) {
    admin_->wrap_channels([&reactor = node().control(), tls](std::unique_ptr<net::Channel> channel) {
      return net::make_tls_channel(std::move(channel), reactor, tls);
    });
  }
  return {};
}

aio::Task<> AdminSubsystem::stop() {
  if (admin_) co_await admin_->stop();
  if (monitor_) co_await monitor_->stop();
}

aio::Task<net::HttpReply> AdminSubsystem::answer(net::HttpRequest request) {
  if (!request.target.starts_with("/v1/")) co_return co_await routes_.open.answer(std::move(request));
  // A request that turns the audit log off is its last line.
  const bool was_audit_enabled = handlers::is_audit_enabled();
  std::optional<net::HttpReply> reply = co_await access_->check(request);
  const bool has_token = !reply && !node().server.admin_token_file().empty();
  if (!reply) reply = co_await routes_.api.answer(request);
  if (was_audit_enabled || handlers::is_audit_enabled())
    audit_admin_request(node().control().now(), has_token ? "admin-token" : "anonymous", request, *reply);
  co_return std::move(*reply);
}

void AdminSubsystem::add_routes(AdminRoutes& routes) {
  routes.api.add("GET", "/v1/broker", [this](const net::HttpRequest&) { return describe_broker(); });
}

net::HttpReply AdminSubsystem::describe_broker() const {
  const kafka::BrokerEpoch epoch = node().is_broker ? node().lifecycle->epoch() : kafka::kNoBrokerEpoch;
  nlohmann::ordered_json broker = {{"id", node().id().value()},
                                   {"epoch", epoch.value()},
                                   {"incarnation", node().incarnation_id.to_string()},
                                   {"state", state_of(node())}};
  for (const Subsystem* subsystem : node().subsystems) subsystem->describe(broker);
  return net::json_reply(200, broker);
}

}  // namespace penstock::server
