#include "broker/server/admin/backups.h"

#include <optional>
#include <string>
#include <utility>

#include "base/aio/cross_reactor.h"
#include "base/aio/sleep.h"
#include "base/percent_decode.h"
#include "base/text.h"
#include "broker/remote/backup/broker_calls.h"
#include "broker/server/env/json_text.h"

namespace penstock::server {

namespace {

constexpr std::string_view kStoreRoute = "/v1/object-storage";
constexpr std::string_view kBackupsRoute = "/v1/backups";
constexpr std::string_view kJobsRoute = "/v1/backup-jobs";

std::string_view route_path(std::string_view target) { return target.substr(0, target.find('?')); }

net::HttpReply to_http(backup::JsonReply reply) {
  return {.status = reply.status, .content_type = "application/json", .body = std::move(reply.body) + "\n"};
}

base::Result<std::optional<std::string>> prefix_in_query(std::string_view target) {
  constexpr std::string_view kParameter = "?prefix=";
  const std::string_view query = target.substr(route_path(target).size());
  if (query.empty()) return std::nullopt;
  if (!query.starts_with(kParameter) || query.contains('&'))
    return base::fail(base::Errc::kInvalidArgument, "The only query parameter is prefix");
  auto prefix = base::percent_decode(query.substr(kParameter.size()));
  if (!prefix) return base::fail(base::Errc::kInvalidArgument, "prefix: invalid percent-encoding");
  return prefix;
}

}  // namespace

class Backups::Calls final : public backup::BrokerCalls {
 public:
  explicit Calls(std::unique_ptr<BrokerLinks> links) : links_(std::move(links)) {}

  aio::Task<base::Result<>> send(kafka::NodeId broker, backup::AnyBrokerCall call,
                                 base::Duration timeout) override {
    return std::visit([&](auto* typed) { return send_typed(broker, typed, timeout); }, call);
  }
  aio::Task<> stop() { return links_->stop(); }

 private:
  template <typename Request>
  aio::Task<base::Result<>> send_typed(kafka::NodeId broker, metadata::Call<Request>* call,
                                       base::Duration timeout) {
    auto response = co_await links_->call(broker, std::move(call->request), timeout);
    // A failed TLS handshake or authentication may also pass, for example while certificates are renewed.
    if (!response && response.error().code() != base::Errc::kUnsupported)
      co_return base::fail(base::Errc::kUnavailable, response.error().what());
    CO_TRY_ASSIGN(call->response, std::move(response));
    co_return base::Result<>{};
  }

  const std::unique_ptr<BrokerLinks> links_;
};

Backups::Backups(aio::Reactor& control, backup::BackupService::Parts service,
                 std::unique_ptr<BrokerLinks> backup_links, std::unique_ptr<BrokerLinks> restore_links)
    : control_(control),
      lane_(service.reactor),
      backup_calls_(std::make_unique<Calls>(std::move(backup_links))),
      restore_calls_(std::make_unique<Calls>(std::move(restore_links))) {
  service.backup_calls = backup_calls_.get();
  service.restore_calls = restore_calls_.get();
  service_ = std::make_unique<backup::BackupService>(std::move(service));
}

Backups::~Backups() = default;

aio::Task<> Backups::start() {
  co_await aio::run_on(control_, lane_, [this] {
    service_->start();
    return true;
  });
}

aio::Task<bool> Backups::stop_on_lane() {
  service_->cancel();
  co_await backup_calls_->stop();
  co_await restore_calls_->stop();
  co_await service_->stop();
  co_return true;
}

aio::Task<> Backups::stop() {
  co_await aio::call_on(control_, lane_, [this] { return stop_on_lane(); });
}

bool Backups::serves(std::string_view target) {
  const std::string_view path = route_path(target);
  return path == kStoreRoute || path == kJobsRoute || path == kBackupsRoute ||
         path.starts_with("/v1/backups/");
}

net::HttpReply Backups::answer_without_store(const net::HttpRequest& request) {
  if (request.method == "GET" && request.target == kStoreRoute)
    return to_http({200, R"({"configured":false})"});
  return to_http(backup::error_reply(409,
                                     "Backups need a node with the broker role, and with "
                                     "penstock.object.store.bucket or penstock.object.store.directory"));
}

aio::Task<net::HttpReply> Backups::answer(net::HttpRequest request, bool is_broker_ready) {
  co_return to_http(
      co_await aio::call_on(control_, lane_, [&] { return route(std::move(request), is_broker_ready); }));
}

aio::Task<backup::JsonReply> Backups::route(net::HttpRequest request, bool is_broker_ready) {
  const std::string_view path = route_path(request.target);
  const bool starts_job = request.method == "POST" && path == kJobsRoute;
  if (!starts_job && request.method != "GET") co_return backup::error_reply(405, "Method not allowed");
  if (path == kStoreRoute) co_return service_->describe_store();
  if (path != kJobsRoute) {
    const auto prefix = prefix_in_query(request.target);
    if (!prefix) co_return backup::error_reply(400, prefix.error().what());
    const std::string name(base::trim_start(path.substr(kBackupsRoute.size()), "/"));
    co_return co_await service_->describe_backups(name, *prefix);
  }
  // Until then its metadata may be old, and so would be the state of a restore.
  if (!is_broker_ready) co_return backup::error_reply(503, "This broker is starting or shutting down");
  if (!starts_job) co_return service_->describe_jobs();
  const auto members = read_json_object(request.body);
  co_return members ? service_->start_job(*members) : backup::error_reply(400, members.error().what());
}

}  // namespace penstock::server
