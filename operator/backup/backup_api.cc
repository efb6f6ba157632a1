#include "operator/backup/backup_api.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "operator/resources/cluster/security.h"
#include "operator/resources/desired/desired.h"

namespace penstock::reconcile {
namespace {

using kube::Json;

base::Errc code_of_http_status(int status) {
  switch (status) {
    case 400:
    case 413:
      return base::Errc::kInvalidArgument;
    case 401:
    case 403:
      return base::Errc::kPermissionDenied;
    case 404:
      return base::Errc::kUnsupported;
    case 409:
      return base::Errc::kConflict;
    default:
      return base::Errc::kUnavailable;
  }
}

}  // namespace

BackupApi::BackupApi(BrokerAdmin& admin, const Json& pod, std::string token)
    : admin_(&admin), pod_(kube::name_of(pod)), port_{kube::text_at(pod, "/status/podIP"), std::move(token)} {
  if (resources::made_for(pod) == resources::NodeTls::kAccept)
    port_.keys_of = kube::namespace_of(pod) + "/" + kube::label_of(pod, resources::kClusterLabel);
}

aio::Task<base::Result<Json>> BackupApi::call(std::string method, std::string target,
                                              std::string body) const {
  const auto response = co_await admin_->call_backup_route(port_, std::move(method), target, std::move(body));
  // The cause is left out, because it varies and would rewrite the status on every attempt.
  if (!response) co_return base::fail(response.error().code(), "pod " + pod_ + " did not respond");
  Json object = kube::parse_json(response->body).value_or(Json());
  if (response->status == 404 && kube::text_at(object, "/reason") == "BackupNotFound")
    co_return base::fail(base::Errc::kNotFound, kube::text_at(object, "/error"));
  if (response->status != 200 && response->status != 202) {
    co_return base::fail(code_of_http_status(response->status),
                         fmt::format("pod {} returned HTTP {} for {}: {}", pod_, response->status, target,
                                     kube::text_at(object, "/error")));
  }
  if (!object.is_object())
    co_return base::fail(base::Errc::kCorrupt, "pod " + pod_ + " returned no JSON object for " + target);
  co_return object;
}

aio::Task<base::Result<Json>> BackupApi::describe_storage() const {
  return call("GET", "/v1/object-storage", "");
}

aio::Task<base::Result<Json>> BackupApi::list_backups() const {
  CO_TRY_ASSIGN(Json response, co_await call("GET", "/v1/backups", ""));
  if (!response["backups"].is_array())
    co_return base::fail(base::Errc::kCorrupt, "pod " + pod_ + " returned no list of backups");
  co_return std::move(response["backups"]);
}

aio::Task<base::Result<Json>> BackupApi::find_backup(std::string name) const {
  auto backup = co_await call("GET", "/v1/backups/" + name, "");
  if (!backup && backup.error().code() == base::Errc::kNotFound) co_return Json();
  co_return backup;
}

aio::Task<base::Result<Json>> BackupApi::set_pinned(std::string name, bool is_pinned) const {
  return call(is_pinned ? "POST" : "DELETE", "/v1/backup-pins/" + name, "");
}

aio::Task<base::Result<Json>> BackupApi::list_jobs() const { return call("GET", "/v1/backup-jobs", ""); }

aio::Task<base::Result<Json>> BackupApi::start_job(Json request) const {
  return call("POST", "/v1/backup-jobs", request.dump());
}

}  // namespace penstock::reconcile
