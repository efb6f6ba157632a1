// Where a torn write ends and damage begins, and what becomes of a voter whose log is damaged.
#include "broker/raft/log_damage.h"

#include <gtest/gtest.h>

#include "broker/raft/acknowledged.h"
#include "broker/raft/quorum_state.h"
#include "broker/raft/snapshot.h"
#include "broker/raft/storage_raft_log.h"
#include "kafka/record_batch_builder.h"
#include "tests/support/sim_disk.h"
#include "tests/support/watched_disk.h"
#include "tests/unit/broker/storage/legacy_messages.h"

namespace penstock::raft::log_damage_test {
namespace {

const std::string kDirectory = "/data/__cluster_metadata-0";
const std::string kLog = kDirectory + "/00000000000000000000.log";
constexpr LeaderEpoch kEpoch(3);

ReplicaKey key_of(int id) { return {NodeId(id), base::Uuid{1, static_cast<std::uint64_t>(id)}}; }

class LogDamageTest : public ::testing::Test {
 protected:
  void format(int voters) {
    ASSERT_TRUE(disk_.create_directories(kDirectory));
    write_snapshot({}, voters);
  }
  base::Result<std::unique_ptr<StorageRaftLog>> open(LeaderEpoch newest = kEpoch) {
    return StorageRaftLog::open({.disk = &disk_,
                                 .directory = kDirectory,
                                 .self = key_of(1),
                                 .newest_epoch = newest,
                                 .static_voters = static_voters_});
  }
  VoterSet static_voters_;
  // A batch of records whose bytes are nowhere zero.
  static void append(StorageRaftLog& log, int records, std::size_t bytes, std::int64_t at_ms = 1'000) {
    kafka::RecordBatchBuilder batch({.base_offset = log.end_offset(), .leader_epoch = kEpoch});
    const base::Bytes content(bytes, 0x5a);
    for (int i = 0; i < records; ++i) batch.append(at_ms, std::nullopt, base::ByteSpan(content));
    ASSERT_TRUE(log.append(*batch.build()));
  }
  static void flush(StorageRaftLog& log) {
    auto work = log.begin_flush();
    const auto done = work.run();
    ASSERT_TRUE(done);
    (void)log.finish_flush(done);
  }
  // Three batches of two records, all synced; where each begins, and the end.
  std::vector<std::int64_t> write_three() {
    std::vector<std::int64_t> positions{0};
    auto log = open();
    EXPECT_TRUE(log) << log.error().what();
    for (int i = 0; i < 3; ++i) {
      append(**log, 2, 70);
      positions.push_back(*(*disk_.open(kLog, base::OpenMode::kRead))->size());
    }
    flush(**log);
    return positions;
  }

  // Eight batches of one record and 1,000 bytes each, `apart_ms` after one another; the third has a block of
  // zeros. Returns where it begins.
  std::int64_t write_with_zeros(std::int64_t apart_ms) {
    std::int64_t third = 0;
    {
      auto log = open();
      EXPECT_TRUE(log) << log.error().what();
      for (int i = 0; i < 8; ++i) {
        if (i == 2) third = *(*disk_.open(kLog, base::OpenMode::kRead))->size();
        append(**log, 1, 1'000, 1'000 + i * apart_ms);
      }
      flush(**log);
    }
    const auto file = *disk_.open(kLog, base::OpenMode::kReadWrite);
    EXPECT_TRUE(file->write_at((third / 512 + 1) * 512, base::Bytes(512)));
    EXPECT_TRUE(file->sync());
    return third;
  }
  void write_snapshot(OffsetAndEpoch id, int voters) {
    VoterSet set;
    for (int at = 1; at <= voters; ++at) set.push_back({.key = key_of(at), .endpoints = {}});
    SnapshotBuilder builder({.epoch = id.epoch, .voters = set});
    ASSERT_TRUE(
        base::write_file_atomically(disk_, kDirectory + "/" + snapshot_file_name(id), *builder.finish()));
  }

  testing::SimDisk disk_;
};

TEST_F(LogDamageTest, AnUnsupportedMessageFormatIsKeptAndRefused) {
  format(3);
  const std::int64_t size = write_three().back();
  ASSERT_TRUE(
      (*disk_.open(kLog, base::OpenMode::kReadWrite))->write_at(size, storage::legacy_message(1, 6, 200)));
  const base::Bytes before = *base::read_file(disk_, kLog);
  const auto log = open();
  EXPECT_EQ(*base::read_file(disk_, kLog), before);
  ASSERT_FALSE(log);
  EXPECT_TRUE(log.error().what().contains("message format 1 at offset 6")) << log.error().what();
}

TEST_F(LogDamageTest, WhatPowerLossLeavesOfUnsyncedWritesIsNoDamage) {
  for (std::uint64_t seed = 1; seed <= 1'500; ++seed) {
    SCOPED_TRACE(seed);
    disk_ = testing::SimDisk();
    format(1);
    base::SeededRandom random(seed);
    const auto some = [&random](int max) {
      return 1 + static_cast<int>(random.below(static_cast<std::uint64_t>(max)));
    };
    Offset synced(0);
    {
      auto log = open();
      ASSERT_TRUE(log) << log.error().what();
      for (int i = some(4); i > 0; --i) append(**log, some(3), static_cast<std::size_t>(some(900)));
      flush(**log);
      synced = (*log)->end_offset();
      for (int i = some(6); i > 0; --i) append(**log, some(3), static_cast<std::size_t>(some(900)));
    }
    disk_.crash(random);
    const auto damage = find_damage(disk_, kDirectory, kEpoch);
    ASSERT_TRUE(damage) << damage.error().what();
    ASSERT_FALSE(damage->has_value()) << (*damage)->reason << " at " << (*damage)->position;
    const auto log = open();
    ASSERT_TRUE(log) << log.error().what();
    EXPECT_GE((*log)->end_offset(), synced);
  }
}

TEST_F(LogDamageTest, AFlippedBitAnywhereIsDamage) {
  format(1);
  const auto positions = write_three();
  for (std::int64_t at = 0; at < positions.back(); ++at) {
    SCOPED_TRACE(at);
    disk_.corrupt(kLog, at, 0x10);
    const auto damage = find_damage(disk_, kDirectory, kEpoch);
    ASSERT_TRUE(damage) << damage.error().what();
    ASSERT_TRUE(damage->has_value());
    const bool is_last = at >= positions[2];
    EXPECT_EQ((*damage)->position, is_last ? positions[2] : at >= positions[1] ? positions[1] : 0);
    EXPECT_EQ((*damage)->is_followed, !is_last);
    EXPECT_EQ((*damage)->end, (OffsetAndEpoch{Offset(6), kEpoch}));
    disk_.corrupt(kLog, at, 0x10);
  }
  const auto whole = find_damage(disk_, kDirectory, kEpoch);
  ASSERT_TRUE(whole);
  EXPECT_FALSE(whole->has_value());
}

TEST_F(LogDamageTest, WhicheverBitHasFlippedNothingBehindItStays) {
  format(3);
  const auto positions = write_three();
  const auto whole = disk_.copy(testing::SimDisk::MadeOf::kBlocks);
  for (std::int64_t at = 0; at < positions.back(); ++at) {
    SCOPED_TRACE(at);
    disk_ = *whole->copy(testing::SimDisk::MadeOf::kBlocks);
    disk_.corrupt(kLog, at, 0x10);
    const auto log = open();
    ASSERT_TRUE(log) << log.error().what();
    const int kept = at >= positions[2] ? 4 : at >= positions[1] ? 2 : 0;
    EXPECT_EQ((*log)->end_offset(), Offset(kept));
    EXPECT_EQ((*log)->acknowledged(), (OffsetAndEpoch{Offset(6), kEpoch}));
  }
}

TEST_F(LogDamageTest, TheOnlyVoterCorrectsAFlippedBitAnywhereInItsLogAndSnapshot) {
  format(1);
  write_three();
  const auto whole = disk_.copy(testing::SimDisk::MadeOf::kBlocks);
  const base::Bytes written = *base::read_file(disk_, kLog);
  for (const std::string& path : {kLog, kDirectory + "/" + snapshot_file_name({})}) {
    for (std::int64_t at = 0; at < std::ssize(*base::read_file(*whole, path)); ++at) {
      SCOPED_TRACE(::testing::Message() << path << " at " << at);
      disk_ = *whole->copy(testing::SimDisk::MadeOf::kBlocks);
      disk_.corrupt(path, at, 0x10);
      ASSERT_TRUE(check_repairable(disk_, kDirectory, key_of(1), kEpoch, {}));
      const auto log = open();
      ASSERT_TRUE(log) << log.error().what();
      EXPECT_EQ(*base::read_file(disk_, kLog), written);
    }
  }
}

TEST_F(LogDamageTest, AFlippedBitInTheQuorumStateIsCorrected) {
  format(3);
  const ElectionState state{.epoch = kEpoch, .leader = NodeId(2), .voted = key_of(2)};
  ASSERT_TRUE(write_quorum_state(disk_, kDirectory, state));
  const std::string path = kDirectory + "/quorum-state";
  for (std::int64_t bit = 0; bit < 8 * std::ssize(*base::read_file(disk_, path)); ++bit) {
    const auto mask = static_cast<std::uint8_t>(1U << (bit % 8));
    disk_.corrupt(path, bit / 8, mask);
    EXPECT_EQ(read_quorum_state(disk_, kDirectory), state) << bit;
    ASSERT_TRUE(open()) << "this rewrites the file, so the next flip is the only one again";
  }
}

TEST_F(LogDamageTest, TheOnlyVoterDoesNotStartAndChangesNothing) {
  format(1);
  const auto positions = write_three();
  disk_.corrupt(kLog, positions[1] + 100, 0x11);
  const auto before = *base::read_file(disk_, kLog);
  const auto refused = open();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), base::Errc::kCorrupt);
  const std::string& text = refused.error().what();
  EXPECT_NE(text.find("Corrupt metadata log segment " + kLog + " at byte " + std::to_string(positions[1])),
            std::string::npos)
      << text;
  EXPECT_NE(text.find("truncate -s " + std::to_string(positions[1])), std::string::npos) << text;
  EXPECT_EQ(*base::read_file(disk_, kLog), before);
  // It does what the error says.
  ASSERT_TRUE((*disk_.open(kLog, base::OpenMode::kReadWrite))->truncate(positions[1]));
  const auto log = open();
  ASSERT_TRUE(log) << log.error().what();
  EXPECT_EQ((*log)->end_offset(), Offset(2));
}

TEST_F(LogDamageTest, OneOfSeveralVotersRemembersWhatItHadAcknowledged) {
  format(3);
  const auto positions = write_three();
  disk_.corrupt(kLog, positions[1] + 100, 1);
  const OffsetAndEpoch end{Offset(6), kEpoch};
  {
    const auto log = open();
    ASSERT_TRUE(log) << log.error().what();
    EXPECT_EQ((*log)->end_offset(), Offset(2));
    EXPECT_EQ((*log)->acknowledged(), end);
  }
  const auto log = open();  // Nothing is damaged any more, but it is not forgotten.
  ASSERT_TRUE(log) << log.error().what();
  EXPECT_EQ((*log)->acknowledged(), end);
}

TEST_F(LogDamageTest, StaticVotersAreProtectedLikeThoseInTheLog) {
  ASSERT_TRUE(disk_.create_directories(kDirectory));
  static_voters_ = {{.key = {NodeId(1), {}}}};
  const auto positions = write_three();
  disk_.corrupt(kLog, positions[1] + 100, 0x11);
  EXPECT_FALSE(open()) << "the only voter would drop committed records";
  static_voters_.push_back({.key = {NodeId(2), {}}});
  const auto log = open();
  ASSERT_TRUE(log) << log.error().what();
  EXPECT_EQ((*log)->acknowledged(), (OffsetAndEpoch{Offset(6), kEpoch}));
}

TEST_F(LogDamageTest, ZerosAreDamageWhenWhatLiesBehindThemTookMinutesToWrite) {
  constexpr std::int64_t kMinuteMs = 60'000;
  for (const std::int64_t apart_ms : {std::int64_t{1'000}, 5 * kMinuteMs}) {
    const OffsetAndEpoch end{Offset(8), kEpoch};
    disk_ = testing::SimDisk();
    format(3);
    const std::int64_t position = write_with_zeros(apart_ms);
    {
      const auto log = open();
      ASSERT_TRUE(log) << log.error().what();
      EXPECT_EQ((*log)->end_offset(), Offset(2));
      EXPECT_EQ((*log)->acknowledged(), apart_ms > kMinuteMs ? std::optional(end) : std::nullopt);
    }
    disk_ = testing::SimDisk();
    format(1);
    write_with_zeros(apart_ms);
    const auto alone = open();
    ASSERT_EQ(alone.has_value(), apart_ms < kMinuteMs);
    if (alone) continue;
    EXPECT_NE(alone.error().what().find("truncate -s " + std::to_string(position)), std::string::npos);
    ASSERT_TRUE((*disk_.open(kLog, base::OpenMode::kReadWrite))->truncate(position));
    EXPECT_TRUE(open());
  }
}

TEST_F(LogDamageTest, ZerosAreDamageWhenASnapshotEndsBehindThem) {
  format(3);
  write_with_zeros(0);
  write_snapshot({Offset(3), kEpoch}, 3);
  const auto damage = find_damage(disk_, kDirectory, kEpoch);
  ASSERT_TRUE(damage) << damage.error().what();
  ASSERT_TRUE(damage->has_value());
  EXPECT_EQ((*damage)->offset, Offset(2));
  EXPECT_EQ((*damage)->end, (OffsetAndEpoch{Offset(8), kEpoch}));
}

// Three segments of two batches each; the first batch of the second is damaged.
class DamageBeforeSnapshotTest : public LogDamageTest {
 protected:
  void SetUp() override {
    format(1);
    {
      const auto log = open_segments(disk_);
      ASSERT_TRUE(log) << log.error().what();
      for (int i = 0; i < 6; ++i) append(**log, 2, 70);
      flush(**log);
      content_ = read_from(**log, Offset(0));
    }
    ASSERT_TRUE(disk_.exists(kLast));
    disk_.corrupt(kDirectory + "/00000000000000000004.log", 100, 1);
    damaged_ = disk_.copy(testing::SimDisk::MadeOf::kBlocks);
  }
  void begin_with_snapshot_at(int offset) {
    disk_ = *damaged_->copy(testing::SimDisk::MadeOf::kBlocks);
    write_snapshot({Offset(offset), kEpoch}, 1);
  }
  static base::Result<std::unique_ptr<StorageRaftLog>> open_segments(base::Disk& disk) {
    return StorageRaftLog::open({.disk = &disk,
                                 .directory = kDirectory,
                                 .segment_bytes = 500,
                                 .self = key_of(1),
                                 .newest_epoch = kEpoch});
  }
  static base::Bytes read_from(const StorageRaftLog& log, Offset at) {
    base::Bytes all;
    while (at < log.end_offset()) {
      const base::Bytes piece = *log.make_reader(at, 1 << 20)();  // Of one segment.
      kafka::BatchCursor cursor(piece);
      while (const auto batch = *cursor.next()) at = batch->next_offset();
      all.insert(all.end(), piece.begin(), piece.end());
    }
    return all;
  }
  void expect_all_from(int offset) {
    const auto log = open_segments(disk_);
    ASSERT_TRUE(log) << log.error().what();
    EXPECT_EQ((*log)->start_offset(), Offset(offset));
    EXPECT_EQ((*log)->end_offset(), Offset(12));
    EXPECT_EQ((*log)->acknowledged(), std::nullopt);
    const auto kept = base::ByteSpan(content_).last(content_.size() * (12 - offset) / 12);
    EXPECT_EQ(read_from(**log, Offset(offset)), base::Bytes(kept.begin(), kept.end()));
  }

  const std::string kLast = kDirectory + "/00000000000000000008.log";
  base::Bytes content_;  // Before the damage.
  std::unique_ptr<testing::SimDisk> damaged_;
};

TEST_F(DamageBeforeSnapshotTest, TheOnlyVoterBeginsAtTheSnapshotAndLosesNothing) {
  for (const int offset : {6, 8, 10}) {
    SCOPED_TRACE(offset);
    begin_with_snapshot_at(offset);
    expect_all_from(offset);
    expect_all_from(offset);
  }
}

TEST_F(DamageBeforeSnapshotTest, NothingIsLostWhenPowerFailsMeanwhile) {
  for (const int offset : {6, 8, 10}) {
    bool is_done = false;
    for (int calls_max = 0; !is_done; ++calls_max) {
      ASSERT_LT(calls_max, 200);
      SCOPED_TRACE(::testing::Message() << "snapshot at " << offset << ", " << calls_max << " calls");
      begin_with_snapshot_at(offset);
      testing::WatchedDisk watched(disk_);
      watched.watch([calls = 0, calls_max](auto, const std::string& path) mutable -> base::Result<> {
        if (++calls <= calls_max) return {};
        return base::fail(base::Errc::kIo, path);
      });
      is_done = open_segments(watched).has_value();
      base::SeededRandom random(static_cast<std::uint64_t>(calls_max));
      disk_.crash(random);
      expect_all_from(offset);
    }
  }
}

TEST_F(DamageBeforeSnapshotTest, MoreDamageBehindTheSnapshotIsToldByItself) {
  begin_with_snapshot_at(6);
  disk_.corrupt(kLast, 100, 0x11);
  const auto refused = open_segments(disk_);
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().what().find("truncate -s 0 '" + kLast), std::string::npos);
  ASSERT_TRUE((*disk_.open(kLast, base::OpenMode::kReadWrite))->truncate(0));
  ASSERT_TRUE(disk_.remove(kDirectory + "/segment-manifest.deleted"));
  const auto log = open_segments(disk_);
  ASSERT_TRUE(log) << log.error().what();
  EXPECT_EQ((*log)->start_offset(), Offset(6));
  EXPECT_EQ((*log)->end_offset(), Offset(8));
}

TEST_F(LogDamageTest, AnElectionSinceThenChangesNothingOfWhatWasAcknowledged) {
  format(3);
  const auto positions = write_three();
  disk_.corrupt(kLog, positions[2] + 100, 1);
  const auto log = open(kEpoch + 1);
  ASSERT_TRUE(log) << log.error().what();
  EXPECT_EQ((*log)->acknowledged(), (OffsetAndEpoch{Offset(6), kEpoch}));
}

}  // namespace
}  // namespace penstock::raft::log_damage_test
