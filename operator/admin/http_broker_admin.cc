#include "operator/admin/http_broker_admin.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/json_depth.h"
#include "base/net/http_client.h"
#include "operator/admin/node_dialer.h"
#include "operator/resources/cluster/security.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using base::fail;
using base::Result;
using Json = nlohmann::json;

// The object of an answer that is as documented, or the error that the status stands for.
Result<Json> object_of(int status, const std::string& body, const std::string& what) {
  Json object = base::is_json_deeper_than(body) ? Json() : Json::parse(body, nullptr, false);
  if (status == 200 || status == 409) {
    if (object.is_object()) return object;
    return fail(Errc::kCorrupt, what + ": the response is not a JSON object");
  }
  if (!object.is_object()) object = Json::object();
  const auto error = object.find("error");
  const std::string words = error != object.end() && error->is_string() ? error->get<std::string>() : "";
  const std::string text = what + ": HTTP " + std::to_string(status) + (words.empty() ? "" : ": " + words);
  if (status == 421) return fail(Errc::kConflict, text);
  if (status == 401 || status == 403) return fail(Errc::kPermissionDenied, text);
  if (status == 404) return fail(Errc::kNotFound, text);
  return fail(status >= 500 ? Errc::kUnavailable : Errc::kCorrupt, text);
}

template <typename T>
T field(const Json& object, const char* name, T fallback) {
  const auto found = object.find(name);
  if (found == object.end()) return fallback;
  if constexpr (std::is_same_v<T, bool>) return found->is_boolean() ? found->get<bool>() : fallback;
  if constexpr (std::is_integral_v<T>) return found->is_number_integer() ? found->get<T>() : fallback;
  if constexpr (std::is_same_v<T, std::string>) return found->is_string() ? found->get<T>() : fallback;
}

ClusterView read_view(const Json& object) {
  ClusterView view;
  view.controller = field(object, "controllerId", -1);
  view.is_active_controller = field(object, "isActiveController", false);
  view.cluster_id = field(object, "clusterId", std::string());
  view.under_replicated = field(object, "underReplicatedPartitions", std::int64_t{0});
  view.under_min_isr = field(object, "underMinIsrPartitions", std::int64_t{0});
  view.offline = field(object, "offlinePartitions", std::int64_t{0});
  const auto brokers = object.find("brokers");
  if (brokers != object.end() && brokers->is_array()) {
    for (const Json& row : *brokers) {
      view.brokers.push_back({field(row, "id", -1), field(row, "epoch", std::int64_t{-1}),
                              field(row, "fenced", false), field(row, "inControlledShutdown", false),
                              field(row, "rack", std::string()), field(row, "resting", false),
                              field(row, "demoted", std::string())});
    }
  }
  if (const auto voters = object.find("voters"); voters != object.end() && voters->is_array()) {
    view.is_blank = voters->empty() || field(object, "hasLostVote", false);
    for (const Json& id : *voters) {
      if (id.is_number_integer()) view.voters.push_back(id.get<std::int32_t>());
    }
  }
  const auto failover = object.find("lastFailover");
  if (failover != object.end() && failover->is_object()) {
    view.last_failover = {field(*failover, "ms", std::int64_t{0}), field(*failover, "brokerId", -1),
                          field(*failover, "atMs", std::int64_t{0})};
  }
  return view;
}

DiskState read_disk(const Json& object) {
  DiskState disk{.is_full = field(object, "diskFull", false),
                 .refused_partitions = field(object, "refusedPartitions", std::int64_t{0}),
                 .mended_segments = field(object, "mendedSegments", std::int64_t{0}),
                 .damaged_segments = field(object, "damagedSegments", std::int64_t{0}),
                 .stretches = {}};
  constexpr std::size_t kRefusedTopicsMax = 5;
  for (const Json& name : kube::list_at(object, "/refusedTopics")) {
    if (name.is_string() && disk.refused_topics.size() < kRefusedTopicsMax)
      disk.refused_topics.insert(name.get<std::string>());
  }
  const auto damage = object.find("damage");
  if (damage == object.end() || !damage->is_array()) return disk;
  for (const Json& row : *damage) {
    disk.stretches.push_back(
        {field(row, "partition", std::string()), field(row, "firstOffset", std::int64_t{-1}),
         field(row, "lastOffset", std::int64_t{-1}), field(row, "reason", std::string())});
  }
  return disk;
}

// Clients choose their names, and these come to terminals and into a resource of limited size.
std::string shown_name(const Json& row, const char* name) {
  constexpr std::size_t kBytesMax = 100;
  std::string text = field(row, name, std::string()).substr(0, kBytesMax);
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

std::set<Throttled> read_throttled(const Json& object) {
  std::set<Throttled> rows;
  for (const Json& row : kube::list_at(object, "/throttled"))
    rows.insert({shown_name(row, "quota"), shown_name(row, "user"), shown_name(row, "client")});
  return rows;
}

}  // namespace

const ClusterView::Broker* ClusterView::find(std::int32_t id) const {
  const auto found =
      std::find_if(brokers.begin(), brokers.end(), [id](const Broker& one) { return one.id == id; });
  return found == brokers.end() ? nullptr : &*found;
}

bool ClusterView::is_serving(std::int32_t id) const {
  const Broker* broker = find(id);
  return broker != nullptr && !broker->is_fenced && !broker->is_shutting_down;
}

aio::Task<Result<HttpBrokerAdmin::Reply>> HttpBrokerAdmin::call(AdminPort port, std::string method,
                                                                std::string target, std::string body,
                                                                std::optional<std::uint16_t> other_port) {
  const std::uint16_t number = other_port.value_or(port_);
  const base::MonoTime deadline =
      reactor_.now() + (target.starts_with("/v1/backups") || target.starts_with("/v1/backup-pins")
                            ? kBucketCallTimeout
                            : kCallTimeout);
  const std::string host = port.host.contains(':') ? "[" + port.host + "]" : port.host;
  const std::string where = host + ":" + std::to_string(number) + " " + method + " " + target;
  const bool has_keys = nodes_ != nullptr && !port.keys_of.empty();
  auto opened = co_await (has_keys ? nodes_->connect(port.keys_of, port.host, number, deadline)
                                   : transport_.connect(port.host, number, deadline));
  if (!opened) co_return fail(opened.error().context(method + " " + target));
  net::HttpClientRequest request{
      .method = std::move(method),
      .target = std::move(target),
      .host = "broker",
      .headers = "Authorization: Bearer " + port.token + "\r\nContent-Type: application/json\r\n",
      .body = std::move(body),
      .response_body_bytes_max = kReplyBytesMax};
  auto response = co_await net::http_exchange(reactor_, **opened, std::move(request), deadline);
  if (!response && response.error().code() == Errc::kTimedOut)
    co_return fail(Errc::kTimedOut, where + ": timed out waiting for the response");
  if (!response && response.error().code() != Errc::kCorrupt)
    co_return fail(Errc::kUnavailable, where + ": " + response.error().what());
  if (!response || response->status == 0 || response->received_bytes > kReplyBytesMax)
    co_return fail(Errc::kCorrupt, where + ": the response is not valid HTTP or is larger than 1 MiB");
  co_return Reply{response->status, std::move(response->body)};
}

aio::Task<Result<ClusterView>> HttpBrokerAdmin::describe_cluster(AdminPort port) {
  CO_TRY_ASSIGN(const Reply reply, co_await call(std::move(port), "GET", "/v1/cluster", ""));
  CO_TRY_ASSIGN(const Json object, object_of(reply.status, reply.body, "/v1/cluster"));
  co_return read_view(object);
}

aio::Task<Result<BrokerProcess>> HttpBrokerAdmin::describe_broker(AdminPort port) {
  CO_TRY_ASSIGN(const Reply reply, co_await call(std::move(port), "GET", "/v1/broker", ""));
  CO_TRY_ASSIGN(const Json object, object_of(reply.status, reply.body, "/v1/broker"));
  co_return BrokerProcess{field(object, "id", -1), field(object, "epoch", std::int64_t{-1}),
                          read_disk(object), read_throttled(object),
                          field(object, "followersServed", std::int64_t{-1})};
}

aio::Task<bool> HttpBrokerAdmin::accepts_connections(std::string host, int port) {
  const auto opened =
      co_await transport_.connect(host, static_cast<std::uint16_t>(port), reactor_.now() + base::seconds(1));
  co_return opened.has_value();
}

aio::Task<Result<TlsInUse>> HttpBrokerAdmin::describe_tls(std::string host) {
  CO_TRY_ASSIGN(const Reply reply,
                co_await call({std::move(host), ""}, "GET", "/tls", "", resources::kMonitorPort));
  CO_TRY_ASSIGN(const Json object, object_of(reply.status, reply.body, "/tls"));
  co_return TlsInUse{field(object, "phase", std::string()), field(object, "digest", std::string())};
}

aio::Task<Result<StopAnswer>> HttpBrokerAdmin::reserve_stop(AdminPort port, std::int32_t broker,
                                                            std::string holder) {
  const Json body = {{"brokerId", broker}, {"holder", std::move(holder)}};
  CO_TRY_ASSIGN(const Reply reply,
                co_await call(std::move(port), "POST", "/v1/stop-reservations", body.dump()));
  CO_TRY_ASSIGN(const Json object, object_of(reply.status, reply.body, "/v1/stop-reservations"));
  co_return StopAnswer{field(object, "granted", false), field(object, "reason", std::string())};
}

aio::Task<Result<>> HttpBrokerAdmin::release_stop(AdminPort port, std::int32_t broker) {
  const std::string target = "/v1/stop-reservations/" + std::to_string(broker);
  CO_TRY_ASSIGN(const Reply reply, co_await call(std::move(port), "DELETE", target, ""));
  CO_TRY(object_of(reply.status, reply.body, target));
  co_return Result<>();
}

aio::Task<Result<>> HttpBrokerAdmin::set_rack(AdminPort port, std::string rack) {
  const Json body = {{"rack", std::move(rack)}};
  CO_TRY_ASSIGN(const Reply reply, co_await call(std::move(port), "POST", "/v1/rack", body.dump()));
  CO_TRY_ASSIGN(const Json object, object_of(reply.status, reply.body, "/v1/rack"));
  if (reply.status == 409) co_return fail(Errc::kConflict, field(object, "error", std::string()));
  co_return Result<>();
}

aio::Task<Result<StopAnswer>> HttpBrokerAdmin::rest_leaders(AdminPort port, std::int32_t broker) {
  const Json body = {{"brokerId", broker}};
  CO_TRY_ASSIGN(const Reply reply,
                co_await call(std::move(port), "POST", "/v1/resting-brokers", body.dump()));
  CO_TRY_ASSIGN(const Json object, object_of(reply.status, reply.body, "/v1/resting-brokers"));
  co_return StopAnswer{field(object, "resting", false), field(object, "reason", std::string())};
}

aio::Task<Result<>> HttpBrokerAdmin::wake_leaders(AdminPort port, std::int32_t broker) {
  const std::string target = "/v1/resting-brokers/" + std::to_string(broker);
  CO_TRY_ASSIGN(const Reply reply, co_await call(std::move(port), "DELETE", target, ""));
  CO_TRY(object_of(reply.status, reply.body, target));
  co_return Result<>();
}

aio::Task<Result<AdminResponse>> HttpBrokerAdmin::call_backup_route(AdminPort port, std::string method,
                                                                    std::string target, std::string body) {
  return call(std::move(port), std::move(method), std::move(target), std::move(body));
}

aio::Task<Result<bool>> HttpBrokerAdmin::report_dead(AdminPort port, BrokerProcess process) {
  const Json body = {{"brokerId", process.id}, {"epoch", process.epoch}};
  CO_TRY_ASSIGN(const Reply reply, co_await call(std::move(port), "POST", "/v1/dead-brokers", body.dump()));
  CO_TRY_ASSIGN(const Json object, object_of(reply.status, reply.body, "/v1/dead-brokers"));
  co_return field(object, "fenced", false);
}

}  // namespace penstock::reconcile
