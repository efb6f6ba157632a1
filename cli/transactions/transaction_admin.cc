#include "cli/transactions/transaction_admin.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/client/kafka_tool.h"
#include "cli/framework/output.h"
#include "cli/framework/time_text.h"
#include "cli/transactions/coordinator_sight.h"
#include "cli/transactions/transaction_holders.h"
#include "cli/transactions/transaction_state.h"
#include "kafka/error_codes.h"
#include "kafka/messages/find_coordinator_request.h"
#include "kafka/messages/find_coordinator_response.h"
#include "kafka/messages/init_producer_id_request.h"
#include "kafka/messages/init_producer_id_response.h"
#include "kafka/messages/write_txn_markers_request.h"
#include "kafka/messages/write_txn_markers_response.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using kafka::AdminClient;
using kafka::ErrorCode;

namespace {

constexpr std::int8_t kTransactionalIdKey = 1;  // key_type of FindCoordinator.

std::string unless_negative(std::int64_t value) { return value < 0 ? "None" : std::to_string(value); }

Task<Result<>> print_transactions(AdminClient& admin, TransactionRequest request) {
  kafka::ListTransactionsRequest message;
  message.duration_filter = std::max<std::int64_t>(request.longer_than_ms, -1);
  if (!request.pattern.empty()) message.transactional_id_pattern = request.pattern;
  const auto listed = co_await list_transactions(admin, std::move(message));
  if (!listed) co_return fail(listed.error().context("Failed to list transactions"));
  std::vector<std::vector<std::string>> rows = {
      {"TransactionalId", "Coordinator", "ProducerId", "TransactionState"}};
  for (const ListedTransaction& one : *listed) {
    rows.push_back(
        {one.transactional_id, std::to_string(one.coordinator), std::to_string(one.producer_id), one.state});
  }
  write_output(tabbed(rows));
  co_return Result<>{};
}

Task<Result<std::int32_t>> coordinator_of(AdminClient& admin, std::string transactional_id) {
  kafka::FindCoordinatorRequest request;
  request.key_type = kTransactionalIdKey;
  request.coordinator_keys = {std::move(transactional_id)};
  const auto response = co_await admin.find_coordinator(std::move(request));
  if (!response) co_return fail(response.error());
  if (response->coordinators.size() != 1)
    co_return fail(Errc::kCorrupt, "the FindCoordinator response does not contain exactly one coordinator");
  co_return response->coordinators.front().node_id;
}

Task<Result<>> print_transaction(AdminClient& admin, std::string transactional_id, std::int64_t now_ms) {
  const std::string failure =
      fmt::format("Failed to describe transaction state of transactional-id `{}`", transactional_id);
  const auto found = co_await describe_transaction(admin, transactional_id);
  if (!found) co_return fail(found.error().context(failure));
  const auto coordinator = co_await coordinator_of(admin, transactional_id);
  if (!coordinator) co_return fail(coordinator.error().context(failure));
  std::vector<std::string> partitions;
  for (const TopicPartition& where : found->partitions) partitions.push_back(where.to_string());
  write_output(tabbed(
      {{"CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState",
        "TransactionTimeoutMs", "CurrentTransactionStartTimeMs", "TransactionDurationMs", "TopicPartitions"},
       {std::to_string(*coordinator), transactional_id, std::to_string(found->producer_id),
        std::to_string(found->producer_epoch), found->state, std::to_string(found->timeout_ms),
        unless_negative(found->started_ms),
        found->started_ms < 0 ? "None" : std::to_string(now_ms - found->started_ms),
        fmt::format("{}", fmt::join(partitions, ","))}}));
  co_return Result<>{};
}

Task<Result<>> show_producers(AdminClient& admin, TransactionRequest request) {
  const TopicPartition where{request.topic, *request.partition};
  const auto producers = co_await describe_producers(admin, where, request.broker);
  if (!producers) {
    co_return fail(producers.error().context(
        fmt::format("Failed to describe producers for partition {} on {}", where.to_string(),
                    request.broker ? fmt::format("broker {}", *request.broker) : "leader")));
  }
  std::vector<std::vector<std::string>> rows = {{"ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch",
                                                 "LastSequence", "LastTimestamp",
                                                 "CurrentTransactionStartOffset"}};
  for (const ActiveProducer& one : *producers) {
    rows.push_back({std::to_string(one.producer_id), std::to_string(one.producer_epoch),
                    std::to_string(std::max(one.coordinator_epoch, -1)), std::to_string(one.last_sequence),
                    std::to_string(one.last_timestamp), unless_negative(one.current_txn_start_offset)});
  }
  write_output(tabbed(rows));
  co_return Result<>{};
}

Task<Result<>> find_hanging(AdminClient& admin, TransactionRequest request, std::int64_t now_ms) {
  constexpr std::string_view kFailure = "Failed to find hanging transactions";
  auto open = co_await open_transactions(admin, {request.topic, request.partition, request.broker});
  if (!open) co_return fail(open.error().context(kFailure));
  std::erase_if(open->found, [&](const OpenTransaction& one) {
    return now_ms - one.producer.last_timestamp <= request.timeout_max_ms;
  });
  std::set<std::int64_t> producer_ids;
  for (const OpenTransaction& one : open->found) producer_ids.insert(one.producer.producer_id);
  const auto known = co_await coordinated(admin, std::move(producer_ids));
  if (!known) co_return fail(known.error().context(kFailure));
  const auto is_unlisted = [&known](const OpenTransaction& one) {
    return !known->contains(one.producer.producer_id);
  };
  if (std::ranges::any_of(open->found, is_unlisted)) {
    if (const auto why = co_await why_transactions_may_be_hidden(admin))
      co_return fail(Errc::kConflict, fmt::format("{}, because {}", kFailure, *why));
  }
  std::vector<std::vector<std::string>> rows = {{"Topic", "Partition", "ProducerId", "ProducerEpoch",
                                                 "CoordinatorEpoch", "StartOffset", "LastTimestamp",
                                                 "Duration(min)"}};
  for (const auto& [where, producer] : open->found) {
    if (is_coordinated(*known, {where, producer})) continue;
    rows.push_back(
        {where.topic, std::to_string(where.partition), std::to_string(producer.producer_id),
         std::to_string(producer.producer_epoch), std::to_string(std::max(producer.coordinator_epoch, -1)),
         std::to_string(producer.current_txn_start_offset), std::to_string(producer.last_timestamp),
         std::to_string((now_ms - producer.last_timestamp) / kMinuteMs)});
  }
  write_output(tabbed(rows));
  if (open->unanswered > 0) {
    co_return fail(
        Errc::kUnavailable,
        fmt::format("Failed to check {} partition(s) that have no leader or whose broker returned an error",
                    open->unanswered));
  }
  co_return Result<>{};
}

// If a transaction that its coordinator will commit is aborted in one partition, its producer is told that
// all is committed, and these records are gone.
Task<Result<>> check_is_hanging(AdminClient& admin, OpenTransaction open) {
  const std::int64_t producer_id = open.producer.producer_id;
  const std::string subject = fmt::format("transaction at offset {} of {}",
                                          open.producer.current_txn_start_offset, open.where.to_string());
  const auto epochs = co_await read_coordinator_epochs(admin);
  const auto known = co_await coordinated(admin, {producer_id});
  if (!known) co_return fail(known.error().context("Failed to look up the transaction at its coordinator"));
  if (is_coordinated(*known, open)) {
    co_return fail(
        Errc::kConflict,
        fmt::format("The {} is not hanging: its coordinator still tracks it under transactional ID "
                    "`{}`. If you abort it in only this partition, it could later commit without "
                    "these records. Use forceTerminateTransaction to abort the whole transaction.",
                    subject, known->at(producer_id).transactional_id));
  }
  if (known->contains(producer_id)) co_return Result<>{};
  const auto why = co_await why_transactions_may_be_hidden(admin, epochs.value_or(CoordinatorEpochs()));
  if (!why) co_return Result<>{};
  co_return fail(
      Errc::kConflict,
      fmt::format("Refusing to abort the {}: it may still commit, because {}\nRepeat the command as "
                  "a user who may describe the cluster, all topics and all transactional IDs.",
                  subject, *why));
}

Task<Result<>> abort(AdminClient& admin, TransactionRequest request) {
  const TopicPartition where{request.topic, *request.partition};
  const auto producers = co_await describe_producers(admin, where, {});
  if (!producers) {
    co_return fail(
        producers.error().context("Failed to validate producer state for partition " + where.to_string()));
  }
  const auto found =
      request.start_offset
          ? std::ranges::find(*producers, *request.start_offset, &ActiveProducer::current_txn_start_offset)
          : std::ranges::find(*producers, request.producer_id, &ActiveProducer::producer_id);
  if (found == producers->end() && request.start_offset) {
    co_return fail(Errc::kNotFound,
                   fmt::format("Could not find any open transactions starting at offset {} on partition {}",
                               *request.start_offset, where.to_string()));
  }
  if (found != producers->end() && found->current_txn_start_offset >= 0)
    CO_TRY(co_await check_is_hanging(admin, {where, *found}));
  if (request.start_offset) {
    request.producer_id = found->producer_id;
    request.producer_epoch = static_cast<std::int16_t>(found->producer_epoch);
    request.coordinator_epoch = std::max(found->coordinator_epoch, 0);
  }
  kafka::WriteTxnMarkersRequest message;
  auto& marker = message.markers.emplace_back();
  marker.producer_id = request.producer_id;
  marker.producer_epoch = request.producer_epoch;
  marker.coordinator_epoch = request.coordinator_epoch;
  marker.transaction_result = false;
  marker.topics.push_back({request.topic, {*request.partition}});
  const std::string failure = fmt::format("Failed to abort transaction of producer {} on partition {}-{}",
                                          request.producer_id, request.topic, *request.partition);
  const auto response = co_await admin.ask_leader(request.topic, *request.partition, std::move(message));
  if (!response) co_return fail(response.error().context(failure));
  std::optional<std::int16_t> code;
  for (const auto& answered : response->markers) {
    for (const auto& topic : answered.topics) {
      for (const auto& one : topic.partitions) code = one.error_code;
    }
  }
  if (!code)
    co_return fail(Errc::kCorrupt,
                   failure + ": the WriteTxnMarkers response has no result for the partition");
  if (*code == 0) co_return Result<>{};
  co_return fail(Errc::kConflict,
                 fmt::format("{}: {}", failure, kafka::error_message(static_cast<ErrorCode>(*code))));
}

// A new epoch for the transactional id: its coordinator aborts what is open, and the producer is fenced. An
// id that nobody knows would be made by that, so it is looked for first.
Task<Result<>> force_terminate(AdminClient& admin, std::string transactional_id) {
  const std::string failure = fmt::format("Failed to force terminate transactionalId `{}`", transactional_id);
  const auto found = co_await describe_transaction(admin, transactional_id);
  if (!found && found.error().code() == Errc::kNotFound && is_kafka_tool_mode()) {
    fmt::print(stderr, "WARN: The transactional id `{}` does not exist.\n", transactional_id);
    co_return Result<>{};
  }
  if (!found) co_return fail(found.error().context(failure));
  kafka::InitProducerIdRequest message;
  message.transactional_id = transactional_id;
  message.transaction_timeout_ms = found->timeout_ms;
  const auto response = co_await admin.ask_transaction_coordinator(transactional_id, std::move(message));
  if (!response) co_return fail(response.error().context(failure));
  if (response->error_code == 0) co_return Result<>{};
  co_return fail(
      Errc::kConflict,
      fmt::format("{}: {}", failure, kafka::error_message(static_cast<ErrorCode>(response->error_code))));
}

}  // namespace

std::string tabbed(const std::vector<std::vector<std::string>>& rows) {
  std::vector<std::size_t> widths(rows.front().size());
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string text;
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i)
      text += fmt::format("{:<{}}\t", output_name(row[i]), widths[i]);
    text += "\n";
  }
  return text;
}

Task<Result<>> execute(AdminClient& admin, TransactionRequest request, std::int64_t now_ms) {
  switch (request.action) {
    case TransactionAction::kHolding: {
      auto holders = co_await find_holders(admin, request.longer_than_ms, now_ms);
      if (!holders) co_return fail(holders.error().context("Failed to find open transactions"));
      write_output(holders_text(std::move(*holders), now_ms, request.connection));
      co_return Result<>{};
    }
    case TransactionAction::kList:
      co_return co_await print_transactions(admin, std::move(request));
    case TransactionAction::kDescribe:
      co_return co_await print_transaction(admin, std::move(request.transactional_id), now_ms);
    case TransactionAction::kDescribeProducers:
      co_return co_await show_producers(admin, std::move(request));
    case TransactionAction::kFindHanging:
      co_return co_await find_hanging(admin, std::move(request), now_ms);
    case TransactionAction::kAbort:
      co_return co_await abort(admin, std::move(request));
    case TransactionAction::kForceTerminate:
      co_return co_await force_terminate(admin, std::move(request.transactional_id));
  }
  co_return fail(Errc::kInternal, "internal error: unknown action");
}

}  // namespace penstock::cli
