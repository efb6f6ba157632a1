#include "cli/transactions/transaction_holders.h"

#include <gtest/gtest.h>

#include "cli/transactions/transaction_admin.h"

namespace penstock::cli::transaction_holders_test {
namespace {

constexpr std::int64_t kNowMs = 1'767'225'600'000;  // 2026-01-01T00:00:00Z

Holder ongoing(std::string topic, std::int64_t age_ms) {
  DescribedTransaction transaction{"copier 1", 1000, 3, "Ongoing", 900'000, kNowMs - age_ms, {{topic, 0}}};
  return {{std::move(topic), 0}, 17, 40, kNowMs - age_ms, 1000, std::move(transaction)};
}

TEST(TransactionHolders, NobodyWaits) {
  EXPECT_EQ(holders_text({}, kNowMs), "No transaction is blocking read_committed consumers.\n");
  EXPECT_TRUE(
      holders_text({{}, 0, 1}, kNowMs).ends_with("Recently started transactions are open in 1 partition.\n"));
  EXPECT_TRUE(
      holders_text({{}, 3, 0}, kNowMs).starts_with("Skipped 3 partition(s) without an available leader."));
}

TEST(TransactionHolders, TheOldestFirstAndEachKindExplainedOnce) {
  const Holder hanging{{"t", 4}, 5, 1, kNowMs - 7'260'000, 2000, {}};
  const std::string text =
      holders_text({{ongoing("a", 65'000), ongoing("b", 65'000), hanging}, 0, 0}, kNowMs);
  EXPECT_EQ(text, R"(Open transactions are blocking read_committed consumers in 3 partitions:

PARTITION  AT OFFSET  RECORDS  SINCE                 FOR   PRODUCER ID  TRANSACTIONAL ID  STATE
t-4        5          1        2025-12-31T21:59:00Z  2h1m  2000         -                 Hanging
a-0        17         40       2025-12-31T23:58:55Z  1m5s  1000         copier 1          Ongoing
b-0        17         40       2025-12-31T23:58:55Z  1m5s  1000         copier 1          Ongoing

Hanging: no coordinator tracks this transaction, so it will never complete. To abort it and discard its records in this partition, run:
  penstock transactions abort --topic t --partition 4 --start-offset 5

Ongoing: the producer is still running or has crashed. The coordinator will abort copier 1 at 2026-01-01T00:13:55Z, when the transaction times out.
To abort it now and discard its records, restart the application with the same transactional.id, or run:
  penstock transactions forceTerminateTransaction --transactional-id 'copier 1'
)");
}

TEST(TransactionHolders, OneThatIsBeingEnded) {
  Holder holder = ongoing("a", 65'000);
  holder.transaction->state = "PrepareCommit";
  const std::string text = holders_text({{holder}, 0, 0}, kNowMs, " --bootstrap-server b:1");
  EXPECT_TRUE(text.starts_with("Open transactions are blocking read_committed consumers in 1 partition:\n"));
  EXPECT_NE(text.find("--unavailable-partitions --bootstrap-server b:1"), std::string::npos);
  EXPECT_NE(text.find("PrepareCommit: the coordinator is completing the transaction"), std::string::npos);
  EXPECT_EQ(text.find("forceTerminate"), std::string::npos);
}

// A producer may go on with other transactions while one of its records hangs in a partition.
TEST(TransactionHolders, OnlyWhatTheCoordinatorHasOpenThereWillBeEnded) {
  OpenTransaction open{{"t", 0}, {}};
  open.producer.producer_id = 7;
  EXPECT_FALSE(is_coordinated({}, open));
  EXPECT_FALSE(is_coordinated({{7, {"x", 7, 0, "Ongoing", 1, 1, {{"t", 1}}}}}, open));
  EXPECT_TRUE(is_coordinated({{7, {"x", 7, 0, "Ongoing", 1, 1, {{"t", 0}}}}}, open));
}

TEST(TransactionHolders, TablesAreThoseOfKafkasTool) {
  EXPECT_EQ(tabbed({{"Topic", "N"}, {"t", "100"}}), "Topic\tN  \t\nt    \t100\t\n");
}

}  // namespace
}  // namespace penstock::cli::transaction_holders_test
