#include "cli/consumer/group_session.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/consumer/broker_error.h"
#include "kafka/messages/consumer_group_heartbeat_request.h"
#include "kafka/messages/consumer_group_heartbeat_response.h"
#include "kafka/messages/find_coordinator_request.h"
#include "kafka/messages/find_coordinator_response.h"
#include "kafka/messages/share_group_heartbeat_request.h"
#include "kafka/messages/share_group_heartbeat_response.h"

namespace penstock::consumer {
namespace {

constexpr base::Duration kConsumerTick = base::milliseconds(100);
constexpr base::Duration kMetadataIntervalMin = base::milliseconds(100);
constexpr base::Duration kMissingTopicInterval = base::seconds(1);
// The coordinator may compute the assignment after the member has joined. Until then it is polled this often.
constexpr base::Duration kUnassignedHeartbeatInterval = base::milliseconds(500);

// The consumer repeats its calls itself, so each may be short enough to keep it responsive.
kafka::AdminClientOptions with_short_calls(kafka::AdminClientOptions options) {
  options.call_timeout = GroupSession::kCloseTimeout;
  return options;
}

template <typename Response>
base::Result<HeartbeatResult> heartbeat_result(const base::Result<Response>& response) {
  if (!response) return base::fail(response.error());
  HeartbeatResult result = {response->error_code, response->error_message, response->member_epoch,
                            response->heartbeat_interval_ms};
  if (!response->assignment) return result;
  PartitionSet& assignment = result.assignment.emplace();
  for (const auto& topic : response->assignment->topic_partitions) {
    for (const std::int32_t partition : topic.partitions) assignment.insert({topic.topic_id, partition});
  }
  return result;
}

base::Error explain_unsupported(const base::Error& error, GroupType type) {
  if (error.code() != base::Errc::kUnsupported) return error;
  return error.context(type == GroupType::kShare
                           ? "The cluster does not support share groups, which need the feature "
                             "share.version. Enable it with kafka-features.sh upgrade"
                           : "The cluster does not support group.protocol=consumer, which needs the feature "
                             "group.version. Enable it with kafka-features.sh upgrade");
}

}  // namespace

GroupSession::GroupSession(const Environment& environment, const Settings& settings)
    : environment_(environment),
      settings_(settings),
      admin_(environment.reactor, environment.transport, environment.random,
             with_short_calls(environment.client)),
      membership_(settings, base::Uuid::random(environment.random).to_string()),
      metadata_(settings),
      consumer_wakeup_(environment.reactor),
      heartbeat_wakeup_(environment.reactor),
      metadata_wakeup_(environment.reactor) {}

void GroupSession::start() {
  spawn(keep_metadata());
  spawn(keep_membership());
}

aio::Task<> GroupSession::stop() {
  is_stopping_ = true;
  if (coordinator_ != nullptr) {
    membership_.leave();
    // If this fails, the coordinator removes the member when its session expires.
    (void)co_await send_heartbeat(kCloseTimeout);
  }
  forget_coordinator();
  for (const auto& [node, link] : links_) link->close({base::Errc::kShuttingDown, "the consumer is closing"});
  heartbeat_wakeup_.notify();
  metadata_wakeup_.notify();
  co_await admin_.stop();
  co_await gate_.close();
}

void GroupSession::release(const PartitionSet& partitions) {
  membership_.release(partitions);
  heartbeat_wakeup_.notify();
}

void GroupSession::refresh_metadata() {
  if (!std::exchange(is_metadata_stale_, true)) metadata_wakeup_.notify();
}

void GroupSession::spawn(aio::Task<> task) { aio::spawn(gate_, "consumer", run_and_wake(std::move(task))); }

aio::Task<> GroupSession::run_and_wake(aio::Task<> task) {
  co_await std::move(task);
  consumer_wakeup_.notify();
}

aio::Task<> GroupSession::wait() { return consumer_wakeup_.wait_until(now() + kConsumerTick); }

void GroupSession::report(const base::Error& error) {
  using base::Errc;
  if (is_stopping_) return;
  if (error.code() == Errc::kUnavailable || error.code() == Errc::kTimedOut) {
    environment_.warn(error.what());
  } else {
    fail(error);
  }
}

void GroupSession::fail(const base::Error& error) {
  if (!failure_) failure_ = error;
  consumer_wakeup_.notify();
}

std::shared_ptr<kafka::Link> GroupSession::new_link(kafka::Endpoint endpoint) {
  // A broker returns the first batch of a fetch whatever its size.
  kafka::ConnectionOptions options;
  options.client_id = environment_.client.client_id;
  options.response_bytes_max = INT32_MAX;
  return std::make_shared<kafka::Link>(environment_.reactor, environment_.transport, gate_,
                                       std::move(endpoint), std::move(options));
}

base::Result<std::shared_ptr<kafka::Link>> GroupSession::link_to(std::int32_t node) {
  if (is_stopping_) return base::fail(base::Errc::kShuttingDown, "the consumer is closing");
  const std::optional<kafka::Endpoint> endpoint = metadata_.endpoint(node);
  if (!endpoint)
    return base::fail(base::Errc::kUnavailable,
                      fmt::format("broker {} is not in the cluster's metadata", node));
  std::shared_ptr<kafka::Link>& link = links_[node];
  if (link != nullptr && link->endpoint() == *endpoint) return link;
  if (link != nullptr)
    link->close({base::Errc::kUnavailable, fmt::format("broker {} has a new address", node)});
  link = new_link(*endpoint);
  return link;
}

aio::Task<> GroupSession::keep_metadata() {
  // The backoff grows while refreshes follow each other, as they do while a partition has no leader.
  aio::Backoff backoff(kMetadataIntervalMin, std::max(kMetadataIntervalMin, environment_.client.backoff_max));
  while (!is_stopping_ && !failure_) {
    const std::vector<std::string> before = metadata_.subscription();
    const bool was_loaded = metadata_.is_loaded();
    const auto response = co_await view::describe_topics(admin_, metadata_.query());
    const base::Result<> applied = response ? metadata_.apply(*response) : base::fail(response.error());
    if (!applied) report(applied.error());
    if (metadata_.is_loaded() != was_loaded || metadata_.subscription() != before) heartbeat_wakeup_.notify();
    consumer_wakeup_.notify();
    is_metadata_stale_ = !applied;
    const base::MonoTime earliest = now() + backoff.next();
    const bool lacks_topic = !settings_.is_pattern && !metadata_.has_topics();
    const base::MonoTime latest = now() + (lacks_topic ? kMissingTopicInterval : settings_.metadata_age_max);
    const auto due = [&] { return is_metadata_stale_ ? earliest : std::max(earliest, latest); };
    while (!is_stopping_ && now() < due()) co_await metadata_wakeup_.wait_until(due());
    if (now() > earliest + kMissingTopicInterval) backoff.reset();
  }
}

aio::Task<> GroupSession::keep_membership() {
  aio::Backoff backoff = new_backoff();
  while (!is_stopping_ && !failure_) {
    std::optional<base::Duration> delay;
    if (metadata_.is_loaded()) delay = co_await heartbeat();
    if (delay) backoff.reset();
    if (!is_stopping_) co_await heartbeat_wakeup_.wait_until(now() + (delay ? *delay : backoff.next()));
  }
}

aio::Task<base::Result<>> GroupSession::find_coordinator() {
  kafka::FindCoordinatorRequest request;
  request.coordinator_keys = {settings_.group};
  CO_TRY_ASSIGN(const auto response, co_await admin_.find_coordinator(std::move(request)));
  const std::string what = fmt::format("Failed to find the coordinator of group {}", settings_.group);
  if (is_stopping_ || response.coordinators.empty()) co_return base::fail(base::Errc::kUnavailable, what);
  const auto& found = response.coordinators.front();
  if (found.error_code != 0) co_return base::fail(broker_error(found.error_code).context(what));
  coordinator_ = new_link({found.host, static_cast<std::uint16_t>(found.port)});
  co_return base::Result<>();
}

void GroupSession::forget_coordinator() {
  if (const auto link = std::exchange(coordinator_, nullptr))
    link->close({base::Errc::kUnavailable, "closed the connection to the coordinator"});
}

aio::Task<base::Result<HeartbeatResult>> GroupSession::send_heartbeat(base::Duration timeout) {
  if (settings_.type == GroupType::kShare) {
    co_return heartbeat_result(
        co_await call_on(coordinator_, membership_.share_heartbeat(metadata_.subscription()), timeout));
  }
  co_return heartbeat_result(
      co_await call_on(coordinator_, membership_.consumer_heartbeat(metadata_.subscription()), timeout));
}

aio::Task<std::optional<base::Duration>> GroupSession::heartbeat() {
  if (coordinator_ == nullptr) {
    const base::Result<> found = co_await find_coordinator();
    if (!found) report(explain_unsupported(found.error(), settings_.type));
    if (!found) co_return std::nullopt;
  }
  const auto result = co_await send_heartbeat(environment_.client.request_timeout);
  if (is_stopping_) co_return std::nullopt;
  const base::Result<Membership::Next> next =
      result ? membership_.apply(*result) : base::fail(result.error());
  consumer_wakeup_.notify();
  if (!next) report(explain_unsupported(next.error(), settings_.type));
  if (!next || *next == Membership::Next::kFindCoordinator) forget_coordinator();
  if (next == Membership::Next::kSendNow) co_return base::Duration::zero();
  if (next != Membership::Next::kWaitInterval) co_return std::nullopt;
  const base::Duration interval = base::milliseconds(std::max(result->interval_ms, 1));
  co_return membership_.assigned().empty() ? std::min(interval, kUnassignedHeartbeatInterval) : interval;
}

}  // namespace penstock::consumer
