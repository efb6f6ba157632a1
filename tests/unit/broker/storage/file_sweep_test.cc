// Every file of a data directory is removed, emptied and truncated at a record boundary. The log must then be
// rebuilt, be repaired from another replica, or know that it lacks records. It never serves wrong data.
#include <gtest/gtest.h>

#include <fmt/format.h>

#include "base/log.h"
#include "broker/storage/segment_manifest.h"
#include "tests/unit/broker/storage/swept_replica.h"

namespace penstock::storage::file_sweep_test {
namespace {

using namespace swept_replica;

// Returns the sizes at which the file ends with a whole record, including 0. -1 stands for its removal.
std::vector<std::int64_t> faults_of(SimDisk& disk, const std::string& path) {
  const base::Bytes content = *base::read_file(disk, path);
  std::vector<std::int64_t> sizes{-1};
  std::int64_t step = 0;
  if (path.ends_with(".index")) step = 8;
  if (path.ends_with(".timeindex")) step = 12;
  if (path.ends_with(".txnindex")) step = 34;
  if (path.ends_with(".snapshot")) step = 10;
  for (std::int64_t at = 0; at < std::ssize(content);) {
    sizes.push_back(at);
    const base::ByteSpan rest = base::ByteSpan(content).subspan(static_cast<std::size_t>(at));
    if (path.ends_with(".log")) {
      at += static_cast<std::int64_t>(kafka::RecordBatchView::parse(rest)->size_bytes());
    } else {
      at += step > 0 ? step : std::ranges::find(rest, '\n') - rest.begin() + 1;
    }
  }
  return sizes;
}

void inject(SimDisk& disk, const std::string& path, std::int64_t size) {
  ASSERT_TRUE(size < 0 ? disk.remove(path) : (*disk.open(path, base::OpenMode::kReadWrite))->truncate(size));
}

class FileSweepTest : public ::testing::Test {
 protected:
  FileSweepTest() { base::set_log_level(base::LogLevel::kError); }

  void prepare(bool is_compacted, bool is_clean) {
    healthy_ = std::make_unique<Replica>(std::make_unique<SimDisk>(), is_compacted);
    ASSERT_TRUE(
        write_meta_properties(*healthy_->disk, "/data",
                              {.cluster_id = "abc", .node_id = kafka::NodeId{1}, .directory_id = {5, 6}}, 0));
    ASSERT_TRUE(healthy_->open());
    healthy_->fill();
    ASSERT_GE(healthy_->log->segment_count(), 5U);
    expected_ = *healthy_->observe();
    ASSERT_EQ(expected_.aborted.size(), kBatches / 6U);
    ASSERT_TRUE(healthy_->stop(is_clean));
    stopped_ = healthy_->disk->copy(SimDisk::MadeOf::kBlocks);
    ASSERT_TRUE(healthy_->open());
  }
  Replica copy() const { return Replica(stopped_->copy(SimDisk::MadeOf::kBlocks), healthy_->is_compacted); }
  std::string segment_path(std::size_t i) const { return healthy_->log->view().segment(i)->path(); }

  void expect_repair(Replica& replica) {
    // Neither a restart nor retention may erase the evidence.
    ASSERT_TRUE(replica.stop(false));
    ASSERT_TRUE(replica.open());
    const auto before = replica.observe();
    ASSERT_FALSE(before) << "consumers skip the lost records";
    EXPECT_EQ(before.error().code(), base::Errc::kCorrupt);
    const auto repaired = replica.repair_from(*healthy_);
    ASSERT_TRUE(repaired) << repaired.error().what();
    EXPECT_GE(*repaired, 1);
  }

  void expect_missing_records(Replica& replica) {
    EXPECT_EQ(replica.directory->previous_broker_epoch(), kafka::kNoBrokerEpoch);
    ASSERT_TRUE(replica.stop(true));
    ASSERT_TRUE(replica.open());
    EXPECT_TRUE(replica.log->is_missing_records());
    const auto left = replica.observe();
    ASSERT_TRUE(left) << left.error().what();
    EXPECT_TRUE(std::equal(left->records.begin(), left->records.end(), expected_.records.begin()));
  }

  void expect_whole(Replica& replica) {
    for (int start = 0; start < 2; ++start) {
      const auto seen = replica.observe();
      ASSERT_TRUE(seen) << seen.error().what();
      EXPECT_EQ(seen->aborted, expected_.aborted);
      EXPECT_EQ(seen->epoch_ends, expected_.epoch_ends);
      EXPECT_EQ(seen->offsets_by_time, expected_.offsets_by_time);
      EXPECT_TRUE(*seen == expected_);
      EXPECT_FALSE(replica.log->is_missing_records());
      ASSERT_TRUE(replica.stop(true));
      ASSERT_TRUE(replica.open());
      EXPECT_FALSE(replica.log->recovery().needs_repair);
      EXPECT_EQ(replica.directory->previous_broker_epoch(), kBrokerEpoch);
    }
  }

  void try_fault(const std::string& path, std::int64_t size) {
    SCOPED_TRACE(fmt::format("{} with size {}", path, size));
    Replica replica = copy();
    inject(*replica.disk, path, size);
    const auto opened = replica.open();
    if (path.ends_with("/meta.properties")) {
      EXPECT_FALSE(opened);
      return;
    }
    ASSERT_TRUE(opened) << opened.error().what();
    if (path == healthy_->log->view().active->path() || path.ends_with("/partition.metadata"))
      return expect_missing_records(replica);
    if (path.ends_with(".log")) {
      EXPECT_TRUE(replica.log->recovery().needs_repair);
      expect_repair(replica);
    }
    expect_whole(replica);
  }

  void sweep(bool is_compacted, bool is_clean) {
    prepare(is_compacted, is_clean);
    int faults = 0;
    for (const std::string& path : stopped_->files()) {
      for (const std::int64_t size : faults_of(*stopped_, path)) {
        try_fault(path, size);
        if (HasFailure()) return;
        ++faults;
      }
    }
    EXPECT_GT(faults, 150);
  }

  std::unique_ptr<Replica> healthy_;
  std::unique_ptr<SimDisk> stopped_;
  Observed expected_;
};

TEST_F(FileSweepTest, AfterACleanShutdown) { sweep(false, true); }
TEST_F(FileSweepTest, AfterAKill) { sweep(false, false); }
TEST_F(FileSweepTest, CompactedAfterACleanShutdown) { sweep(true, true); }
TEST_F(FileSweepTest, CompactedAfterAKill) { sweep(true, false); }

TEST_F(FileSweepTest, AllIndexesAreRebuiltWithOrWithoutManifestAndSnapshots) {
  for (const int variant : {0, 1, 2, 3, 4, 5}) {
    SCOPED_TRACE(variant);
    prepare(false, variant % 2 == 0);
    Replica replica = copy();
    for (const std::string& path : stopped_->files(kDirectory)) {
      if (path.ends_with("index") || (variant >= 2 && path.ends_with(kManifestFile)) ||
          (variant >= 4 && path.ends_with(".snapshot")))
        inject(*replica.disk, path, -1);
    }
    ASSERT_TRUE(replica.open());
    expect_whole(replica);
  }
}

TEST_F(FileSweepTest, TransactionIndexesAreVerifiedInALogThatHasNoManifestYet) {
  for (const bool is_clean : {true, false}) {
    prepare(false, is_clean);
    for (const std::string& path : stopped_->files(kDirectory)) {
      if (!path.ends_with(".txnindex")) continue;
      for (const std::int64_t size : faults_of(*stopped_, path)) {
        SCOPED_TRACE(fmt::format("{} with size {}", path, size));
        Replica replica = copy();
        inject(*replica.disk, kDirectory + std::string(kManifestFile), -1);
        inject(*replica.disk, path, size);
        ASSERT_TRUE(replica.open());
        expect_whole(replica);
      }
    }
  }
}

TEST_F(FileSweepTest, ASegmentThatIsLostWhileTheLogIsOpenIsReportedAndRepaired) {
  for (const bool is_compacted : {false, true}) {
    prepare(is_compacted, true);
    for (const std::int64_t size : faults_of(*stopped_, segment_path(1))) {
      SCOPED_TRACE(size);
      Replica replica = copy();
      ASSERT_TRUE(replica.open());
      inject(*replica.disk, segment_path(1), size);
      const auto seen = replica.observe();
      ASSERT_FALSE(seen);
      EXPECT_EQ(seen.error().code(), base::Errc::kCorrupt);
      ASSERT_EQ(replica.repair_from(*healthy_), 1);
      expect_whole(replica);
    }
  }
}

TEST_F(FileSweepTest, AGapIsFoundWithoutAManifestInALogThatWasNeverCompacted) {
  prepare(false, true);
  for (const std::int64_t size : faults_of(*stopped_, segment_path(2))) {
    SCOPED_TRACE(size);
    Replica replica = copy();
    inject(*replica.disk, kDirectory + std::string(kManifestFile), -1);
    inject(*replica.disk, segment_path(2), size);
    ASSERT_TRUE(replica.open());
    expect_repair(replica);
    const auto seen = replica.observe();
    ASSERT_TRUE(seen) << seen.error().what();
    EXPECT_EQ(seen->records, expected_.records);
    EXPECT_EQ(seen->aborted, expected_.aborted);
  }
}

TEST_F(FileSweepTest, ARemovedPartitionDirectoryIsRecreatedAsMissingRecords) {
  prepare(false, false);
  Replica replica = copy();
  ASSERT_TRUE(replica.disk->remove_all("/data/orders-0"));
  ASSERT_TRUE(replica.open());
  expect_missing_records(replica);
  replica.log->forget_missing_records();
  ASSERT_TRUE(replica.stop(true));
  ASSERT_TRUE(replica.open());
  EXPECT_FALSE(replica.log->is_missing_records());
}

TEST_F(FileSweepTest, TheOnlyReplicaStartsAtItsFirstRemainingSegment) {
  prepare(false, true);
  Replica replica = copy();
  inject(*replica.disk, segment_path(0), -1);
  ASSERT_TRUE(replica.open(false));
  EXPECT_EQ(replica.log->log_start_offset(), healthy_->log->view().segment(1)->base());
  EXPECT_TRUE(replica.observe());
}

TEST_F(FileSweepTest, AnIncompleteSegmentExpiresWithTheNextOne) {
  prepare(false, true);
  Replica replica = copy();
  inject(*replica.disk, segment_path(0), faults_of(*stopped_, segment_path(0))[2]);
  ASSERT_TRUE(replica.open());
  const auto removed_at = [&](std::int64_t now_ms) {
    EXPECT_TRUE(replica.log->apply_retention(now_ms));  // The first call only looks up the ages.
    EXPECT_TRUE(replica.log->run_jobs());
    EXPECT_TRUE(replica.log->apply_retention(now_ms));
    return replica.log->log_start_offset();
  };
  EXPECT_EQ(removed_at(expected_.newest_ms[1] + 1'000'000), Offset{0});
  EXPECT_EQ(removed_at(expected_.newest_ms[1] + 1'000'001), healthy_->log->view().segment(2)->base());
}

TEST_F(FileSweepTest, AnIncompleteSegmentDoesNotExpireWithAnOlderOne) {
  prepare(false, true);
  Replica replica = copy();
  ASSERT_TRUE(replica.open());
  ASSERT_TRUE(replica.log->roll(0));
  const Offset recent = replica.log->log_end_offset();
  const std::string path = replica.log->view().active->path();
  for (int i = 0; i < 2; ++i)
    append(*replica.log, batch({.timestamp = 5'000'000}), {.epoch = LeaderEpoch(9)});
  ASSERT_TRUE(replica.log->roll(0));
  append(*replica.log, batch({.timestamp = 1'000}), {.epoch = LeaderEpoch(9)});
  ASSERT_TRUE(replica.stop(true));
  inject(*replica.disk, path, faults_of(*replica.disk, path).back());
  ASSERT_TRUE(replica.open());
  for (int check = 0; check < 4; ++check) {
    ASSERT_TRUE(replica.log->apply_retention(5'000'000));
    ASSERT_TRUE(replica.log->run_jobs());
  }
  EXPECT_EQ(replica.log->log_start_offset(), recent);
}

TEST_F(FileSweepTest, AKillAtAnyPointOfARepairLeavesTheSegmentWholeOrKnownAsIncomplete) {
  prepare(true, true);
  for (int calls_max = 0;; ++calls_max) {
    SCOPED_TRACE(calls_max);
    Replica replica = copy();
    inject(*replica.disk, segment_path(1), faults_of(*stopped_, segment_path(1))[3]);
    ASSERT_TRUE(replica.open());
    int calls = 0;
    replica.watched.watch([&](std::string_view call, const std::string&) -> base::Result<> {
      if (call == "rename" || call == "remove") ++calls;
      return calls > calls_max ? base::fail(base::Errc::kIo, "killed") : base::Result<>{};
    });
    const bool is_finished = replica.repair_from(*healthy_).has_value() && calls <= calls_max;
    replica.log.reset();
    replica.watched.watch([](std::string_view, const std::string&) { return base::Result<>{}; });
    ASSERT_TRUE(replica.open());
    if (replica.log->recovery().needs_repair) ASSERT_TRUE(replica.repair_from(*healthy_));
    expect_whole(replica);
    if (is_finished || HasFailure()) break;
  }
}

TEST_F(FileSweepTest, AFullDiskDoesNotEraseTheProofOfALoss) {
  prepare(true, true);
  Replica replica = copy();
  inject(*replica.disk, segment_path(2), 0);
  ASSERT_TRUE(replica.open());
  ASSERT_TRUE(replica.log->increment_log_start_offset(healthy_->log->view().segment(1)->base(),
                                                      DeletionReason::kDeleteRecords));
  replica.watched.watch([](std::string_view call, const std::string& path) -> base::Result<> {
    const bool is_full = call == "open" && path.contains(kManifestFile);
    return is_full ? base::fail(base::Errc::kNoSpace, "full") : base::Result<>{};
  });
  ASSERT_EQ(replica.log->apply_retention(0), 1U);
  ASSERT_TRUE(replica.log->run_jobs());
  ASSERT_FALSE(replica.disk->exists(kDirectory + std::string(kManifestFile)));
  replica.watched.watch([](std::string_view, const std::string&) { return base::Result<>{}; });
  ASSERT_TRUE(replica.stop(true));
  ASSERT_TRUE(replica.open());
  EXPECT_TRUE(replica.log->recovery().needs_repair);
}

TEST_F(FileSweepTest, ASlowFlushDoesNotRecordASegmentThatWasDeletedMeanwhile) {
  prepare(false, true);
  Replica replica = copy();
  ASSERT_TRUE(replica.open());
  append(*replica.log, batch({}), {.epoch = LeaderEpoch(9)});
  const SegmentPtr active = replica.log->view().active;
  ASSERT_FALSE(active->aborted()->empty());
  FlushJob slow = replica.log->make_flush_job(Log::RestartPoint::kNow);
  replica.log->set_high_watermark(replica.log->log_end_offset());
  ASSERT_TRUE(
      replica.log->increment_log_start_offset(replica.log->log_end_offset(), DeletionReason::kDeleteRecords));
  ASSERT_TRUE(replica.log->apply_retention(0));
  ASSERT_TRUE(replica.log->run_jobs());
  ASSERT_TRUE(slow.run());
  EXPECT_FALSE((*read_manifest(*replica.disk, "/data/orders-0"))->contains(active->base()));
}

TEST_F(FileSweepTest, NothingThatTheBrokerRemovesItselfCountsAsLost) {
  prepare(false, true);
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    Replica replica = copy();
    ASSERT_TRUE(replica.open());
    base::SeededRandom random(seed);
    ASSERT_TRUE(replica.log->increment_log_start_offset(healthy_->log->view().segment(2)->base(),
                                                        DeletionReason::kDeleteRecords));
    if (seed % 2 == 0) replica.disk->set_capacity(replica.disk->used_bytes());
    ASSERT_EQ(replica.log->apply_retention(0), 2U);
    for (BackgroundJob& job : replica.log->take_jobs()) {
      if (job.what.starts_with("failed to delete old segments")) ASSERT_TRUE(job.run());
    }
    replica.disk->set_capacity(INT64_MAX);
    ASSERT_TRUE(
        replica.log->truncate_to(healthy_->log->view().segment(3)->base() + 2, DeletionReason::kDivergence));
    replica.disk->crash(random);
    ASSERT_TRUE(replica.open());
    EXPECT_FALSE(replica.log->recovery().needs_repair);
  }
}

}  // namespace
}  // namespace penstock::storage::file_sweep_test
