#include "operator/connect/worker_client.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "operator/controller/ownership.h"
#include "operator/kube/object/conditions.h"
#include "operator/resources/connect/kafka_connect.h"

namespace penstock::reconcile {
namespace {

constexpr std::size_t kWorkerErrorBytesMax = 2000;

std::unexpected<base::Error> unexpected_response(const ConnectResponse& response) {
  return base::fail(base::Errc::kUnavailable,
                    fmt::format("HTTP {}: {}", response.status, error_message_of(response)));
}

}  // namespace

std::vector<const Json*> worker_pods(const Deps& deps, const std::string& ns, const std::string& connect) {
  std::vector<const Json*> pods = deps.store.pods.with_label(ns, resources::kConnectLabel, connect);
  const std::string set_uid =
      kube::uid_of(deps.store.stateful_sets.find(ns, resources::workers_name(connect)));
  // A copy of a pod may have the labels, and a restored one has the address of the original's pod.
  std::erase_if(pods, [&set_uid](const Json* pod) {
    return set_uid.empty() || kube::text_at(controller_of(*pod), "/uid") != set_uid;
  });
  return pods;
}

std::string error_message_of(const ConnectResponse& response) {
  const Json body = kube::parse_json(response.body).value_or(Json());
  return kube::up_to(kube::text_at(body, "/message", "the response has no message"), kWorkerErrorBytesMax);
}

WorkerClient::WorkerClient(Deps& deps, const std::string& ns, const std::string& connect,
                           const std::string& spread)
    : api_(*deps.connect) {
  for (const Json* pod : worker_pods(deps, ns, connect)) {
    pods_.push_back({kube::name_of(*pod), kube::text_at(*pod, "/status/podIP")});
    if (is_pod_ready(*pod) && !pods_.back().address.empty()) ready_hosts_.push_back(pods_.back().address);
  }
  if (ready_hosts_.empty()) return;
  const std::size_t first = std::hash<std::string>()(spread) % ready_hosts_.size();
  std::ranges::rotate(ready_hosts_, ready_hosts_.begin() + static_cast<std::ptrdiff_t>(first));
}

std::optional<std::string> WorkerClient::pod_of(const std::string& worker_id) const {
  for (const Pod& pod : pods_) {
    // On the local runtime, a worker advertises its address instead of its DNS name.
    if (worker_id.starts_with(pod.name + ".") || worker_id.starts_with(pod.address + ":")) return pod.name;
  }
  return std::nullopt;
}

aio::Task<base::Result<Json>> WorkerClient::read(std::string target) {
  base::Result<Json> result = base::fail(base::Errc::kUnavailable, "no worker is ready");
  for (std::size_t tries = ready_hosts_.size(); tries > 0; --tries) {
    const auto response = co_await send({.target = target});
    if (!response) {
      result = base::fail(response.error());
    } else if (response->status == 200) {
      co_return kube::parse_json(response->body);
    } else if (response->status == 404 && base::to_lower(error_message_of(*response)).contains("connector")) {
      // The 404 of a worker that is still starting mentions no connector, and proves nothing.
      co_return Json();
    } else {
      result = unexpected_response(*response);
    }
    std::ranges::rotate(ready_hosts_, ready_hosts_.begin() + 1);
  }
  co_return result;
}

aio::Task<base::Result<ConnectResponse>> WorkerClient::send(ConnectRequest request) {
  if (ready_hosts_.empty()) co_return base::fail(base::Errc::kUnavailable, "no worker is ready");
  auto response = co_await api_.call(ready_hosts_.front(), std::move(request));
  if (response) elapsed_ms_ += response->elapsed_ms;
  co_return response;
}

aio::Task<base::Result<>> WorkerClient::write(std::string method, std::string target) {
  CO_TRY_ASSIGN(const ConnectResponse response, co_await send({std::move(method), std::move(target)}));
  if (response.status / 100 != 2 && response.status != 404) co_return unexpected_response(response);
  co_return base::Result<>();
}

}  // namespace penstock::reconcile
