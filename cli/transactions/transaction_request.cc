#include "cli/transactions/transaction_request.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "cli/client/kubeconfig.h"
#include "cli/framework/time_text.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

// A transaction at work is seldom open for as long.
constexpr std::int64_t kHoldingMs = 10'000;

constexpr OptionSpec kTransactionOptions[] = {
    {"transactional-id", "ID", "Transactional ID for describe or forceTerminateTransaction."},
    {"transactionalId", "ID", ""},  // As Kafka's forceTerminateTransaction has it.
    {"topic", "TOPIC", "Topic for describe-producers, find-hanging or abort."},
    {"partition", "N", "Partition number for describe-producers, find-hanging or abort."},
    {"broker-id", "N",
     "Broker to query for describe-producers (default: the leader), or to search for find-hanging."},
    {"duration-filter", "MS",
     "With list or hanging, show only transactions open for longer than this (default 10000 for hanging)."},
    {"transactional-id-pattern", "REGEX",
     "With list, show only transactional IDs that match this regular expression."},
    {"max-transaction-timeout", "MINUTES",
     "With find-hanging, the longest transaction timeout that any producer uses (default 15)."},
    {"start-offset", "OFFSET", "With abort, the first offset of the transaction in the partition."},
    {"producer-id", "N", "With abort, the producer ID. Requires --producer-epoch and --coordinator-epoch."},
    {"producer-epoch", "N", "With abort, the producer epoch shown by describe-producers."},
    {"coordinator-epoch", "N", "With abort, the coordinator epoch shown by describe-producers."},
    {"bootstrap-server", "HOST:PORT",
     "Comma-separated list of brokers to connect to (default localhost:9092)."},
    {"command-config", "FILE", "Properties file for the client, such as TLS and SASL settings."},
};
constexpr std::string_view kOfAll[] = {"bootstrap-server", "command-config"};

struct ActionSpec {
  std::string_view name;
  TransactionAction action;
  std::vector<std::string_view> required;
  std::vector<std::string_view> optional;
};

const std::vector<ActionSpec>& actions() {
  using enum TransactionAction;
  static const std::vector<ActionSpec> kActions = {
      {"hanging", kHolding, {}, {"duration-filter"}},
      {"list", kList, {}, {"duration-filter", "transactional-id-pattern"}},
      {"describe", kDescribe, {"transactional-id"}, {}},
      {"describe-producers", kDescribeProducers, {"topic", "partition"}, {"broker-id"}},
      {"find-hanging", kFindHanging, {}, {"broker-id", "max-transaction-timeout", "topic", "partition"}},
      {"abort",
       kAbort,
       {"topic", "partition"},
       {"start-offset", "producer-id", "producer-epoch", "coordinator-epoch"}},
      {"forceTerminateTransaction", kForceTerminate, {}, {"transactional-id", "transactionalId"}},
  };
  return kActions;
}

Result<const ActionSpec*> find_action(const std::vector<std::string>& words) {
  if (words.empty()) return &actions().front();
  const auto found = std::ranges::find(actions(), words[0], &ActionSpec::name);
  if (found == actions().end()) {
    std::string names;
    for (const ActionSpec& action : actions())
      names += fmt::format("{}{}", names.empty() ? "" : ", ", action.name);
    return fail(Errc::kInvalidArgument,
                fmt::format("unknown subcommand '{}': choose from {}", words[0], names));
  }
  if (words.size() > 1)
    return fail(Errc::kInvalidArgument, fmt::format("unexpected argument '{}'", words[1]));
  return &*found;
}

// An option that the action would ignore could be the one that was to spare a transaction.
Result<> check_transaction_options(const Options& options, const ActionSpec& action) {
  const auto is_in = [](const auto& names, std::string_view name) {
    return std::ranges::find(names, name) != std::ranges::end(names);
  };
  for (const OptionSpec& option : kTransactionOptions) {
    if (!options.has(option.name) || is_in(kOfAll, option.name)) continue;
    if (is_in(action.required, option.name) || is_in(action.optional, option.name)) continue;
    return fail(Errc::kInvalidArgument, fmt::format("{} does not accept --{}", action.name, option.name));
  }
  for (const std::string_view name : action.required) {
    if (!options.has(name))
      return fail(Errc::kInvalidArgument, fmt::format("{} requires --{}", action.name, name));
  }
  return {};
}

Result<> read_abort(const Options& options, TransactionRequest& request) {
  TRY_ASSIGN(request.start_offset, options.number("start-offset", 0, INT64_MAX));
  TRY_ASSIGN(const auto producer_id, options.number("producer-id", 0, INT64_MAX));
  TRY_ASSIGN(const auto producer_epoch, options.number("producer-epoch", 0, INT16_MAX));
  TRY_ASSIGN(const auto coordinator_epoch, options.number("coordinator-epoch", -1, INT32_MAX));
  if (request.start_offset) {
    if (!producer_id && !producer_epoch && !coordinator_epoch) return {};
    return fail(
        Errc::kInvalidArgument,
        "--start-offset cannot be combined with --producer-id, --producer-epoch or --coordinator-epoch");
  }
  if (!producer_id) {
    return fail(
        Errc::kInvalidArgument,
        "The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or "
        "above) or with --producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)");
  }
  if (!producer_epoch) return fail(Errc::kInvalidArgument, "Missing required argument --producer-epoch");
  if (!coordinator_epoch)
    return fail(Errc::kInvalidArgument, "Missing required argument --coordinator-epoch");
  request.producer_id = *producer_id;
  request.producer_epoch = static_cast<std::int16_t>(*producer_epoch);
  // -1 is shown for a producer whose first transaction hangs; 0 is below every epoch.
  request.coordinator_epoch = static_cast<std::int32_t>(std::max<std::int64_t>(*coordinator_epoch, 0));
  return {};
}

Result<> check_find_hanging(const TransactionRequest& request) {
  if (request.topic.empty() && !request.broker) {
    return fail(Errc::kInvalidArgument,
                "The `find-hanging` command requires either --topic or --broker-id to limit the scope of the "
                "search");
  }
  if (request.topic.empty() && request.partition) {
    return fail(Errc::kInvalidArgument, "The --partition argument requires --topic to be provided");
  }
  return {};
}

}  // namespace

std::span<const OptionSpec> transaction_options() { return kTransactionOptions; }

Result<TransactionRequest> read_transaction_request(const Options& options) {
  TRY_ASSIGN(const ActionSpec* action, find_action(options.positional()));
  TRY(check_transaction_options(options, *action));
  TransactionRequest request;
  request.action = action->action;
  request.transactional_id = options.value_or("transactional-id", options.value_or("transactionalId", ""));
  if (request.action == TransactionAction::kForceTerminate && request.transactional_id.empty())
    return fail(Errc::kInvalidArgument, fmt::format("{} requires --transactional-id", action->name));
  request.topic = options.value_or("topic", "");
  request.connection = where_words(options) + option_words(options, {"bootstrap-server", "command-config"});
  TRY_ASSIGN(request.partition, options.number("partition", 0, INT32_MAX));
  TRY_ASSIGN(request.broker, options.number("broker-id", 0, INT32_MAX));
  TRY_ASSIGN(const auto longer_than_ms, options.number("duration-filter", INT64_MIN, INT64_MAX));
  request.longer_than_ms =
      longer_than_ms.value_or(request.action == TransactionAction::kHolding ? kHoldingMs : -1);
  request.pattern = options.value_or("transactional-id-pattern", "");
  TRY_ASSIGN(const auto minutes, options.number("max-transaction-timeout", 0, INT32_MAX));
  request.timeout_max_ms = minutes.value_or(15) * kMinuteMs;
  if (request.action == TransactionAction::kAbort) TRY(read_abort(options, request));
  if (request.action == TransactionAction::kFindHanging) TRY(check_find_hanging(request));
  return request;
}

}  // namespace penstock::cli
