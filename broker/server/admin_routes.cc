// What the admin port answers: health for probes, metrics for Prometheus, and /v1 (admin_api.h).
#include <fmt/core.h>

#include "base/text.h"
#include "broker/server/broker_parts.h"
#include "broker/server/config/rack.h"
#include "broker/server/env/logger.h"
#include "kafka/tls/serving/channel.h"

namespace penstock::server {

namespace {

constexpr std::int64_t kTokenBytesMax = 4096;

base::Result<std::string> read_token(base::Disk& disk, const std::string& path) {
  if (path.empty()) return std::string();
  auto bytes = base::read_file(disk, path, kTokenBytesMax);
  if (!bytes) return base::fail(bytes.error().context("config penstock.admin.token.file"));
  const std::string_view text = base::trim(base::as_text(*bytes), " \t\r\n");
  if (text.empty()) {
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("config penstock.admin.token.file: {} is empty", path));
  }
  return std::string(text);
}

}  // namespace

base::Result<> Broker::Parts::start_admin() {
  const bool has_admin = !server.admin_listener().empty();
  const bool has_monitor = !server.monitor_listener().empty();
  if (!has_admin && !has_monitor) return {};
  ListenerAddress address;
  if (has_admin) {
    TRY_ASSIGN(address, parse_host_port("penstock.admin.listener", server.admin_listener()));
  }
  AdminAccess access{.is_loopback = address.host.starts_with("127.") || address.host == "::1"};
  TRY_ASSIGN(access.token, read_token(environment->disk(), server.admin_token_file()));
  admin_api = std::make_unique<AdminApi>(
      AdminApi::Parts{.reactor = environment->control(),
                      .metadata = *metadata,
                      .configs = *config_view,
                      .lifecycle = lifecycle.get(),
                      .node = kafka::NodeId(metadata_config.node_id()),
                      .cluster_id = logs->meta().cluster_id,
                      .incarnation = incarnation_id,
                      .state = [this] { return state(); },
                      .damage = [this] { return damage(); },
                      .is_disk_full = [this] { return disk_reserve->is_full(); },
                      .set_rack = [this](std::string rack) { return set_rack(std::move(rack)); },
                      .quotas = quotas,
                      .request_log = request_log},
      std::move(access));
  pulse = std::make_unique<ReactorPulse>(environment->control(), environment->lanes());
  open_metrics();
  if (has_monitor) {
    TRY_ASSIGN(const ListenerAddress at,
               parse_host_port("penstock.monitor.listener", server.monitor_listener()));
    TRY_ASSIGN(monitor,
               environment->serve_http(at.host, at.port, std::bind_front(&Parts::answer_monitor, this)));
  }
  if (!has_admin) return {};
  auto route = [this](net::HttpRequest request) { return answer_admin(std::move(request)); };
  auto served = environment->serve_http(address.host, address.port, std::move(route));
  // Kafka has no such port, so the configs of several nodes on one host do not set it.
  if (!served && !server.admin_listener.is_set()) {
    log.warn("Running without an admin port; set penstock.admin.listener to a free address: {}",
             served.error().what());
    return {};
  }
  TRY_ASSIGN(admin, std::move(served));
  if (auto tls = doors.nodes_port()) {
    admin->wrap_channels([&reactor = environment->control(), tls](std::unique_ptr<net::Channel> channel) {
      return net::make_tls_channel(std::move(channel), reactor, tls);
    });
  }
  return {};
}

std::string_view Broker::Parts::state() const {
  if (is_stopping) return "stopping";
  if (!is_ready) return "starting";
  return is_broker && lifecycle->is_fenced() ? "fenced" : "running";
}

aio::Task<base::Result<>> Broker::Parts::set_rack(std::string rack) {
  if (!is_broker)
    co_return base::fail(base::Errc::kConflict,
                         "Cannot set the rack: this node does not have the broker role");
  if (!metadata_config.rack().empty())
    co_return base::fail(base::Errc::kConflict, "Cannot set the rack: it is fixed by the config broker.rack");
  auto keep = [this, rack] { return write_rack(environment->disk(), directory, rack); };
  CO_TRY(co_await aio::run_blocking(environment->control(), std::move(keep)));
  co_await lifecycle->set_rack(std::move(rack));
  co_return base::Result<>();
}

replication::LogScrubber::Report Broker::Parts::damage() const {
  return scrubber ? scrubber->report() : replication::LogScrubber::Report{};
}

aio::Task<net::HttpReply> Broker::Parts::answer_admin(net::HttpRequest request) {
  if (admin_api->should_reload_token(request)) {
    auto read = [&disk = environment->disk(), path = server.admin_token_file()] {
      return read_token(disk, path);
    };
    // If the file is missing or empty, the previous token stays in effect.
    if (auto token = co_await aio::run_blocking(environment->control(), std::move(read)))
      admin_api->set_token(std::move(*token));
  }
  if (Backups::serves(request.target)) co_return co_await answer_backups(std::move(request));
  if (request.target.starts_with("/v1/")) co_return co_await admin_api->answer(std::move(request));
  co_return co_await answer_monitor(std::move(request));
}

aio::Task<net::HttpReply> Broker::Parts::answer_monitor(net::HttpRequest request) {
  if (request.method != "GET")
    co_return net::HttpReply{.status = 405, .body = "Method not allowed: use GET\n"};
  if (request.target == "/healthz") co_return co_await answer_health();
  const std::size_t path_end = std::min(request.target.find('?'), request.target.size());
  if (request.target.substr(0, path_end) == "/metrics")
    co_return co_await answer_metrics(request.target.erase(0, path_end + 1));
  co_return answer_open(request.target);
}

aio::Task<net::HttpReply> Broker::Parts::answer_health() {
  if (has_failed())
    co_return net::HttpReply{.status = 500,
                             .body = "Log directory failure; see this node's log for the cause\n"};
  const std::string silent = co_await pulse->ask();
  if (silent.empty()) co_return net::HttpReply{.body = "ok\n"};
  co_return net::HttpReply{
      .status = 500, .body = fmt::format("Unresponsive reactor threads: {}; see this node's log\n", silent)};
}

std::string Broker::Parts::why_not_ready() const {
  if (!is_broker) {
    const bool has_leader = metadata->raft().leader() != kafka::kNoNode;
    return is_ready && has_leader ? "" : "the metadata quorum has no leader yet";
  }
  return is_ready ? readiness->why_not(*metadata->images().current())
                  : "the broker is not registered and unfenced yet";
}

net::HttpReply Broker::Parts::answer_open(std::string_view path) const {
  if (path == "/readyz") {
    const std::string why = why_not_ready();
    if (why.empty()) return {.body = "ready\n"};
    return {.status = 503, .body = why + "\n"};
  }
  if (path == "/tls") return {.content_type = "application/json", .body = doors.nodes_json()};
  return {
      .status = 404,
      .body = "Not found. The routes are /healthz, /readyz, /metrics, /tls and, on the admin port, /v1\n"};
}

}  // namespace penstock::server
