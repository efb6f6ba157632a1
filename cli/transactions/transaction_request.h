// What `kafka-transactions` was asked to do: a subcommand and its options, as Kafka's tool has them.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "base/error.h"
#include "cli/framework/options.h"

namespace penstock::cli {

enum class TransactionAction {
  kHolding,  // Ours: who holds back those who read committed records.
  kList,
  kDescribe,
  kDescribeProducers,
  kFindHanging,
  kAbort,
  kForceTerminate,
};

struct TransactionRequest {
  TransactionAction action = TransactionAction::kHolding;
  std::string transactional_id;
  std::string topic;  // Empty: all.
  std::optional<std::int32_t> partition;
  std::optional<std::int32_t> broker;

  // For commands that are told: " --bootstrap-server HOST:PORT", " --context NAME", or nothing.
  std::string connection;
  // Only what is open for longer; of list and of kHolding. Negative: all.
  std::int64_t longer_than_ms = -1;
  std::string pattern;              // Of list; empty: all.
  std::int64_t timeout_max_ms = 0;  // Of find-hanging.

  // Of abort: where the transaction starts, or else whose it is.
  std::optional<std::int64_t> start_offset;
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::int32_t coordinator_epoch = 0;
};

std::span<const OptionSpec> transaction_options();

// ERRORS: kInvalidArgument, in the words of Kafka's tool where it has them.
base::Result<TransactionRequest> read_transaction_request(const Options& options);

}  // namespace penstock::cli
