#include "broker/node/controller_router.h"

#include <algorithm>
#include <utility>

#include "base/aio/cross_reactor.h"
#include "base/aio/sleep.h"
#include "base/limit_delay.h"
#include "base/log.h"
#include "broker/controller/refusals.h"
#include "kafka/client/retry_policy.h"

namespace penstock::metadata {

using kafka::ErrorCode;

namespace {

constexpr base::Logger router_log("controller-router");
constexpr base::Duration kRetryPause = base::milliseconds(25);
constexpr base::Duration kAdminPatience = base::seconds(30);
constexpr base::Duration kPartitionsPatience = base::seconds(5);
constexpr base::Duration kPatienceMin = base::seconds(1);
// A request that times out behind others closes the connection for all of them.
constexpr std::size_t kForwardedAtOnceMax = 4;
constexpr std::size_t kForwardsWaitingMax = 10'000;

// No longer than the request allows, if it says so.
template <typename Request>
base::Duration patience_of(const Request& request, base::Duration longest) {
  if constexpr (requires { request.timeout_ms; }) {
    return std::clamp<base::Duration>(base::milliseconds(request.timeout_ms), kPatienceMin, longest);
  }
  return longest;
}

template <typename Response>
bool says_not_controller(const Response& response) {
  const auto code = kafka::retriable_failure(response);
  return code && static_cast<ErrorCode>(*code) == ErrorCode::kNotController;
}
bool says_not_controller(const kafka::DeleteAclsResponse& response) {
  return kafka::all_failed(response.filter_results) == kafka::to_wire(ErrorCode::kNotController);
}
bool says_not_controller(const kafka::AlterClientQuotasResponse& response) {
  return kafka::all_failed(response.entries) == kafka::to_wire(ErrorCode::kNotController);
}
// What the leader of the quorum itself answers knows no controller.
bool says_not_leader(std::int16_t code) {
  return static_cast<ErrorCode>(code) == ErrorCode::kNotLeaderOrFollower;
}
bool says_not_controller(const kafka::AddRaftVoterResponse& response) {
  return says_not_leader(response.error_code);
}
bool says_not_controller(const kafka::RemoveRaftVoterResponse& response) {
  return says_not_leader(response.error_code);
}
bool says_not_controller(const kafka::DescribeQuorumResponse& response) {
  return !response.topics.empty() && !response.topics.front().partitions.empty() &&
         says_not_leader(response.topics.front().partitions.front().error_code);
}

}  // namespace

ControllerRouter::ControllerRouter(ControllerRouterOptions options)
    : options_(std::move(options)),
      admin_slots_(kForwardedAtOnceMax, kForwardsWaitingMax, base::Limit::kControllerForwarding),
      handover_slots_(kForwardedAtOnceMax, kForwardsWaitingMax, base::Limit::kControllerForwarding) {}

const aio::SlotQueue* ControllerRouter::slots_of(Lane lane) const {
  if (lane == Lane::kAdmin) return &admin_slots_;
  return lane == Lane::kHandovers ? &handover_slots_ : nullptr;
}

aio::Task<> ControllerRouter::stop() {
  stopping_.cancel();
  for (auto& [link, epoch] : links_) {
    if (link) link->close(base::Error(base::Errc::kShuttingDown, "the node is shutting down"));
  }
  co_await gate_.close();
}

void ControllerRouter::on_leader_changed() {
  for (auto& [link, epoch] : links_) {
    if (options_.leader() != kafka::kNoNode && epoch == options_.epoch()) continue;
    if (const auto old = std::exchange(link, nullptr)) {
      old->close(base::Error(base::Errc::kUnavailable, "the active controller has changed"));
    }
  }
}

template <typename Request>
aio::Task<std::optional<typename Request::Response>> ControllerRouter::ask_leader(const Request& request,
                                                                                  Lane lane,
                                                                                  base::MonoTime deadline) {
  const kafka::NodeId leader = options_.leader();
  if (leader == kafka::kNoNode || options_.transport == nullptr) co_return std::nullopt;
  const auto endpoint = options_.where_is(leader);
  if (!endpoint) co_return std::nullopt;
  auto& kept = links_[static_cast<std::size_t>(lane)];
  if (kept.link == nullptr || kept.epoch != options_.epoch() || kept.link->endpoint() != *endpoint) {
    if (kept.link)
      kept.link->close(
          base::Error(base::Errc::kUnavailable, "the active controller or its address has changed"));
    kafka::ConnectionOptions connection;
    connection.client_id = "broker-" + std::to_string(options_.self.value()) + "-to-controller";
    kept = {std::make_shared<kafka::Link>(*options_.reactor, *options_.transport, gate_, *endpoint,
                                          std::move(connection)),
            options_.epoch()};
  }
  const auto link = kept.link;
  const auto connection = co_await link->connection(deadline);
  if (!connection) {
    router_log.debug("Failed to connect to controller {}: {}", leader, connection.error().what());
    co_return std::nullopt;
  }
  auto response = co_await (*connection)->call(request, deadline);
  if (response) co_return std::move(*response);
  router_log.debug("Request to controller {} failed: {}", leader, response.error().what());
  if (response.error().code() == base::Errc::kUnsupported) {
    co_return refuse_all(request, ErrorCode::kUnsupportedVersion);
  }
  if (response.error().code() == base::Errc::kTimedOut) link->drop(response.error());
  co_return std::nullopt;
}

ControllerRouter::Patience ControllerRouter::patience_for(kafka::ApiKey key) const {
  switch (key) {
    case kafka::ApiKey::kBrokerRegistration:
    case kafka::ApiKey::kBrokerHeartbeat:
    case kafka::ApiKey::kControllerRegistration:
      // Those who ask have a loop of their own.
      return {Lane::kLifecycle, false, options_.heartbeat_timeout};
    case kafka::ApiKey::kAlterPartition:
    case kafka::ApiKey::kAllocateProducerIds:
    case kafka::ApiKey::kAssignReplicasToDirs:
      return {Lane::kPartitions, true, kPartitionsPatience};
    case kafka::ApiKey::kElectLeaders:
    case kafka::ApiKey::kAlterPartitionReassignments:
      return {Lane::kHandovers, true, kAdminPatience};
    default:
      return {Lane::kAdmin, true, kAdminPatience};
  }
}

template <typename Request>
aio::Task<typename Request::Response> ControllerRouter::route(Request request, const Requester& requester) {
  if (!gate_.enter()) co_return refuse_all(request, ErrorCode::kNotController);
  const Patience patience = patience_for(Request::kApiKey);
  base::MonoTime deadline = options_.reactor->now() + patience_of(request, patience.time);
  std::optional<typename Request::Response> response;
  const aio::SlotQueue* slots = slots_of(patience.lane);
  aio::SlotQueue::Slot slot;
  while (!stopping_.is_cancelled()) {
    const bool is_forwarded = options_.leader() != options_.self && options_.leader() != kafka::kNoNode;
    if (is_forwarded && slots != nullptr && !slot) {
      const bool had_left = requester.has_left;  // Such a client did not intend to wait for the response.
      const base::MonoTime queued_at = options_.reactor->now();
      slot = co_await slots->acquire(*options_.reactor, requester.host, deadline, stopping_.token());
      if (!slot || (requester.has_left && !had_left)) break;
      // Time in the queue does not count, because a timeout from here on closes the shared connection.
      const base::MonoTime now = options_.reactor->now();
      deadline = std::max(deadline + (now - queued_at), now + kPatienceMin);
    }
    if (options_.leader() == options_.self) {
      slot.reset();
      Request copy = request;
      response = co_await options_.local->ask(*options_.reactor, std::move(copy));
    } else {
      response = co_await ask_leader(request, patience.lane, deadline);
    }
    if (response && !says_not_controller(*response)) break;
    if (!patience.is_tried_again || options_.reactor->now() + kRetryPause >= deadline) break;
    (void)co_await aio::sleep_for(*options_.reactor, kRetryPause, stopping_.token());
  }
  gate_.leave();
  if (response) co_return std::move(*response);
  co_return refuse_all(request,
                       stopping_.is_cancelled() ? ErrorCode::kNotController : ErrorCode::kRequestTimedOut);
}

template <typename Request>
aio::Task<> ControllerRouter::serve(aio::Reactor& home, Call<Request>& call) {
  auto make = [this, &call] { return route(std::move(call.request), call.requester); };
  call.response = co_await aio::call_on(home, *options_.reactor, std::move(make));
}

aio::Task<> ControllerRouter::answer(aio::Reactor& home, AnyCall call) {
  return std::visit([&](auto* typed) { return serve(home, *typed); }, call);
}

}  // namespace penstock::metadata
