#include "tests/sim/transaction_history.h"

#include <string>

#include <gtest/gtest.h>

namespace penstock::sim::transaction_history_test {
namespace {

using Id = TransactionHistory::Id;

constexpr std::int64_t kTimeoutMs = 5'000;
constexpr std::int64_t kTooLateMs = kTimeoutMs + TransactionHistory::kGraceMs + 1;

// Client 0 copies two records with each transaction, one to each partition. Of records `from` and `from` + 1
// come the values 100 + `from` and 101 + `from`.
class TransactionHistoryTest : public ::testing::Test {
 protected:
  Id write(std::int64_t from, std::int64_t now_ms = 0) {
    const Id transaction = transactions.begin(0, from, from + 2);
    transactions.writes(transaction, 0, 100 + from);
    transactions.writes(transaction, 1, 101 + from);
    transactions.is_open(transaction, now_ms);
    return transaction;
  }
  Id commit(std::int64_t from) {
    const Id transaction = write(from);
    transactions.asks_to_commit(transaction, 1);
    transactions.ended(transaction, true);
    return transaction;
  }
  // Everything up to record `end`, each with a marker behind it.
  void read_all(std::int64_t end) {
    transactions.begin_final_read();
    for (std::int64_t from = 0; from < end; from += 2) {
      transactions.read(0, from, 100 + from);
      transactions.read(1, from, 101 + from);
    }
  }
  std::size_t violations() const { return history.violations().size(); }
  std::string first() const { return history.violations().empty() ? "" : history.violations().front(); }

  History history;
  TransactionHistory transactions{history, kTimeoutMs};
};

TEST_F(TransactionHistoryTest, AcceptsWhatIsCommittedAndRead) {
  commit(0);
  commit(2);
  transactions.goes_on(0, 4);
  read_all(4);
  transactions.end_final_read();
  EXPECT_EQ(violations(), 0u) << first();
  EXPECT_EQ(transactions.committed_count(), 2u);
}

TEST_F(TransactionHistoryTest, FindsALostTransaction) {
  commit(0);
  commit(2);
  read_all(2);
  transactions.end_final_read();
  EXPECT_EQ(violations(), 1u);
  EXPECT_NE(first().find("is lost"), std::string::npos) << first();
}

TEST_F(TransactionHistoryTest, FindsATornTransaction) {
  commit(0);
  read_all(0);
  transactions.read(1, 0, 101);
  transactions.end_final_read();
  EXPECT_EQ(violations(), 1u);
  EXPECT_NE(first().find("is torn"), std::string::npos) << first();
}

// Whoever reads one of its records knows that it is committed, although its client does not.
TEST_F(TransactionHistoryTest, FindsATornTransactionWhoseClientWasNotAnswered) {
  const Id transaction = write(0);
  transactions.asks_to_commit(transaction, 1);
  transactions.begin_final_read();
  transactions.read(0, 0, 100);
  transactions.end_final_read();
  EXPECT_EQ(violations(), 1u);
  EXPECT_NE(first().find("is torn"), std::string::npos) << first();
}

TEST_F(TransactionHistoryTest, ClaimsNothingOfATransactionThatIsNotDecided) {
  transactions.asks_to_commit(write(0), 1);
  transactions.begin_final_read();
  transactions.end_final_read();
  EXPECT_EQ(violations(), 0u) << first();
}

TEST_F(TransactionHistoryTest, FindsADoubledRecord) {
  commit(0);
  transactions.read(0, 0, 100);
  transactions.read(0, 0, 100);  // Read again.
  EXPECT_EQ(violations(), 0u) << first();
  transactions.read(0, 2, 100);
  EXPECT_EQ(violations(), 1u);
}

TEST_F(TransactionHistoryTest, FindsAnOffsetWithTwoValues) {
  commit(0);
  commit(2);
  transactions.read(0, 0, 100);
  transactions.read(0, 0, 102);
  EXPECT_EQ(violations(), 1u);
}

TEST_F(TransactionHistoryTest, FindsARecordThatWasWrittenElsewhereOrNowhere) {
  commit(0);
  transactions.read(1, 0, 100);
  transactions.read(0, 0, 999);
  EXPECT_EQ(violations(), 2u);
}

TEST_F(TransactionHistoryTest, FindsAReadOfWhatWasAborted) {
  const Id aborted = write(0);
  transactions.ended(aborted, false);
  const Id again = transactions.begin(0, 0, 2);
  transactions.writes(again, 0, 200);
  transactions.asks_to_commit(again, 1);
  transactions.read(0, 2, 200);
  EXPECT_EQ(violations(), 0u) << first();
  transactions.read(0, 0, 100);
  EXPECT_EQ(violations(), 1u);
}

TEST_F(TransactionHistoryTest, FindsAReadBeforeAnybodyHasAskedToCommit) {
  const Id transaction = write(0);
  transactions.read(0, 0, 100);
  EXPECT_EQ(violations(), 1u);
  transactions.asks_to_commit(transaction, 1);
  transactions.read(1, 0, 101);
  EXPECT_EQ(violations(), 1u);
}

TEST_F(TransactionHistoryTest, FindsAnAbortOfWhatWasRead) {
  const Id transaction = write(0);
  transactions.asks_to_commit(transaction, 1);
  transactions.read(0, 0, 100);
  transactions.ended(transaction, false);
  EXPECT_EQ(violations(), 1u);
}

TEST_F(TransactionHistoryTest, FindsRecordsOutOfOrder) {
  commit(0);
  commit(2);
  transactions.begin_final_read();
  transactions.read(0, 2, 100);
  transactions.read(0, 0, 102);
  transactions.read(1, 0, 101);
  transactions.read(1, 2, 103);
  transactions.end_final_read();
  EXPECT_EQ(violations(), 1u);
}

TEST_F(TransactionHistoryTest, LetsOthersWriteBetween) {
  commit(0);
  const Id other = transactions.begin(1, 0, 1);
  transactions.writes(other, 0, 50);
  transactions.asks_to_commit(other, 1);
  commit(2);
  read_all(4);
  transactions.read(0, 1, 50);
  transactions.end_final_read();
  EXPECT_EQ(violations(), 0u) << first();
}

TEST_F(TransactionHistoryTest, LearnsFromThePositionWhatBecameOfATransaction) {
  transactions.asks_to_commit(write(0), 1);
  transactions.goes_on(0, 2);  // It was committed.
  transactions.asks_to_commit(write(2), 1);
  transactions.goes_on(0, 2);  // It was not.
  EXPECT_EQ(violations(), 0u) << first();
  EXPECT_EQ(transactions.committed_count(), 1u);
  transactions.read(0, 2, 102);
  EXPECT_EQ(violations(), 1u);
}

TEST_F(TransactionHistoryTest, FindsRecordsWithoutTheirPosition) {
  commit(0);
  transactions.goes_on(0, 0);
  EXPECT_EQ(violations(), 1u);
}

TEST_F(TransactionHistoryTest, FindsAPositionWithoutItsRecords) {
  transactions.asks_to_commit(write(0), 1);
  transactions.goes_on(0, 2);
  transactions.begin_final_read();
  transactions.end_final_read();
  EXPECT_EQ(violations(), 1u);
  EXPECT_NE(first().find("is lost"), std::string::npos) << first();
}

TEST_F(TransactionHistoryTest, FindsAPositionThatNobodyHasAskedToCommit) {
  write(0);
  transactions.goes_on(0, 2);
  EXPECT_EQ(violations(), 1u);
}

TEST_F(TransactionHistoryTest, FindsAStableOffsetThatStands) {
  transactions.calm(0);
  transactions.stable(0, 3, 9, 1'000);
  transactions.stable(0, 3, 12, 1'000 + kTooLateMs - 1);
  EXPECT_EQ(violations(), 0u) << first();
  transactions.stable(0, 3, 12, 1'000 + kTooLateMs);
  EXPECT_EQ(violations(), 1u);
}

TEST_F(TransactionHistoryTest, LetsAStableOffsetMoveOrBeTheEnd) {
  transactions.calm(0);
  for (std::int64_t i = 0; i < 5; ++i) {
    transactions.stable(0, i, 9, i * (kTooLateMs - 1));
    transactions.stable(1, 9, 9, i * kTooLateMs);
  }
  EXPECT_EQ(violations(), 0u) << first();
}

TEST_F(TransactionHistoryTest, LetsAStableOffsetStandWhileThingsGoWrong) {
  transactions.stable(0, 3, 9, 0);
  transactions.stable(0, 3, 9, 2 * kTooLateMs);
  transactions.calm(2 * kTooLateMs);
  transactions.stable(0, 3, 9, 3 * kTooLateMs - 1);
  EXPECT_EQ(violations(), 0u) << first();
  transactions.stable(0, 3, 9, 3 * kTooLateMs);
  EXPECT_EQ(violations(), 1u);
}

TEST_F(TransactionHistoryTest, FindsATransactionThatOutlivesItsTimeOut) {
  transactions.calm(1'000);
  const Id quick = write(0, 1'000);
  transactions.asks_to_commit(quick, 1'000 + kTooLateMs - 1);
  transactions.ended(quick, true);
  EXPECT_EQ(violations(), 0u) << first();
  const Id slow = write(2, 1'000);
  transactions.asks_to_commit(slow, 1'000 + kTooLateMs);
  transactions.ended(slow, true);
  EXPECT_EQ(violations(), 1u);
}

TEST_F(TransactionHistoryTest, LetsATransactionOutliveItsTimeOutWhenItBeganAmongFaults) {
  const Id slow = write(0, 500);
  transactions.calm(1'000);
  transactions.asks_to_commit(slow, 1'000 + kTooLateMs);
  transactions.ended(slow, true);
  EXPECT_EQ(violations(), 0u) << first();
}

}  // namespace
}  // namespace penstock::sim::transaction_history_test
