// The bodies of AdminClient's call templates; only this module's .cc files include it.
//
// Lifetime: a GateHold keeps stop() waiting until the call has ended.
// Threads:  the client's reactor.
#pragma once

#include <algorithm>
#include <type_traits>
#include <utility>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "kafka/client/admin_client.h"
#include "kafka/client/retry_policy.h"
#include "kafka/error_codes.h"

namespace penstock::kafka {

class GateHold {
 public:
  explicit GateHold(aio::Gate& gate) : gate_(gate), is_inside_(gate.enter()) {}
  ~GateHold() {
    if (is_inside_) gate_.leave();
  }
  GateHold(const GateHold&) = delete;
  GateHold& operator=(const GateHold&) = delete;
  bool is_inside() const { return is_inside_; }

 private:
  aio::Gate& gate_;
  const bool is_inside_;
};

// AdminClient::stop() does not know a connection that was retired during a call, so the call closes it.
inline aio::CancelToken::Registration close_if_retired(const aio::CancelToken& stopping,
                                                       const std::shared_ptr<Connection>& connection) {
  return stopping.on_cancel([connection] {
    if (connection->is_expiring())
      connection->close({base::Errc::kShuttingDown, "the Kafka client is shutting down"});
  });
}

template <typename Where, typename Request>
aio::Task<base::Result<typename Request::Response>> AdminClient::try_once(
    Where where, Request request, base::MonoTime deadline, [[maybe_unused]] ErrorCode* lookup_code) {
  base::Result<std::shared_ptr<Connection>> connection;
  if constexpr (std::is_same_v<Where, CoordinatorOf>) {
    connection = co_await connection_to(where, deadline, lookup_code);
  } else {
    connection = co_await connection_to(where, deadline);
  }
  if (!connection) co_return base::fail(std::move(connection).error());
  const base::MonoTime until = std::min(deadline, reactor_.now() + options_.request_timeout);
  const auto on_stop = close_if_retired(stopping_.token(), *connection);
  auto response = co_await (*connection)->call(std::move(request), until);
  // After silence the next try takes a new connection.
  if (!response && response.error().code() == base::Errc::kTimedOut) (*connection)->close(response.error());
  if constexpr (Request::kApiKey == ApiKey::kCreateTopics || Request::kApiKey == ApiKey::kCreatePartitions ||
                Request::kApiKey == ApiKey::kDeleteTopics) {
    if (response && response->throttle_time_ms > 0 && !options_.waits_for_mutation_quota)
      (*connection)->close({base::Errc::kUnavailable, "the broker has muted the connection for a quota"});
  }
  co_return response;
}

template <typename Where, typename Request>
aio::Task<base::Result<typename Request::Response>> AdminClient::call_until(Where where, Request request,
                                                                            base::MonoTime deadline) {
  for (std::uint32_t tries = 0;; ++tries) {
    ErrorCode returned = ErrorCode::kNone;
    auto response = co_await try_once(where, request, deadline, &returned);
    std::optional<base::Error> cause;
    if (response) {
      auto code = retriable_failure(*response);
      // Of a partition's leader the next try asks whoever that is then; of one broker it would ask in vain.
      if constexpr (std::is_same_v<Where, LeaderOf> && Request::kApiKey == ApiKey::kDescribeProducers) {
        if (!response->topics.empty()) code = all_failed(response->topics.front().partitions);
      }
      if (!code) co_return response;
      returned = static_cast<ErrorCode>(*code);
      if (returned == ErrorCode::kThrottlingQuotaExceeded && !options_.waits_for_mutation_quota)
        co_return response;
      cause.emplace(base::Errc::kUnavailable,
                    fmt::format("{}: {}", api_name(Request::kApiKey), error_name(returned)));
    } else {
      const base::Errc code = response.error().code();
      if (code != base::Errc::kUnavailable && code != base::Errc::kTimedOut &&
          code != base::Errc::kLimitExceeded) {
        co_return response;
      }
      cause.emplace(response.error());
    }
    if constexpr (std::is_same_v<Where, LeaderOf>) forget_leaders(where.topic);
    if (options_.on_retry) options_.on_retry(*cause, returned);
    const auto slept = co_await back_off(tries, deadline, *cause);
    if (!slept) {
      // What the broker said last is worth more than that time is up.
      if (response && slept.error().code() != base::Errc::kShuttingDown) co_return response;
      co_return base::fail(slept.error());
    }
  }
}

template <typename Where, typename Request>
aio::Task<base::Result<typename Request::Response>> AdminClient::call(Where where, Request request) {
  const GateHold hold(gate_);
  if (!hold.is_inside()) co_return base::fail(base::Errc::kShuttingDown, "the Kafka client is shutting down");
  if (auto silence = rest()) co_return base::fail(std::move(*silence));
  bool is_any = false;
  if constexpr (std::is_same_v<Where, NodeId>) is_any = where == kNoNode;
  auto response = co_await call_until(std::move(where), std::move(request), call_deadline());
  note_end(response ? nullptr : &response.error(), is_any);
  co_return response;
}

template <typename Request>
aio::Task<base::Result<typename Request::Response>> AdminClient::ask_broker(NodeId broker, Request request) {
  if constexpr (requires { request.patience; }) {  // A Once.
    const GateHold hold(gate_);
    if (!hold.is_inside())
      co_return base::fail(base::Errc::kShuttingDown, "the Kafka client is shutting down");
    const base::MonoTime deadline = reactor_.now() + request.patience;
    co_return co_await try_once(broker, std::move(request), deadline);
  } else {
    co_return co_await call(broker, std::move(request));
  }
}

}  // namespace penstock::kafka
