#include "broker/replication/log_cleaner.h"

#include <atomic>
#include <set>

#include <gtest/gtest.h>

#include "base/log.h"
#include "base/metrics.h"
#include "kafka/record_batch_builder.h"
#include "replica_manager_fixture.h"

namespace penstock::replication::log_cleaner_test {
namespace {

using namespace testing;

constexpr int kKeys = 5;

class LogCleanerTest : public ReplicaManagerTest {
 protected:
  LogCleanerTest() {
    log_.segment_bytes = 700;
    log_.is_deleted = false;
    log_.is_compacted = true;
    limits_.backoff = seconds(1);
  }
  ~LogCleanerTest() override { stop(); }

  void start() {
    cleaner_ = std::make_unique<LogCleaner>(
        *manager_, home_, limits_, base::Hash128{.high = 1, .low = 2},
        LogCleaner::Hooks{.on_damage = [this](const PartitionKey& key) { damaged_.insert(key); },
                          .free_bytes = [this] { return free_bytes_.load(); }});
    cleaner_->start();
  }
  void stop() {
    if (!cleaner_) return;
    run(finish(cleaner_->stop()));
    cleaner_.reset();
  }
  void append(std::int32_t partition, int count) {
    for (int i = 0; i < count; ++i) {
      kafka::RecordBatchBuilder builder({});
      builder.append(kWallMs, base::as_bytes("key-" + std::to_string(i % kKeys)),
                     base::as_bytes(std::to_string(i)));
      const auto outcome =
          run(manager_->append_and_commit(home_, key_of(partition), *builder.build(), seconds(1)),
              milliseconds(50));
      ASSERT_TRUE(outcome.is_ok());
    }
  }
  storage::Log& log(std::int32_t partition) {
    return manager_->set_of(key_of(partition)).find(key_of(partition))->log();
  }
  std::string first_segment(std::int32_t partition) {
    return kDataDirectory + "/orders-" + std::to_string(partition) + "/00000000000000000000.log";
  }
  static bool is_in_metrics(const std::string& line) {
    return base::metrics_text().find("\n" + line + "\n") != std::string::npos;
  }

  storage::LogConfig log_;
  CleanerLimits limits_{CleanerConfig{}};
  std::set<PartitionKey> damaged_;  // As the cleaner says.
  std::atomic<std::int64_t> free_bytes_ = INT64_MAX;
  std::unique_ptr<LogCleaner> cleaner_;
};

TEST_P(LogCleanerTest, CompactedLogsStaySmallAndTheCheckpointSaysHowFar) {
  base::set_log_level(base::LogLevel::kError);
  host(3, {}, {1}, log_);
  start();
  for (int day = 0; day < 5; ++day) {
    for (const std::int32_t partition : {0, 1, 2}) append(partition, 60);
    scheduler_.run_for(seconds(3));
  }
  for (const std::int32_t partition : {0, 1, 2}) {
    EXPECT_LT(log(partition).size_bytes(), 3000) << partition;
    EXPECT_GT(log(partition).cleaned_until(), Offset{250});
  }
  const Offset cleaned = *log(1).cleaned_until();
  stop();
  close();
  open();
  host(3, {}, {1}, log_);
  EXPECT_EQ(log(1).cleaned_until(), cleaned);
  EXPECT_EQ(end_of(1), Offset{300});
}

TEST_P(LogCleanerTest, LeavesALogAloneWhereItIsNotEnabled) {
  CleanerConfig config;
  ASSERT_TRUE(config.load({{"log.cleaner.enable", "false"}}));
  limits_ = CleanerLimits(config);
  host(1, {}, {1}, log_);
  start();
  append(0, 60);
  const std::int64_t size = log(0).size_bytes();
  scheduler_.run_for(seconds(60));
  EXPECT_EQ(log(0).size_bytes(), size);
  EXPECT_EQ(log(0).cleaned_until(), std::nullopt);
}

// Expiry looks at producers every ten minutes, and a start knows them all again.
TEST_P(LogCleanerTest, OfAProducerThatHasExpiredNoBatchStays) {
  constexpr kafka::ProducerId kExpired{7};
  host(1, {}, {1}, log_);
  kafka::RecordBatchBuilder builder(
      {.producer_id = kExpired, .producer_epoch = kafka::ProducerEpoch(0), .base_sequence = 0});
  builder.append(kWallMs - 2 * 86'400'000, base::as_bytes("key-0"), base::as_bytes("of old"));
  ASSERT_TRUE(
      run(manager_->append_and_commit(home_, key_of(0), *builder.build(), seconds(1)), milliseconds(50))
          .is_ok());
  append(0, 60);
  start();
  scheduler_.run_for(seconds(5));
  ASSERT_TRUE(log(0).cleaned_until().has_value());
  const auto read = log(0).view().read({.is_memory_required = true});  // Not from the tail in memory.
  ASSERT_TRUE(read) << read.error().what();
  kafka::BatchCursor batches(read->records.bytes);
  const auto first = batches.next();
  ASSERT_TRUE(first && *first);
  EXPECT_NE((*first)->producer_id(), kExpired);
}

TEST_P(LogCleanerTest, WhatCannotBeCleanedIsCountedAndTriedAgain) {
  base::set_log_level(base::LogLevel::kError);
  host(2, {}, {1}, log_);
  for (const std::int32_t partition : {0, 1}) append(partition, 60);
  disk_.corrupt(first_segment(0), 90, 0x40);
  start();
  scheduler_.run_for(seconds(5));
  EXPECT_TRUE(is_in_metrics("penstock_uncleanable_partitions 1"));
  EXPECT_EQ(log(0).cleaned_until(), std::nullopt);
  EXPECT_TRUE(log(1).cleaned_until().has_value());  // The others go on.
  EXPECT_EQ(damaged_, std::set{key_of(0)});
  EXPECT_FALSE(manager_->has_failed());
  disk_.corrupt(first_segment(0), 90, 0x40);
  scheduler_.run_for(seconds(120));
  EXPECT_TRUE(log(0).cleaned_until().has_value());
  EXPECT_TRUE(is_in_metrics("penstock_uncleanable_partitions 0"));
}

TEST_P(LogCleanerTest, FillsNoDisk) {
  base::set_log_level(base::LogLevel::kError);
  host(1, {}, {1}, log_);
  append(0, 60);
  free_bytes_ = 16 << 20;
  start();
  scheduler_.run_for(seconds(5));
  EXPECT_EQ(log(0).cleaned_until(), std::nullopt);
  EXPECT_TRUE(is_in_metrics("penstock_uncleanable_partitions 1"));
  free_bytes_ = 17 << 20;
  scheduler_.run_for(seconds(120));
  EXPECT_TRUE(log(0).cleaned_until().has_value());
}

// A slow cleaning, of which every moment is one at which the partition may change under it.
TEST_P(LogCleanerTest, APartitionMayBeTruncatedOrTakenAwayMeanwhile) {
  base::set_log_level(base::LogLevel::kError);
  limits_.io_bytes_per_second = 20'000;
  host(2, {}, {1}, log_);
  start();
  for (int round = 0; round < 12; ++round) {
    for (const std::int32_t partition : {0, 1}) append(partition, 40);
    scheduler_.run_for(milliseconds(137 * round));
    const Offset end = end_of(0) - 25;
    ASSERT_TRUE(log(0).truncate_to(end));
    EXPECT_LE(log(0).cleaned_until().value_or(Offset{0}), end);
  }
  scheduler_.run_for(milliseconds(1100));
  LocalChanges changes;
  changes.removed = {key_of(1)};
  changes.given_up.replicas = {key_of(1)};
  run(finish(manager_->apply(home_, std::move(changes))));
  scheduler_.run_for(seconds(20));
  EXPECT_FALSE(manager_->has_failed());
  EXPECT_EQ(end_of(0), Offset{12 * 15});
  EXPECT_LT(log(0).size_bytes(), 3000);
  EXPECT_TRUE(is_in_metrics("penstock_uncleanable_partitions 0"));
}

INSTANTIATE_TEST_SUITE_P(Seeds, LogCleanerTest, ::testing::Range(1, 6));

}  // namespace
}  // namespace penstock::replication::log_cleaner_test
