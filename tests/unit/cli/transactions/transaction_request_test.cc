#include "cli/transactions/transaction_request.h"

#include <gtest/gtest.h>

#include "cli/kube/tunnel.h"

namespace penstock::cli::transaction_request_test {
namespace {

base::Result<TransactionRequest> read(std::vector<std::string> args) {
  const auto options = Options::parse(with_tunnel_options(transaction_options()), args);
  if (!options) return base::fail(options.error());
  return read_transaction_request(*options);
}

std::string error_of(std::vector<std::string> args) {
  const auto request = read(std::move(args));
  return request ? "no error" : request.error().what();
}

TEST(TransactionRequest, NothingAsksWhoHoldsReadersBack) {
  EXPECT_EQ(read({}).value().action, TransactionAction::kHolding);
  EXPECT_EQ(read({"hanging"}).value().longer_than_ms, 10'000);
  EXPECT_EQ(read({"--duration-filter", "0"}).value().longer_than_ms, 0);
}

TEST(TransactionRequest, ItsAdviceGoesToTheSameCluster) {
  EXPECT_EQ(read({"-n", "a", "--context", "my prod"}).value().connection,
            " --context 'my prod' --namespace a");
}

TEST(TransactionRequest, WhatKafkasToolTakes) {
  const TransactionRequest listed = read({"--bootstrap-server", "b:1", "list", "--duration-filter", "5",
                                          "--transactional-id-pattern", "a.*"})
                                        .value();
  EXPECT_EQ(listed.action, TransactionAction::kList);
  EXPECT_EQ(listed.longer_than_ms, 5);
  EXPECT_EQ(listed.pattern, "a.*");
  EXPECT_EQ(read({"list"}).value().longer_than_ms, -1);
  EXPECT_EQ(read({"describe", "--transactional-id", "x"}).value().transactional_id, "x");
  EXPECT_EQ(read({"forceTerminateTransaction", "--transactionalId", "x"}).value().transactional_id, "x");
  EXPECT_EQ(
      read({"describe-producers", "--topic", "t", "--partition", "3", "--broker-id", "2"}).value().broker, 2);
  EXPECT_EQ(read({"find-hanging", "--topic", "t"}).value().timeout_max_ms, 15 * 60'000);
  EXPECT_EQ(
      read({"find-hanging", "--broker-id", "1", "--max-transaction-timeout", "1"}).value().timeout_max_ms,
      60'000);
}

TEST(TransactionRequest, AbortByOffsetOrProducer) {
  EXPECT_EQ(read({"abort", "--topic", "t", "--partition", "0", "--start-offset", "7"}).value().start_offset,
            7);
  const TransactionRequest request = read({"abort", "--topic", "t", "--partition", "0", "--producer-id",
                                           "1000", "--producer-epoch", "2", "--coordinator-epoch", "-1"})
                                         .value();
  EXPECT_EQ(request.producer_id, 1000);
  EXPECT_EQ(request.producer_epoch, 2);
  EXPECT_EQ(request.coordinator_epoch, 0);
}

TEST(TransactionRequest, RefusesWhatKafkasToolRefuses) {
  const std::vector<std::string> abort = {"abort", "--topic", "t", "--partition", "0"};
  const auto with = [&](std::vector<std::string> more) {
    more.insert(more.begin(), abort.begin(), abort.end());
    return more;
  };
  EXPECT_TRUE(error_of(abort).starts_with("The transaction to abort must be identified either with"));
  EXPECT_EQ(error_of(with({"--producer-id", "1"})), "Missing required argument --producer-epoch");
  EXPECT_EQ(error_of(with({"--producer-id", "1", "--producer-epoch", "1"})),
            "Missing required argument --coordinator-epoch");
  EXPECT_TRUE(error_of({"find-hanging"}).starts_with("The `find-hanging` command requires either --topic"));
  EXPECT_EQ(error_of({"find-hanging", "--broker-id", "1", "--partition", "0"}),
            "The --partition argument requires --topic to be provided");
  EXPECT_EQ(error_of({"describe"}), "describe requires --transactional-id");
  EXPECT_EQ(error_of({"forceTerminateTransaction"}), "forceTerminateTransaction requires --transactional-id");
}

// What would be ignored could be the word that was to spare a transaction.
TEST(TransactionRequest, RefusesWhatTheActionDoesNotKnow) {
  EXPECT_EQ(error_of({"list", "--topic", "t"}), "list does not accept --topic");
  EXPECT_EQ(error_of({"abort", "--topic", "t", "--partition", "0", "--start-offset", "7",
                      "--transactional-id", "x"}),
            "abort does not accept --transactional-id");
  EXPECT_EQ(
      error_of({"abort", "--topic", "t", "--partition", "0", "--start-offset", "7", "--producer-id", "1"}),
      "--start-offset cannot be combined with --producer-id, --producer-epoch or --coordinator-epoch");
  EXPECT_EQ(error_of({"list", "now"}), "unexpected argument 'now'");
  EXPECT_TRUE(error_of({"liste"}).starts_with("unknown subcommand 'liste': choose from hanging, list,"));
}

}  // namespace
}  // namespace penstock::cli::transaction_request_test
