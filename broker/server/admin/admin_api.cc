#include "broker/server/admin/admin_api.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "base/net/host_check.h"
#include "broker/health/demotion.h"
#include "broker/replication/isr_state.h"
#include "broker/server/env/json_text.h"

namespace penstock::server {

namespace {

constexpr std::size_t kHolderBytesMax = 256;
constexpr std::size_t kLossesMax = 20;
constexpr std::size_t kRackBytesMax = 256;
constexpr std::string_view kReservations = "/v1/stop-reservations";
constexpr std::string_view kResting = "/v1/resting-brokers";

net::HttpReply json(int status, std::string body) {
  return {.status = status, .content_type = "application/json", .body = std::move(body) + "\n"};
}

net::HttpReply refusal(int status, std::string_view why) {
  return json(status, fmt::format(R"({{"error":{}}})", json_string(why)));
}

net::HttpReply reply_of(base::Result<std::string> body) {
  return body ? json(200, std::move(*body)) : refusal(400, body.error().what());
}

// Takes as long for a wrong token as for the right one.
bool is_same(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  unsigned difference = 0;
  for (std::size_t i = 0; i < a.size(); ++i) {
    difference |= static_cast<unsigned>(static_cast<unsigned char>(a[i]) ^ static_cast<unsigned char>(b[i]));
  }
  return difference == 0;
}

base::Result<kafka::NodeId> read_broker(const std::map<std::string, std::string>& object) {
  TRY_ASSIGN(const std::int64_t id, json_integer(object, "brokerId"));
  if (id < 0 || id > INT32_MAX)
    return base::fail(base::Errc::kInvalidArgument, "brokerId: expected a broker ID from 0 to 2147483647");
  return kafka::NodeId(static_cast<std::int32_t>(id));
}

bool is_printable(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c >= 0x20 && c < 0x7f; });
}

// "3" in "/v1/stop-reservations/3"; nullopt when the target is of another collection, or has no id.
std::optional<kafka::NodeId> id_in(std::string_view target, std::string_view collection) {
  if (!target.starts_with(collection)) return std::nullopt;
  target.remove_prefix(collection.size());
  if (!target.starts_with('/')) return std::nullopt;
  target.remove_prefix(1);
  std::int32_t id = -1;
  const auto [end, code] = std::from_chars(target.data(), target.data() + target.size(), id);
  if (code != std::errc{} || end != target.data() + target.size() || id < 0) return std::nullopt;
  return kafka::NodeId(id);
}

std::string broker_text(const metadata::BrokerRegistration& broker, bool is_resting,
                        const health::Causes& demoted) {
  std::string text =
      fmt::format(R"({{"id":{},"epoch":{},"incarnation":{},"fenced":{},"inControlledShutdown":{})", broker.id,
                  broker.epoch, json_string(broker.incarnation_id.to_string()), broker.is_fenced,
                  broker.in_controlled_shutdown);
  if (broker.rack) text += fmt::format(R"(,"rack":{})", json_string(*broker.rack));
  if (is_resting) text += R"(,"resting":true)";
  if (const auto found = demoted.find(broker.id); found != demoted.end())
    text += fmt::format(R"(,"demoted":"{}")", cause_name(found->second));
  return text + "}";
}

std::string losses_text(const std::vector<replication::LogScrubber::Loss>& losses) {
  std::string text;
  for (std::size_t i = 0; i < std::min(losses.size(), kLossesMax); ++i) {
    text += fmt::format(R"({}{{"partition":{},"firstOffset":{},"lastOffset":{},"reason":{}}})",
                        i == 0 ? "" : ",", json_string(losses[i].partition), losses[i].from, losses[i].to - 1,
                        json_string(losses[i].reason));
  }
  return text;
}

std::int64_t count_led(const metadata::MetadataImage& image, kafka::NodeId node) {
  std::int64_t count = 0;
  image.for_each_topic([&](const metadata::Topic& topic) {
    for (const auto& partition : topic.partitions)
      if (partition != nullptr && partition->leader == node.value()) ++count;
  });
  return count;
}

std::string failover_text(const std::optional<metadata::LastFailover>& failover) {
  if (!failover) return "null";
  return fmt::format(R"({{"ms":{},"brokerId":{},"atMs":{}}})", failover->ms, failover->broker,
                     failover->at_wall_ms);
}

std::string throttled_text(const std::vector<security::ClientQuotas::Throttled>& all) {
  constexpr std::size_t kToldMax = 10;
  std::string text;
  for (const auto& [owner, wait] : std::span(all).first(std::min(all.size(), kToldMax))) {
    text += fmt::format(R"({}{{"quota":"{}","user":{},"client":{}}})", text.empty() ? "" : ",",
                        security::quota_name(owner.quota), quoted_name(owner.user), quoted_name(owner.id));
  }
  return text;
}

}  // namespace

std::optional<net::HttpReply> AdminAccess::refuse(const net::HttpRequest& request) const {
  if (request.has_origin)
    return refusal(403, "Requests from web browsers (with an Origin header) are not allowed");
  if (token.empty()) {
    // A website whose name it has made lead to this machine sends no Origin with a GET, but that name.
    if (is_loopback && !request.host.empty() && !net::is_loopback_host(request.host))
      return refusal(403,
                     "The Host header must be localhost or a loopback address, because "
                     "penstock.admin.token.file is not set");
    if (is_loopback) return std::nullopt;
    return refusal(403,
                   "The admin API is disabled: set penstock.admin.token.file, or bind "
                   "penstock.admin.listener to a loopback address");
  }
  if (is_same(request.authorization, "Bearer " + token)) return std::nullopt;
  return refusal(401,
                 "Missing or invalid admin token: send the header 'Authorization: Bearer TOKEN' with the "
                 "token from penstock.admin.token.file");
}

bool AdminApi::should_reload_token(const net::HttpRequest& request) {
  const base::MonoTime now = parts_.reactor.now();
  if (access_.token.empty() || request.authorization.empty() || now < may_reload_at_ ||
      is_same(request.authorization, "Bearer " + access_.token))
    return false;
  may_reload_at_ = now + base::seconds(1);
  return true;
}

const metadata::PartitionHealth& AdminApi::health() {
  auto image = parts_.metadata.images().current();
  if (image != counted_) {
    health_ = metadata::partition_health(*image, parts_.configs);
    counted_ = std::move(image);
  }
  return health_;
}

aio::Task<net::HttpReply> AdminApi::answer(net::HttpRequest request) {
  if (auto refused = access_.refuse(request)) co_return std::move(*refused);
  const std::string_view target = request.target;
  const auto is = [&](std::string_view method, std::string_view path) {
    return request.method == method && target == path;
  };
  if (is("GET", "/v1/broker")) co_return describe_broker();
  if (is("GET", "/v1/cluster")) co_return describe_cluster();
  if (is("POST", kReservations)) co_return reserve_stop(request.body);
  if (is("POST", "/v1/dead-brokers")) co_return co_await fence_dead(std::move(request.body));
  if (is("POST", "/v1/rack")) co_return co_await set_rack(std::move(request.body));
  if (is("POST", kResting)) co_return rest_leaders(request.body);
  if (is("GET", "/v1/log-levels") || is("POST", "/v1/log-levels")) co_return reply_of(log_levels(request));
  if (target == "/v1/request-log") co_return reply_of(request_log(request));
  if (request.method == "DELETE") {
    if (const auto broker = id_in(target, kReservations)) co_return release_stop(*broker);
    if (const auto broker = id_in(target, kResting)) co_return wake_leaders(*broker);
  }
  co_return refusal(
      404,
      "Unknown route or method. The routes are /v1/broker, /v1/cluster, /v1/rack, /v1/stop-reservations, "
      "/v1/resting-brokers, /v1/dead-brokers, /v1/log-levels and /v1/request-log");
}

net::HttpReply AdminApi::describe_broker() const {
  const auto epoch = parts_.lifecycle == nullptr ? kafka::kNoBrokerEpoch : parts_.lifecycle->epoch();
  const replication::LogScrubber::Report damage = parts_.damage();
  const bool is_full = parts_.is_disk_full();
  const std::int64_t refused = is_full ? count_led(*parts_.metadata.images().current(), parts_.node) : 0;
  return json(200, fmt::format(R"({{"id":{},"epoch":{},"incarnation":{},"state":{},"diskFull":{},)"
                               R"("refusedPartitions":{},"mendedSegments":{},"damagedSegments":{},)"
                               R"("damage":[{}],"throttled":[{}],"followersServed":{}}})",
                               parts_.node, epoch, json_string(parts_.incarnation.to_string()),
                               json_string(parts_.state()), is_full, refused, damage.mended, damage.segments,
                               losses_text(damage.losses),
                               throttled_text(parts_.quotas.throttled(parts_.reactor.now())),
                               replication::followers_served()));
}

net::HttpReply AdminApi::describe_cluster() {
  const metadata::PartitionHealth& counted = health();
  const auto& raft = parts_.metadata.raft();
  const health::Causes demoted = health::demoted_brokers(*counted_);
  std::string brokers;
  for (const auto& [id, broker] : counted_->brokers()) {
    if (!brokers.empty()) brokers += ',';
    brokers += broker_text(*broker, parts_.metadata.is_resting(id), demoted);
  }
  std::string voters;
  bool has_lost_vote = false;
  for (const raft::Voter& voter : raft.voters()) {
    voters += fmt::format("{}{}", voters.empty() ? "" : ",", voter.key.id);
    has_lost_vote |= voter.key.id == raft.self().id && !raft.is_self_voter();
  }
  return json(
      200,
      fmt::format(
          R"({{"clusterId":{},"controllerId":{},"controllerEpoch":{},"isActiveController":{},)"
          R"("metadataOffset":{},"voters":[{}],"hasLostVote":{},"brokers":[{}],"underReplicatedPartitions":{},)"
          R"("underMinIsrPartitions":{},"offlinePartitions":{},"lastFailover":{}}})",
          json_string(parts_.cluster_id), raft.heard_leader(), raft.epoch(),
          parts_.metadata.is_active_controller(), counted_->last_offset(), voters, has_lost_vote, brokers,
          counted.under_replicated, counted.under_min_isr, counted.offline,
          failover_text(parts_.metadata.last_failover())));
}

net::HttpReply AdminApi::not_controller() const {
  return json(421, fmt::format(R"({{"controllerId":{}}})", parts_.metadata.raft().heard_leader()));
}

net::HttpReply AdminApi::reserve_stop(const std::string& body) {
  const auto object = read_json_object(body);
  if (!object) return refusal(400, object.error().what());
  const auto broker = read_broker(*object);
  if (!broker) return refusal(400, broker.error().what());
  const auto holder = object->find("holder");
  if (holder == object->end() || holder->second.empty() || holder->second.size() > kHolderBytesMax ||
      !is_printable(holder->second)) {
    return refusal(400, "holder: expected 1 to 256 printable characters");
  }
  const auto answer = parts_.metadata.reserve_stop(*broker, holder->second);
  if (!answer) return not_controller();
  if (!answer->is_granted) {
    return json(409, fmt::format(R"({{"granted":false,"reason":{}}})", json_string(answer->reason)));
  }
  const auto left =
      std::chrono::duration_cast<base::milliseconds>(answer->expires - parts_.reactor.now()).count();
  return json(200, fmt::format(R"({{"granted":true,"expiresMs":{}}})", parts_.reactor.wall_ms() + left));
}

net::HttpReply AdminApi::release_stop(kafka::NodeId broker) {
  const auto released = parts_.metadata.release_stop(broker);
  if (!released) return not_controller();
  return json(200, fmt::format(R"({{"released":{}}})", *released));
}

net::HttpReply AdminApi::rest_leaders(const std::string& body) {
  const auto object = read_json_object(body);
  if (!object) return refusal(400, object.error().what());
  const auto broker = read_broker(*object);
  if (!broker) return refusal(400, broker.error().what());
  const auto reason = parts_.metadata.rest_leaders(*broker);
  if (!reason) return not_controller();
  if (reason->empty()) return json(200, R"({"resting":true})");
  return json(409, fmt::format(R"({{"resting":false,"reason":{}}})", json_string(*reason)));
}

net::HttpReply AdminApi::wake_leaders(kafka::NodeId broker) {
  const auto released = parts_.metadata.wake_leaders(broker);
  if (!released) return not_controller();
  return json(200, fmt::format(R"({{"released":{}}})", *released));
}

aio::Task<net::HttpReply> AdminApi::set_rack(std::string body) {
  const auto object = read_json_object(body);
  if (!object) co_return refusal(400, object.error().what());
  const auto rack = object->find("rack");
  if (rack == object->end() || rack->second.size() > kRackBytesMax || !is_printable(rack->second))
    co_return refusal(400, "rack: expected up to 256 printable characters");
  const auto done = co_await parts_.set_rack(rack->second);
  if (done) co_return json(200, fmt::format(R"({{"rack":{}}})", json_string(rack->second)));
  co_return refusal(done.error().code() == base::Errc::kConflict ? 409 : 500, done.error().what());
}

aio::Task<net::HttpReply> AdminApi::fence_dead(std::string body) {
  const auto object = read_json_object(body);
  if (!object) co_return refusal(400, object.error().what());
  const auto broker = read_broker(*object);
  if (!broker) co_return refusal(400, broker.error().what());
  const auto epoch = json_integer(*object, "epoch");
  if (!epoch) co_return refusal(400, epoch.error().what());
  const auto dead = co_await parts_.metadata.fence_dead(*broker, kafka::BrokerEpoch(*epoch));
  if (!dead) co_return not_controller();
  std::string text = fmt::format(R"({{"fenced":{})", dead->is_fenced);
  if (!dead->reason.empty()) text += fmt::format(R"(,"reason":{})", json_string(dead->reason));
  co_return json(200, text + "}");
}

}  // namespace penstock::server
