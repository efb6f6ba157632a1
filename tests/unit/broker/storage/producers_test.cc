#include <gtest/gtest.h>

#include "broker/storage/transaction_guards.h"
#include "tests/support/sim_disk.h"
#include "tests/support/watched_disk.h"
#include "tests/unit/broker/storage/batches.h"

namespace penstock::storage::producers_test {
namespace {

using kafka::ErrorCode;

class ProducersTest : public ::testing::Test {
 protected:
  ProducersTest() { open({}); }
  void open(LogOptions options) {
    options.disk = &disk_;
    options.directory = "/data/orders-3";
    log_ = std::move(*Log::open(options));
  }
  void restart_cleanly() {
    ASSERT_TRUE(log_->close());
    open({.is_clean = true});
  }
  AppendInfo send(int sequence, int epoch = 0, bool is_transactional = false, std::int64_t producer = 7) {
    return append(*log_, batch({.producer_id = producer,
                                .producer_epoch = static_cast<std::int16_t>(epoch),
                                .sequence = sequence,
                                .is_transactional = is_transactional}));
  }
  testing::SimDisk disk_;
  std::unique_ptr<Log> log_;
};

TEST_F(ProducersTest, LastFiveBatchesAreRecognised) {
  for (int i = 0; i < 7; ++i) EXPECT_EQ(send(i).error, ErrorCode::kNone);
  EXPECT_TRUE(send(2).is_duplicate);
  EXPECT_EQ(send(2).base_offset, Offset{2});
  EXPECT_EQ(send(1).error, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(send(9).error, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(log_->log_end_offset(), Offset{7});
}

TEST_F(ProducersTest, LastFiveBatchesAreRecognisedAfterACleanRestart) {
  // As when a broker stops before it has answered what it appended.
  for (int i = 0; i < 7; ++i) EXPECT_EQ(send(i).error, ErrorCode::kNone);
  restart_cleanly();
  for (int i = 2; i < 7; ++i) {
    EXPECT_TRUE(send(i).is_duplicate) << i;
    EXPECT_EQ(send(i).base_offset, Offset{i});
  }
  EXPECT_EQ(send(1).error, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(send(7).base_offset, Offset{7});
}

TEST_F(ProducersTest, LastFiveBatchesAreRecognisedBehindASnapshotAfterACrash) {
  for (int i = 0; i < 6; ++i) EXPECT_EQ(send(i).error, ErrorCode::kNone);
  ASSERT_TRUE(log_->roll(0));
  ASSERT_TRUE(log_->run_jobs());
  ASSERT_TRUE(log_->flush());
  EXPECT_EQ(send(6).error, ErrorCode::kNone);
  open({.recovery_point = log_->recovery_point()});
  for (int i = 2; i < 7; ++i) EXPECT_TRUE(send(i).is_duplicate) << i;
  EXPECT_EQ(send(7).base_offset, Offset{7});
}

TEST_F(ProducersTest, LastFiveBatchesAreRecognisedInSeveralSegmentsAfterACleanRestart) {
  for (int i = 0; i < 7; ++i) {
    EXPECT_EQ(send(i).error, ErrorCode::kNone);
    ASSERT_TRUE(log_->roll(0));
    ASSERT_TRUE(log_->run_jobs());
  }
  restart_cleanly();
  for (int i = 2; i < 7; ++i) EXPECT_TRUE(send(i).is_duplicate) << i;
  EXPECT_EQ(send(7).base_offset, Offset{7});
}

// While too few replicas are in sync, acks=all is refused and acks=1 goes on: segment after segment by age.
TEST_F(ProducersTest, BatchesAreRecognisedBelowManySmallSegmentsOfOthers) {
  for (int i = 0; i < 3; ++i) EXPECT_EQ(send(i).error, ErrorCode::kNone);
  for (int i = 0; i < 20; ++i) {
    append(*log_, batch({.records = 1}));
    ASSERT_TRUE(log_->roll(0));
    ASSERT_TRUE(log_->run_jobs());
  }
  restart_cleanly();
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(send(i).is_duplicate) << i;
}

TEST_F(ProducersTest, EpochsOnlyGrowAndBeginAtZero) {
  EXPECT_EQ(send(0, 1).error, ErrorCode::kNone);
  EXPECT_EQ(send(3, 2).error, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(send(0, 2).error, ErrorCode::kNone);
  EXPECT_EQ(send(1, 1).error, ErrorCode::kInvalidProducerEpoch);
}

TEST_F(ProducersTest, AnUnknownProducerMayStartAtAnySequence) {
  // As when its topic was deleted and recreated.
  EXPECT_EQ(send(3).error, ErrorCode::kNone);
  EXPECT_EQ(send(5).error, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(send(4).error, ErrorCode::kNone);
}

TEST_F(ProducersTest, AProducerThatMayHaveBeenForgottenGoesOnWhereItWas) {
  send(0);
  log_->expire_producers(1000 + 86'400'000);
  EXPECT_EQ(send(5).error, ErrorCode::kNone);
}

TEST_F(ProducersTest, AProducerMayHaveBeenForgottenBeforeARestart) {
  send(0);
  restart_cleanly();
  EXPECT_EQ(send(5, 0, false, 8).error, ErrorCode::kNone);
}

TEST_F(ProducersTest, AProducerWhoseBatchesWereDeletedGoesOnWhereItWas) {
  send(0);
  log_->set_high_watermark(Offset{1});
  ASSERT_TRUE(log_->increment_log_start_offset(Offset{1}, DeletionReason::kDeleteRecords));
  EXPECT_EQ(send(5, 0, false, 8).error, ErrorCode::kNone);
}

TEST_F(ProducersTest, SequencesWrap) {
  send(0);
  log_->expire_producers(1000 + 86'400'000);
  EXPECT_EQ(send(INT32_MAX).error, ErrorCode::kNone);
  EXPECT_EQ(send(0).error, ErrorCode::kNone);
}

TEST_F(ProducersTest, AreForgottenWhenIdle) {
  append(*log_, batch({.timestamp = 5, .producer_id = 7}), {.now_ms = 1000});
  log_->expire_producers(1000 + 86'400'000 - 1);
  EXPECT_EQ(log_->producer_count(), 1U);
  log_->expire_producers(1000 + 86'400'000);
  EXPECT_EQ(log_->producer_count(), 0U);
}

TEST_F(ProducersTest, OpenTransactionsHoldTheStableOffsetBack) {
  send(0);
  EXPECT_EQ(send(0, 0, true, 8).base_offset, Offset{1});
  EXPECT_EQ(append(*log_, batch({.producer_id = 8, .sequence = 1})).error, ErrorCode::kInvalidTxnState);
  log_->set_high_watermark(Offset{2});
  EXPECT_EQ(log_->last_stable_offset(), Offset{1});
  append(*log_, marker(8, 0, false, 3), {.origin = AppendOrigin::kCoordinator});
  EXPECT_EQ(log_->last_stable_offset(), Offset{1});
  log_->set_high_watermark(Offset{3});
  EXPECT_EQ(log_->last_stable_offset(), Offset{3});
  const auto aborted = log_->view().aborted_transactions(Offset{0}, Offset{3});
  ASSERT_TRUE(aborted);
  EXPECT_EQ(*aborted, (std::vector<AbortedTransaction>{{kafka::ProducerId{8}, Offset{1}}}));
  EXPECT_EQ(append(*log_, marker(8, 0, true, 2), {.origin = AppendOrigin::kCoordinator}).error,
            ErrorCode::kTransactionCoordinatorFenced);
}

TEST_F(ProducersTest, AReaderHearsOnlyOfAbortedTransactionsInWhatItGets) {
  std::vector<AbortedTransaction> all;
  for (int i = 0; i < 40; ++i) {
    const std::int64_t first = log_->log_end_offset().value();
    append(*log_, batch({.value_bytes = 2000, .producer_id = i, .is_transactional = true}));
    append(*log_, marker(i, 0, false), {.origin = AppendOrigin::kCoordinator});
    all.push_back({kafka::ProducerId{i}, Offset{first}});
  }
  const auto aborted_in = [&](std::int64_t from, std::int64_t bytes_max) {
    const auto read = log_->read({.from = Offset{from}, .bytes_max = bytes_max, .is_committed = true});
    return read.value().aborted;
  };
  EXPECT_EQ(aborted_in(0, 1 << 20), all);
  EXPECT_EQ(aborted_in(20, 100), std::vector(all.begin() + 10, all.begin() + 11));
  EXPECT_EQ(aborted_in(21, 100).at(0), all[10]) << "its marker is read";
  log_->drop_tail_cache();
  // From the file, whose index has an offset for every other transaction.
  const std::vector<AbortedTransaction> some = aborted_in(20, 100);
  EXPECT_GE(some.size(), 1U);
  EXPECT_LE(some.size(), 4U);
  EXPECT_EQ(some.front(), all[10]);
  EXPECT_EQ(aborted_in(0, 1 << 20), all);
  ASSERT_TRUE(log_->roll(0));
  ASSERT_TRUE(log_->run_jobs());
  EXPECT_LE(log_->view().read({.from = Offset{20}, .bytes_max = 100, .is_committed = true})->aborted.size(),
            4U);
}

TEST_F(ProducersTest, AMarkerTakesTheGuardOfWhoAsksTheCoordinator) {
  const auto guarded = [](std::uint64_t guard) {
    return LeaderAppend{.transaction = {.guard = guard, .is_guard_required = true}};
  };
  const auto begin = [this](int sequence, int epoch = 0) {
    return log_->begin_verification(kafka::ProducerId{7},
                                    kafka::ProducerEpoch(static_cast<std::int16_t>(epoch)), sequence, 1000);
  };
  const auto send_guarded = [&](int sequence, std::uint64_t guard) {
    return append(*log_, batch({.producer_id = 7, .sequence = sequence, .is_transactional = true}),
                  guarded(guard))
        .error;
  };
  EXPECT_EQ(send_guarded(0, 0), ErrorCode::kInvalidTxnState);
  const std::uint64_t first = begin(0).guard;
  EXPECT_NE(first, 0U);
  EXPECT_EQ(begin(1).guard, first) << "both are on their way";
  append(*log_, marker(7, 0, false), {.origin = AppendOrigin::kCoordinator});
  EXPECT_EQ(send_guarded(0, first), ErrorCode::kInvalidTxnState);
  const std::uint64_t second = begin(0).guard;
  EXPECT_NE(second, first);
  EXPECT_EQ(send_guarded(0, first), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(send_guarded(0, second), ErrorCode::kNone);
  EXPECT_EQ(begin(1).guard, 0U) << "it has begun";
  EXPECT_EQ(send_guarded(1, 0), ErrorCode::kNone);
  EXPECT_NE(begin(0, 1).guard, 0U) << "another epoch is another transaction";
  append(*log_, marker(7, 2, true), {.origin = AppendOrigin::kCoordinator});
  EXPECT_EQ(begin(0, 1).error, ErrorCode::kInvalidProducerEpoch);
}

TEST_F(ProducersTest, TheFirstBatchOfATransactionIsNotOvertakenByOneThatWasVerifiedSooner) {
  open({.config = {.is_compacted = true}});  // Which knows nothing of sequences that must come first.
  const std::uint64_t guard =
      log_->begin_verification(kafka::ProducerId{7}, kafka::ProducerEpoch{0}, 5, 1000).guard;
  log_->begin_verification(kafka::ProducerId{7}, kafka::ProducerEpoch{0}, 6, 1000);
  const LeaderAppend how{.transaction = {.guard = guard, .is_guard_required = true}};
  const auto numbered = [](int sequence) {
    return batch({.producer_id = 7, .sequence = sequence, .is_transactional = true});
  };
  EXPECT_EQ(append(*log_, numbered(6), how).error, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(append(*log_, numbered(5), how).error, ErrorCode::kNone);
  EXPECT_EQ(append(*log_, numbered(6), how).error, ErrorCode::kNone);
}

TEST_F(ProducersTest, GuardsThatNobodyAsksForAreForgotten) {
  TransactionGuards guards;
  const std::uint64_t first = guards.take(kafka::ProducerId{1}, kafka::ProducerEpoch{0}, 0, 5000);
  for (int i = 2; i < 5000; ++i) {
    guards.take(kafka::ProducerId{i}, kafka::ProducerEpoch{0}, 0,
                5000 + i * TransactionGuards::kLifetimeMs / 100);
    ASSERT_LE(guards.size(), 1000U);
  }
  EXPECT_EQ(guards.find(kafka::ProducerId{1}), nullptr);
  EXPECT_NE(guards.take(kafka::ProducerId{1}, kafka::ProducerEpoch{0}, 0, 5000), first);
}

TEST_F(ProducersTest, AMarkerOfVersionTwoEndsOnlyWhatIsOlder) {
  const auto end = [this](int epoch, std::int16_t version) {
    return append(*log_, marker(7, static_cast<std::int16_t>(epoch), true),
                  {.origin = AppendOrigin::kCoordinator, .transaction = {.version = version}})
        .error;
  };
  EXPECT_EQ(send(0, 0, true).error, ErrorCode::kNone);
  EXPECT_EQ(end(0, 2), ErrorCode::kInvalidProducerEpoch) << "it is of the transaction before";
  EXPECT_EQ(end(1, 2), ErrorCode::kNone);
  EXPECT_FALSE(log_->oldest_transaction());
  EXPECT_EQ(end(1, 2), ErrorCode::kNone) << "sent again";
  EXPECT_EQ(send(0, 1, true).error, ErrorCode::kNone);
  EXPECT_EQ(end(1, 2), ErrorCode::kInvalidProducerEpoch) << "sent again late";
  ASSERT_TRUE(log_->oldest_transaction());
  EXPECT_EQ(log_->oldest_transaction()->producer_epoch, kafka::ProducerEpoch{1});
  EXPECT_EQ(send(0, INT16_MAX, true).error, ErrorCode::kNone);
  EXPECT_EQ(end(INT16_MAX, 2), ErrorCode::kNone) << "there is no epoch behind it";
}

TEST_F(ProducersTest, VersionTwoBeginsAtSequenceZero) {
  open({.config = {.is_compacted = true}});
  const base::Bytes fifth = batch({.producer_id = 7, .sequence = 5, .is_transactional = true});
  EXPECT_EQ(append(*log_, fifth, {.transaction = {.version = 2}}).error,
            ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(append(*log_, fifth, {.transaction = {.version = 1}}).error, ErrorCode::kNone);
}

TEST_F(ProducersTest, TellsWhoHoldsReadersBackAndSinceWhen) {
  EXPECT_FALSE(log_->oldest_transaction());
  append(*log_, batch({}));
  const base::Bytes of_eight = batch({.timestamp = 50, .producer_id = 8, .is_transactional = true});
  append(*log_, of_eight, {.now_ms = 77'000});
  append(*log_, batch({.producer_id = 9, .is_transactional = true}), {.now_ms = 78'000});
  ASSERT_TRUE(log_->oldest_transaction());
  EXPECT_EQ(log_->oldest_transaction()->producer_id, kafka::ProducerId{8});
  EXPECT_EQ(log_->oldest_transaction()->first_offset, Offset{1});
  EXPECT_EQ(log_->oldest_transaction()->begun_ms, 77'000) << "whatever its records say";
  restart_cleanly();
  EXPECT_EQ(log_->oldest_transaction()->begun_ms, 50);
  const std::vector<ActiveProducer> producers = log_->producers();
  ASSERT_EQ(producers.size(), 2U);
  const ActiveProducer& eight = producers[producers[0].id == kafka::ProducerId{8} ? 0 : 1];
  EXPECT_EQ(eight.last_sequence, 0);
  EXPECT_EQ(eight.last_timestamp, 50);
  EXPECT_EQ(eight.transaction_first_offset, Offset{1});
  log_->expire_producers(INT64_MAX / 2);
  EXPECT_EQ(log_->producer_count(), 2U) << "never while a transaction is open";
}

TEST_F(ProducersTest, AbortedTransactionsOfAnEarlierSegmentOutliveATruncation) {
  send(0, 0, true);
  append(*log_, marker(7, 0, false), {.origin = AppendOrigin::kCoordinator});
  ASSERT_TRUE(log_->roll(0));
  ASSERT_TRUE(log_->run_jobs());
  append(*log_, batch({}));
  append(*log_, batch({}));
  ASSERT_TRUE(log_->truncate_to(Offset{3}, DeletionReason::kDivergence));
  ASSERT_TRUE(log_->flush());
  const std::vector<AbortedTransaction> aborted{{kafka::ProducerId{7}, Offset{0}}};
  EXPECT_EQ(log_->view().aborted_transactions(Offset{0}, Offset{3}).value(), aborted);
  const Offset flushed = log_->recovery_point();
  log_.reset();
  open({.recovery_point = flushed});
  EXPECT_EQ(log_->view().aborted_transactions(Offset{0}, Offset{3}).value(), aborted);
}

TEST_F(ProducersTest, AbortedTransactionsThatWereCutOffDoNotComeBackWhenKilled) {
  send(0, 0, true);
  append(*log_, marker(7, 0, false), {.origin = AppendOrigin::kCoordinator});
  ASSERT_TRUE(log_->flush());
  ASSERT_TRUE(log_->truncate_to(Offset{0}, DeletionReason::kDivergence));
  log_.reset();  // Before the next flush.
  open({.recovery_point = Offset{0}});
  ASSERT_EQ(log_->log_end_offset(), Offset{0});
  send(0, 0, true);
  append(*log_, marker(7, 0, true), {.origin = AppendOrigin::kCoordinator});
  EXPECT_TRUE(log_->view().aborted_transactions(Offset{0}, Offset{2})->empty()) << "this one was committed";
}

TEST_F(ProducersTest, ASnapshotThatCannotBeOpenedNowIsThereForTheNextStart) {
  send(0);
  ASSERT_TRUE(log_->close());
  testing::WatchedDisk watched(disk_);
  for (const base::Errc code : {base::Errc::kLimitExceeded, base::Errc::kPermissionDenied, base::Errc::kIo}) {
    watched.watch([&](std::string_view call, const std::string& path) -> base::Result<> {
      if (call == "open" && path.ends_with(".snapshot")) return base::fail(code, "open " + path);
      return {};
    });
    const auto files = disk_.files();
    const auto refused = Log::open({.disk = &watched, .directory = "/data/orders-3", .is_clean = true});
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code(), code);
    EXPECT_EQ(disk_.files(), files);
  }
  open({.is_clean = true});
  EXPECT_TRUE(send(0).is_duplicate);
}

TEST_F(ProducersTest, ALargeSnapshotDoesNotKeepTheLogClosed) {
  send(0);
  ASSERT_TRUE(log_->close());
  auto snapshot = disk_.open("/data/orders-3/00000000000000000001.snapshot", base::OpenMode::kReadWrite);
  ASSERT_TRUE(snapshot);
  ASSERT_TRUE((*snapshot)->truncate(65 << 20));  // As of a million and a half producers; damaged, too.
  const auto opened = Log::open({.disk = &disk_, .directory = "/data/orders-3", .is_clean = true});
  ASSERT_TRUE(opened) << opened.error().what();
  EXPECT_EQ((*opened)->producer_count(), 1U);
}

TEST_F(ProducersTest, AFlushThatIsLateTakesNoAbortedTransactionBack) {
  const auto abort = [this](std::int64_t producer) {
    send(0, 0, true, producer);
    append(*log_, marker(producer, 0, false), {.origin = AppendOrigin::kCoordinator});
  };
  abort(7);
  FlushJob late = log_->make_flush_job();
  abort(8);
  ASSERT_TRUE(log_->roll(1000));
  ASSERT_TRUE(log_->run_jobs());
  ASSERT_TRUE(late.run());
  restart_cleanly();
  EXPECT_EQ(log_->view().aborted_transactions(Offset{0}, Offset{4})->size(), 2U);
}

}  // namespace
}  // namespace penstock::storage::producers_test
