// ShareFetch: applies the request's acknowledgements, then acquires records for the member, by long poll.
//
// The acknowledgements come first, so that the records that they finish no longer count against the in-flight
// limit. The response has to wait for them in any case.
#include <algorithm>
#include <tuple>

#include "base/aio/sleep.h"
#include "broker/handlers/records/long_poll.h"
#include "broker/handlers/records/record_traffic.h"
#include "broker/handlers/records/replica_waits.h"
#include "broker/handlers/records/topic_tally.h"
#include "broker/handlers/services.h"
#include "broker/handlers/share/share_call.h"
#include "broker/replication/replica_manager.h"
#include "broker/share/share_manager.h"
#include "kafka/messages/share_fetch_request.h"
#include "kafka/messages/share_fetch_response.h"

namespace penstock::handlers {

namespace {

using kafka::ErrorCode;
using kafka::ShareFetchRequest;
using kafka::ShareFetchResponse;

constexpr std::int32_t kShareWaitMsMax = 300'000;
// This is about what a partition takes in memory while its fetch waits.
constexpr std::size_t kSharePartitionCostBytes = 400;
// Records that are not in the tail cache are copied into memory, which must not stall a reactor.
constexpr std::int64_t kShareResponseBytesMax = 16 << 20;
// This applies while response memory is short.
constexpr std::int64_t kShortShareResponseBytesMax = 256 << 10;
constexpr std::int8_t kRecordLimitMode = 1;

share::Status check_share_fetch_limits(const ShareFetchRequest& request) {
  if (request.share_acquire_mode < 0 || request.share_acquire_mode > kRecordLimitMode)
    return {ErrorCode::kInvalidRequest, "Invalid share acquire mode in the request."};
  if (request.is_renew_ack && (request.max_bytes != 0 || request.min_bytes != 0 || request.max_records != 0 ||
                               request.max_wait_ms != 0))
    return {ErrorCode::kInvalidRequest,
            "maxBytes, minBytes, maxRecords and maxWaitMs must be set to 0 if isRenewAck is true."};
  return {};
}

class ShareFetch {
 public:
  ShareFetch(RequestContext& context, ShareFetchRequest request)
      : context_(context),
        shares_(*context.services.shares),
        call_(context),
        request_(std::move(request)),
        deadline_(context.reactor.now() +
                  base::milliseconds(std::clamp(request_.max_wait_ms, 0, kShareWaitMsMax))) {}

  aio::Task<ShareFetchResponse> run() {
    share::Status status = call_.admit(request_);
    if (status.is_ok()) status = check_share_fetch_limits(request_);
    if (!status.is_ok()) co_return call_.refuse<ShareFetchResponse>(status);
    ShareCall::Acknowledgements named = ShareCall::take_acknowledgements(request_);
    const bool has_acknowledgements =
        std::ranges::any_of(named, [](const auto& entry) { return !entry.second.empty(); });
    const share::SessionView session = begin_session(named, has_acknowledgements);
    // The delay keeps a client from retrying in a tight loop.
    if (session.error == ErrorCode::kShareSessionLimitReached) {
      const LongPoll poll = long_poll(0);
      std::ignore = co_await aio::sleep_until(context_.reactor, deadline_, poll.ended());
    }
    if (session.error != ErrorCode::kNone) co_return call_.refuse<ShareFetchResponse>({session.error});
    call_.consumer().member.session = session.id;

    const bool is_closing = request_.share_session_epoch == share::kCloseSessionEpoch;
    if (!is_closing && request_.max_records > 0 && request_.max_bytes > 0) {
      for (const auto& [key, batches] : named) results_.try_emplace(key);
    }
    if (has_acknowledgements) {
      ShareCall::Statuses statuses = co_await call_.acknowledge(std::move(named), request_.is_renew_ack);
      for (auto& [key, outcome] : statuses) results_[key].acknowledged = std::move(outcome);
    }
    if (is_closing) {
      shares_.close_session(call_.session_key(), session.id);
    } else if (!request_.is_renew_ack) {
      co_await fetch(session);
    }
    co_return response();
  }

 private:
  struct PartitionResult {
    share::Status acknowledged;
    share::FetchResult fetched;
  };

  share::SessionView begin_session(const ShareCall::Acknowledgements& named, bool has_acknowledgements) {
    share::ShareSessions::Change change;
    for (const auto& [key, batches] : named) change.added.push_back(key);
    if (request_.share_session_epoch == share::kOpenSessionEpoch) {
      if (has_acknowledgements) return {.error = ErrorCode::kInvalidRequest};
      return shares_.open_session(context_.reactor, call_.session_key(), std::move(change.added),
                                  context_.disconnected);
    }
    for (const auto& topic : request_.forgotten_topics_data) {
      if (change.forgotten.size() + topic.partitions.size() > share::ShareSessions::kPartitionsMax)
        return {.error = ErrorCode::kInvalidRequest};
      for (const std::int32_t index : topic.partitions)
        change.forgotten.push_back({topic.topic_id, kafka::PartitionId(index)});
    }
    std::ranges::sort(change.forgotten);
    change.forgotten.erase(std::ranges::unique(change.forgotten).begin(), change.forgotten.end());
    return shares_.continue_session(call_.session_key(), request_.share_session_epoch, &change);
  }

  share::FetchPlan plan_without_partitions() const {
    std::int64_t bytes_max =
        std::min<std::int64_t>({kShareResponseBytesMax, request_.max_bytes, context_.fetch_bytes_max,
                                context_.services.replicas->config().fetch_bytes_max()});
    if (is_memory_short(context_)) bytes_max = std::min(bytes_max, kShortShareResponseBytesMax);
    return {.budget = {.limits = {.records_max = request_.max_records,
                                  .batch_size = request_.batch_size,
                                  .is_record_limit = request_.share_acquire_mode == kRecordLimitMode},
                       .bytes_max = bytes_max},
            .bytes_min = std::min<std::int64_t>(request_.min_bytes, bytes_max),
            .deadline = deadline_};
  }

  // The decoded request stays in memory during the wait, so its reservation is included.
  LongPoll long_poll(std::size_t partitions) const {
    const std::size_t bytes = partitions * kSharePartitionCostBytes +
                              (context_.reserved != nullptr ? context_.reserved->bytes() : 0);
    return {context_, context_.reactor, context_.disconnected, bytes, bytes};
  }

  aio::Task<> fetch(const share::SessionView& session) {
    const std::vector<replication::PartitionKey>& partitions = *session.partitions;
    const LongPoll poll = long_poll(partitions.size());
    share::FetchPlan plan = plan_without_partitions();
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      const replication::PartitionKey& key = partitions[(session.turn + i) % partitions.size()];
      const ErrorCode error = call_.check_partition(key);
      if (error == ErrorCode::kNone) {
        plan.keys.push_back(key);
        continue;
      }
      results_[key].fetched.status.error = error;
      // The client should learn of a new leader at once.
      if (tells_leader(error)) plan.deadline = context_.reactor.now();
    }
    if (plan.keys.empty()) co_return;
    co_await ReplicaWaits::wait(context_.services.replica_waits, context_.reactor, call_.image(), plan.keys);
    const std::vector<replication::PartitionKey> keys = plan.keys;
    std::vector<share::FetchResult> fetched =
        co_await shares_.fetch(context_.reactor, call_.consumer(), std::move(plan), poll.ended());
    // A fetch that has given way still returns the records that are available, like one that has timed out.
    if (poll.ended().is_cancelled() && !context_.disconnected.is_cancelled() &&
        std::ranges::all_of(fetched, &share::FetchResult::is_empty)) {
      share::FetchPlan at_once = plan_without_partitions();
      at_once.keys = keys;
      at_once.deadline = context_.reactor.now();
      fetched = co_await shares_.fetch(context_.reactor, call_.consumer(), std::move(at_once),
                                       context_.disconnected);
    }
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (context_.tally != nullptr)
        context_.tally->of(keys[i].topic_id)
            .count_fetch(fetched[i].status.error, fetched[i].records.size(), false);
      count_read(context_, keys[i], fetched[i].records.size());
      if (!fetched[i].is_empty()) results_[keys[i]].fetched = std::move(fetched[i]);
    }
  }

  ShareFetchResponse response() {
    ShareFetchResponse response;
    response.acquisition_lock_timeout_ms = call_.lock_duration_ms();
    for (auto& [key, result] : results_) {
      auto& partition = ShareCall::add_partition(response, key);
      call_.report(result.fetched.status, partition.error_code, partition.error_message);
      call_.report(result.acknowledged, partition.acknowledge_error_code,
                   partition.acknowledge_error_message);
      if (tells_leader(result.fetched.status.error) || tells_leader(result.acknowledged.error))
        call_.add_leader(response, partition, key);
      partition.records = std::move(result.fetched.records);
      for (const share::AcquiredRange& range : result.fetched.acquired)
        partition.acquired_records.push_back({range.first_offset, range.last_offset, range.delivery_count});
    }
    return response;
  }

  RequestContext& context_;
  share::ShareManager& shares_;
  ShareCall call_;
  ShareFetchRequest request_;
  const base::MonoTime deadline_;
  // These are the partitions that the request names, and those that have records or an error.
  std::map<replication::PartitionKey, PartitionResult> results_;
};

aio::Task<ShareFetchResponse> handle_share_fetch(RequestContext& context, ShareFetchRequest request) {
  ShareFetch fetch(context, std::move(request));
  co_return co_await fetch.run();
}

}  // namespace

// A connection keeps reading during a pipelined request, so a disconnect is noticed during the long poll.
extern const Handler share_fetch_handler =
    pipelined(make_handler<ShareFetchRequest, ShareFetchResponse, handle_share_fetch>());

}  // namespace penstock::handlers
