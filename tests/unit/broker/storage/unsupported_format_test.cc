// Intact data in a format that Penstock does not support is kept and refused by name. Corruption is not.
#include <gtest/gtest.h>

#include <map>

#include "broker/storage/log_directory.h"
#include "broker/storage/producer_state.h"
#include "broker/storage/segment_manifest.h"
#include "tests/support/sim_disk.h"
#include "tests/unit/broker/storage/batches.h"
#include "tests/unit/broker/storage/legacy_messages.h"

namespace penstock::storage::unsupported_format_test {
namespace {

const std::string kDirectory = "/data/orders-0";
const std::string kSegment = kDirectory + "/00000000000000000000.log";
const std::string kSnapshot = kDirectory + "/00000000000000000001.snapshot";

base::Bytes join(base::Bytes first, const base::Bytes& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

base::Bytes batch_with_magic(std::uint8_t magic, std::int64_t offset) {
  base::Bytes bytes = batch({.base_offset = offset});
  bytes[kafka::kBatchMagicAt] = magic;
  return bytes;
}

class UnsupportedFormat : public ::testing::Test {
 protected:
  void start_with(const base::Bytes& segment) {
    disk_ = testing::SimDisk();
    ASSERT_TRUE(disk_.create_directories(kDirectory));
    put(kSegment, segment);
  }
  void put(const std::string& path, base::ByteSpan content) {
    ASSERT_TRUE(base::write_file_atomically(disk_, path, content));
  }
  base::Result<std::unique_ptr<Log>> open(bool is_clean) {
    LogOptions options;
    options.disk = &disk_;
    options.directory = kDirectory;
    options.is_clean = is_clean;
    if (is_clean) options.recovery_point = Offset{1};
    return Log::open(std::move(options));
  }
  std::map<std::string, base::Bytes> files() {
    std::map<std::string, base::Bytes> all;
    const auto entries = disk_.list(kDirectory);
    for (const auto& entry : *entries)
      all[entry.name] = *base::read_file(disk_, kDirectory + "/" + entry.name);
    return all;
  }
  void expect_refused(bool is_clean, const std::string& path, const std::string& text) {
    const auto before = files();
    const auto log = open(is_clean);
    EXPECT_TRUE(files() == before) << "a file has changed";
    ASSERT_FALSE(log) << path;
    EXPECT_EQ(log.error().code(), base::Errc::kUnsupported);
    EXPECT_TRUE(log.error().what().contains(path) && log.error().what().contains(text)) << log.error().what();
  }
  void expect_tail_truncated(const base::Bytes& tail) {
    start_with(join(batch({}), tail));
    const auto log = open(false);
    ASSERT_TRUE(log) << log.error().what();
    EXPECT_EQ(*base::read_file(disk_, kSegment), batch({}));
  }
  void put_snapshot(std::int16_t version) {
    base::Bytes snapshot = ProducerState(1).encode_snapshot();
    base::store_be(snapshot.data(), version);
    put(kSnapshot, snapshot);
  }

  testing::SimDisk disk_;
};

TEST_F(UnsupportedFormat, LegacyMessagesKeepTheLogClosed) {
  for (const bool is_clean : {false, true}) {
    for (const int magic : {0, 1}) {
      for (const std::size_t size_bytes : {39U, 300'000U}) {
        const base::Bytes message = legacy_message(static_cast<std::int8_t>(magic), 1, size_bytes);
        const std::string text = "message format " + std::to_string(magic) + " at offset 1";
        start_with(message);
        expect_refused(is_clean, kSegment, text);
        start_with(join(batch({}), message));
        expect_refused(is_clean, kSegment, text);
      }
    }
  }
}

TEST_F(UnsupportedFormat, ALaterFormatKeepsTheLogClosed) {
  start_with(join(batch_with_magic(3, 0), batch_with_magic(3, 1)));
  expect_refused(false, kSegment, "message format 3 at offset 0");
}

TEST_F(UnsupportedFormat, ATornOrCorruptTailIsTruncated) {
  const base::Bytes message = legacy_message(1, 1);
  for (std::size_t size = 1; size < message.size(); ++size)
    expect_tail_truncated({message.begin(), message.begin() + static_cast<std::ptrdiff_t>(size)});
  for (std::size_t at = sizeof(std::int64_t); at < message.size(); ++at) {
    base::Bytes flipped = message;
    flipped[at] ^= 1;
    expect_tail_truncated(flipped);
  }
  for (const int fill : {0x00, 0x01, 0x03, 0xff})
    expect_tail_truncated(base::Bytes(4096, static_cast<std::uint8_t>(fill)));
  // A magic byte that is one bit away from 2 is corrected instead.
  for (const int magic : {1, 4, 0x81}) {
    const base::Bytes flipped = batch_with_magic(static_cast<std::uint8_t>(magic), 1);
    expect_tail_truncated(flipped);
    expect_tail_truncated(join(flipped, batch({.base_offset = 2})));
  }
}

TEST_F(UnsupportedFormat, OnlyReadsOfAFlushedLegacySegmentFail) {
  start_with(legacy_message(1, 0));
  put(kDirectory + "/00000000000000000000.index", {});
  put(kDirectory + "/00000000000000000001.log", batch({.base_offset = 1}));
  put(kDirectory + "/leader-epoch-checkpoint", base::as_bytes(std::string_view("0\n1\n0 1\n")));
  put_snapshot(1);
  const auto log = open(true);
  ASSERT_TRUE(log) << log.error().what();
  EXPECT_EQ(read_all(**log, Offset{1}), batch({.base_offset = 1}));
  const auto read = (*log)->read({.from = Offset{0}});
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code(), base::Errc::kUnsupported) << read.error().what();
}

TEST_F(UnsupportedFormat, ALookupByTimePassesAnOlderLegacySegment) {
  start_with(legacy_message(1, 0));
  TimeIndex times(Offset{0});
  times.append(1000, Offset{0});
  put(kDirectory + "/00000000000000000000.index", {});
  put(kDirectory + "/00000000000000000000.timeindex", times.encode());
  put(kDirectory + "/00000000000000000001.log", batch({.timestamp = 2000, .base_offset = 1}));
  put_snapshot(1);
  const auto log = open(true);
  ASSERT_TRUE(log) << log.error().what();
  const LogView view = (*log)->view();
  for (const auto& found : {view.offset_for_timestamp(1001), view.offset_of_max_timestamp()}) {
    ASSERT_TRUE(found) << found.error().what();
    ASSERT_TRUE(*found);
    EXPECT_EQ((*found)->offset, Offset{1});
  }
  const auto inside = view.offset_for_timestamp(1000);
  ASSERT_FALSE(inside);
  EXPECT_EQ(inside.error().code(), base::Errc::kUnsupported);
  EXPECT_FALSE(view.segment(0)->newest_ms()) << "retention must not trust the index alone";
}

TEST_F(UnsupportedFormat, ALogOpensWithoutTheIndexAndEpochsOfAFlushedLegacySegment) {
  start_with(legacy_message(1, 0));
  put(kDirectory + "/00000000000000000001.log", batch({.base_offset = 1}));
  put_snapshot(1);
  const auto log = open(true);
  ASSERT_TRUE(log) << log.error().what();
  EXPECT_EQ(read_all(**log, Offset{1}), batch({.base_offset = 1}));
  EXPECT_EQ(*base::read_file(disk_, kSegment), legacy_message(1, 0));
}

TEST_F(UnsupportedFormat, ALegacyLogDoesNotFailItsDirectory) {
  start_with(legacy_message(1, 0));
  ASSERT_TRUE(write_meta_properties(disk_, "/data", {"abc", kafka::NodeId{1}, {5, 6}}, 0));
  put(kDirectory + "/partition.metadata",
      base::as_bytes("version: 0\ntopic_id: " + base::Uuid{1, 2}.to_string()));
  put("/data/recovery-point-offset-checkpoint", base::as_bytes(std::string_view("0\n1\norders 0 1\n")));
  ASSERT_TRUE((*LogDirectory::open(disk_, "/data"))->shut_down_cleanly(kafka::BrokerEpoch(7)));
  const auto directory = LogDirectory::open(disk_, "/data");
  ASSERT_TRUE((*directory)->partitions());
  EXPECT_EQ((*directory)->previous_broker_epoch(), kafka::BrokerEpoch(7));
}

TEST_F(UnsupportedFormat, ALaterVersionOfALogsCheckpointKeepsTheLogClosed) {
  for (const std::string_view name : {std::string_view("leader-epoch-checkpoint"), kManifestFile}) {
    start_with(batch({}));
    const std::string path = kDirectory + "/" + std::string(name);
    put(path, base::as_bytes(std::string_view("1\n0\n")));
    expect_refused(true, path, "version 1");
    put(path, base::as_bytes(std::string_view("p\n0\n")));
    EXPECT_TRUE(open(true));
  }
}

TEST_F(UnsupportedFormat, ALaterVersionOfAnOffsetCheckpointKeepsTheDirectoryClosed) {
  for (const std::string name : {"recovery-point", "replication", "log-start", "cleaner"}) {
    start_with({});
    ASSERT_TRUE(write_meta_properties(disk_, "/data", {"abc", kafka::NodeId{1}, {5, 6}}, 0));
    ASSERT_TRUE((*LogDirectory::open(disk_, "/data"))->shut_down_cleanly(kafka::BrokerEpoch(7)));
    const std::string path = "/data/" + name + "-offset-checkpoint";
    put(path, base::as_bytes(std::string_view("1\n0\n")));
    const auto refused = LogDirectory::open(disk_, "/data");
    ASSERT_FALSE(refused);
    EXPECT_TRUE(refused.error().what().contains(path)) << refused.error().what();
    ASSERT_TRUE(disk_.remove(path));
    EXPECT_TRUE((*LogDirectory::open(disk_, "/data"))->was_clean());
  }
}

TEST_F(UnsupportedFormat, ALaterProducerSnapshotIsKeptAndACorruptOneIsRebuilt) {
  for (const int version : {2, 0, 3, -1}) {
    start_with(batch({}));
    put_snapshot(static_cast<std::int16_t>(version));
    if (version == 2) {
      expect_refused(true, kSnapshot, "version 2");
    } else {
      EXPECT_TRUE(open(true)) << version;
      EXPECT_FALSE(disk_.exists(kSnapshot));
    }
  }
}

}  // namespace
}  // namespace penstock::storage::unsupported_format_test
