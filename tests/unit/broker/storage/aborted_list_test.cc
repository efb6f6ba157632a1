// The list of aborted transactions of a segment, when a disk has damaged it.
#include <gtest/gtest.h>

#include "tests/support/sim_disk.h"
#include "tests/unit/broker/storage/batches.h"

namespace penstock::storage::aborted_list_test {
namespace {

class AbortedListTest : public ::testing::Test {
 protected:
  AbortedListTest() { open({}); }
  void open(LogOptions options) {
    options.disk = &disk_;
    options.directory = "/data/orders-3";
    log_ = std::move(*Log::open(options));
  }
  void send(std::int64_t producer) {
    append(*log_, batch({.producer_id = producer, .sequence = 0, .is_transactional = true}));
  }
  void end(std::int64_t producer) {
    append(*log_, marker(producer, 0, false), {.origin = AppendOrigin::kCoordinator});
  }
  void abort(std::int64_t producer) {
    send(producer);
    end(producer);
  }

  testing::SimDisk disk_;
  std::unique_ptr<Log> log_;
};

TEST_F(AbortedListTest, ADamagedListOfAbortedTransactionsIsMadeAnewAfterACrash) {
  abort(7);
  ASSERT_TRUE(log_->roll(1000));
  ASSERT_TRUE(log_->run_jobs());
  ASSERT_TRUE(log_->flush());
  const Offset flushed = log_->recovery_point();
  append(*log_, batch({}));
  log_.reset();
  disk_.corrupt("/data/orders-3/00000000000000000000.txnindex", 1, 0x08);
  open({.recovery_point = flushed});  // Which looks at the segment of the last flushed batch again.
  EXPECT_EQ(log_->view().aborted_transactions(Offset{0}, Offset{3})->size(), 1U);
}

TEST_F(AbortedListTest, ADamagedListOfAbortedTransactionsIsNotBelieved) {
  abort(7);
  abort(8);
  send(9);
  ASSERT_TRUE(log_->roll(1000));
  ASSERT_TRUE(log_->run_jobs());
  end(9);
  abort(10);
  for (const std::int64_t cut_to : {34, 33, 0}) {
    ASSERT_TRUE(log_->close());
    auto active = disk_.open("/data/orders-3/00000000000000000005.txnindex", base::OpenMode::kReadWrite);
    ASSERT_TRUE(active);
    ASSERT_TRUE((*active)->truncate(cut_to));
    ASSERT_TRUE((*active)->truncate(68));  // Zeros.
    open({.is_clean = true});
    EXPECT_EQ(log_->view().aborted_transactions(Offset{5}, Offset{8})->size(), 2U) << "made anew";
  }
  ASSERT_TRUE(log_->close());
  disk_.corrupt("/data/orders-3/00000000000000000000.txnindex", 35, 0x08);
  open({.is_clean = true});
  EXPECT_EQ(log_->view().aborted_transactions(Offset{0}, Offset{8})->size(), 4U) << "rebuilt at the start";
  ASSERT_TRUE(log_->close());
  open({.is_clean = true});
  disk_.corrupt("/data/orders-3/00000000000000000000.txnindex", 35, 0x08);
  const auto aborted = log_->view().aborted_transactions(Offset{0}, Offset{8});
  ASSERT_FALSE(aborted);
  EXPECT_EQ(aborted.error().code(), base::Errc::kCorrupt);
  EXPECT_EQ(log_->view().aborted_transactions(Offset{5}, Offset{8})->size(), 2U);
}

}  // namespace
}  // namespace penstock::storage::aborted_list_test
