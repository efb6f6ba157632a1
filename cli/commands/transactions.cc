#include <fmt/format.h>

#include "base/clock.h"
#include "cli/client/session.h"
#include "cli/framework/command.h"
#include "cli/transactions/transaction_admin.h"
#include "cli/transactions/transaction_request.h"

namespace penstock::cli {

namespace {

using base::Result;

Result<int> run_transactions(const Options& options) {
  TRY_ASSIGN(const TransactionRequest request, read_transaction_request(options));
  TRY_ASSIGN(auto client, admin_options_of(options));
  return run_with_admin(std::move(client), [&](kafka::AdminClient& admin) -> aio::Task<int> {
    const auto done = co_await execute(admin, request, base::SystemClock().wall_ms());
    if (done) co_return 0;
    fmt::print(stderr, "{}\n", done.error().what());
    co_return 1;
  });
}

}  // namespace

extern const Command transactions_command;
const Command transactions_command = {
    .name = "transactions",
    .tool_name = "kafka-transactions",
    .summary = "Find and abort transactions that block read_committed consumers.",
    .synopsis =
        "[hanging | list | describe | describe-producers | find-hanging | abort | forceTerminateTransaction] "
        " "
        "[options]",
    .details =
        "subcommands:\n"
        "  hanging (the default)\n"
        "      Show the open transaction that blocks read_committed consumers in each partition, and how to "
        "resolve it.\n"
        "  list\n"
        "      List transactional IDs and their states.\n"
        "  describe --transactional-id ID\n"
        "      Show the state of one transactional ID.\n"
        "  describe-producers --topic TOPIC --partition N\n"
        "      Show the active producers of a partition.\n"
        "  find-hanging --topic TOPIC | --broker-id N\n"
        "      Find hanging transactions, which no coordinator will complete.\n"
        "  abort --topic TOPIC --partition N --start-offset OFFSET\n"
        "      Abort a hanging transaction in one partition. Do not abort other transactions this way, "
        "because they\n"
        "      could still commit without these records.\n"
        "  forceTerminateTransaction --transactional-id ID\n"
        "      Abort the open transaction of a transactional ID, and fence its producer.",
    .options = transaction_options(),
    .run = run_transactions,
};

}  // namespace penstock::cli
