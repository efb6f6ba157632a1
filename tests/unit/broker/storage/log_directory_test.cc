#include "broker/storage/log_directory.h"

#include <gtest/gtest.h>

#include <set>

#include "broker/storage/file_batch.h"
#include "tests/support/sim_disk.h"
#include "tests/support/temp_dir.h"
#include "tests/support/watched_disk.h"
#include "tests/unit/broker/storage/batches.h"

namespace penstock::storage::log_directory_test {
namespace {

const base::Uuid kTopicId{1, 2};
const MetaProperties kMeta{.cluster_id = "abc==", .node_id = kafka::NodeId{3}, .directory_id = {5, 6}};
const TopicPartition kOrders{"or-ders", kafka::PartitionId{3}};

std::unique_ptr<LogDirectory> open(base::Disk& disk, const std::string& path) {
  auto directory = LogDirectory::open(disk, path);
  EXPECT_TRUE(directory) << directory.error().what();
  return std::move(*directory);
}

base::Result<std::unique_ptr<Log>> create_log(LogDirectory& directory, const TopicPartition& partition,
                                              const base::Uuid& topic_id) {
  TRY(directory.create_log(partition, topic_id));
  return directory.open_log(partition, {});
}

// It can be asked for nothing any more, so everything may be there.
class FailingDisk final : public testing::WatchedDisk {
 public:
  using WatchedDisk::WatchedDisk;
  bool exists(const std::string& path) override { return has_failed || WatchedDisk::exists(path); }
  bool has_failed = false;
};

TEST(LogDirectory, ADiskThatHasFailedEndsTheRemovalOfALog) {
  testing::SimDisk below;
  ASSERT_TRUE(write_meta_properties(below, "/data", kMeta, 0));
  FailingDisk disk(below);
  auto directory = open(disk, "/data");
  ASSERT_TRUE(create_log(*directory, kOrders, kTopicId));
  disk.has_failed = true;
  disk.watch([](std::string_view call, const std::string& path) -> base::Result<> {
    return base::fail(base::Errc::kIo, std::string(call) + " " + path);
  });
  EXPECT_EQ(directory->delete_log(kOrders, kTopicId, DeletionReason::kReplicaRemoved).error().code(),
            base::Errc::kIo);
}

// Fails every disk call after the first `calls`, which is how a power loss looks to the process.
void fail_after(testing::WatchedDisk& disk, int calls) {
  disk.watch([calls](std::string_view, const std::string&) mutable -> base::Result<> {
    if (calls-- > 0) return {};
    return base::fail(base::Errc::kIo, "the power is off");
  });
}

TEST(LogDirectory, LogsThatAreCreatedTogetherAreWholeOrAbsentAfterACrashAtAnyStep) {
  const LogDirectory::NewLogs logs{{kOrders, kTopicId}, {{"other", kafka::PartitionId{0}}, {3, 4}}};
  LogDirectory::NewLogs created;
  for (int calls = 0; created != logs; ++calls) {
    ASSERT_LT(calls, 100);
    testing::SimDisk below;
    ASSERT_TRUE(write_meta_properties(below, "/data", kMeta, 0));
    {
      testing::WatchedDisk disk(below);
      const auto directory = open(disk, "/data");
      fail_after(disk, calls);
      created = directory->create_logs(logs);
    }
    base::SeededRandom random(static_cast<std::uint64_t>(calls));
    below.crash(random);
    for (const auto& log : logs) {
      const std::string path = "/data/" + log.first.to_string();
      if (!below.exists(path) && std::ranges::find(created, log) == created.end()) continue;
      EXPECT_EQ(base::as_text(base::read_file(below, path + "/partition.metadata").value()),
                "version: 0\ntopic_id: " + log.second.to_string());
    }
  }
}

TEST(FileBatch, LeavesOldOrNewContentAfterACrashAtAnyStep) {
  bool is_committed = false;
  for (int calls = 0; !is_committed; ++calls) {
    ASSERT_LT(calls, 100);
    testing::SimDisk below;
    ASSERT_TRUE(write_meta_properties(below, "/data", kMeta, 0));
    for (const char* name : {"/data/index", "/data/1.snapshot"})
      ASSERT_TRUE(base::write_file_atomically(below, name, base::as_bytes("old")));
    testing::WatchedDisk disk(below);
    fail_after(disk, calls);
    FileBatch batch(disk);
    is_committed = batch.add("/data/index", base::as_bytes("new"), {}) &&
                   batch.add("/data/2.snapshot", base::as_bytes("new"), {"/data/1.snapshot"}) &&
                   batch.commit();
    base::SeededRandom random(static_cast<std::uint64_t>(calls));
    below.crash(random);
    const auto text = [&](const char* path) {
      return std::string(base::as_text(base::read_file(below, path).value()));
    };
    EXPECT_TRUE(text("/data/index") == "new" || (!is_committed && text("/data/index") == "old"));
    if (is_committed || below.exists("/data/2.snapshot")) {
      EXPECT_EQ(text("/data/2.snapshot"), "new");
    } else {
      EXPECT_EQ(text("/data/1.snapshot"), "old");
    }
  }
}

TEST(LogDirectory, RemembersACleanStop) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(disk, "/data");
  EXPECT_EQ(directory->meta().cluster_id, "abc==");
  EXPECT_FALSE(directory->was_clean());
  auto log = create_log(*directory, kOrders, kTopicId);
  ASSERT_TRUE(log) << log.error().what();
  append(**log, batch({.records = 4}));
  ASSERT_TRUE((*log)->close());
  ASSERT_TRUE(directory->checkpoint({{kOrders, {Offset{4}, Offset{2}, Offset{1}}}}));
  ASSERT_TRUE(directory->shut_down_cleanly(kafka::BrokerEpoch{12}));

  directory = open(disk, "/data");
  EXPECT_TRUE(directory->was_clean());
  EXPECT_EQ(directory->previous_broker_epoch(), kafka::BrokerEpoch{12});
  const auto partitions = directory->partitions();
  ASSERT_TRUE(partitions && partitions->size() == 1);
  EXPECT_EQ(partitions->front().partition, kOrders);
  EXPECT_EQ(partitions->front().topic_id, kTopicId);
  log = directory->open_log(kOrders, {});
  ASSERT_TRUE(log);
  EXPECT_EQ((*log)->high_watermark(), Offset{2});
  EXPECT_EQ((*log)->log_start_offset(), Offset{1});
  EXPECT_FALSE(open(disk, "/data")->was_clean());
}

TEST(LogDirectory, ATopicMadeAnewHasTheCheckpointsWrittenOnceForAllItsPartitions) {
  testing::SimDisk disk;
  testing::WatchedDisk watched(disk);
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(watched, "/data");
  std::map<TopicPartition, PartitionOffsets> offsets;
  for (int i = 0; i < 50; ++i) offsets[{"orders", kafka::PartitionId(i)}] = {Offset{4}, Offset{4}};
  for (const auto& [partition, known] : offsets) ASSERT_TRUE(directory->create_log(partition, kTopicId));
  ASSERT_TRUE(directory->checkpoint(offsets));
  for (const auto& [partition, known] : offsets)
    ASSERT_TRUE(directory->delete_log(partition, kTopicId, DeletionReason::kReplicaRemoved));
  int written = 0;
  watched.watch([&written](std::string_view call, const std::string& path) -> base::Result<> {
    written += call == "rename" && path.find("recovery-point") != std::string::npos ? 1 : 0;
    return {};
  });
  for (const auto& [partition, known] : offsets) ASSERT_TRUE(directory->create_log(partition, {3, 4}));
  EXPECT_EQ(written, 1);
}

TEST(LogDirectory, ATopicMadeAnewHasNothingOfTheOldOnesOffsets) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(disk, "/data");
  ASSERT_TRUE(create_log(*directory, kOrders, kTopicId));
  ASSERT_TRUE(directory->checkpoint({{kOrders, {Offset{900}, Offset{900}, Offset{500}}}}));
  ASSERT_TRUE(directory->delete_log(kOrders, kTopicId, DeletionReason::kReplicaRemoved));
  auto log = create_log(*directory, kOrders, base::Uuid{7, 7});
  ASSERT_TRUE(log) << log.error().what();
  append(**log, batch({.records = 4}));
  ASSERT_TRUE((*log)->flush());
  log->reset();

  directory = open(disk, "/data");  // The broker was killed before the next checkpoint.
  auto again = directory->open_log(kOrders, {});
  ASSERT_TRUE(again) << again.error().what();
  EXPECT_EQ((*again)->log_start_offset(), Offset{0});
  EXPECT_EQ((*again)->log_end_offset(), Offset{4});
}

TEST(LogDirectory, OffsetsThatWereReadBeforeATopicWasMadeAnewAreNotThose) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(disk, "/data");
  ASSERT_TRUE(create_log(*directory, kOrders, kTopicId));
  const std::uint64_t made_before = directory->logs_made();
  const std::map<TopicPartition, PartitionOffsets> read{{kOrders, {Offset{900}, Offset{900}, Offset{500}}}};
  ASSERT_TRUE(directory->delete_log(kOrders, kTopicId, DeletionReason::kReplicaRemoved));
  auto log = create_log(*directory, kOrders, base::Uuid{7, 7});
  append(**log, batch({.records = 4}));
  ASSERT_TRUE(directory->checkpoint(read, made_before));
  log->reset();
  directory = open(disk, "/data");  // The broker was killed before the next checkpoint.
  auto again = directory->open_log(kOrders, {});
  ASSERT_TRUE(again) << again.error().what();
  EXPECT_EQ((*again)->log_start_offset(), Offset{0});
  EXPECT_EQ((*again)->log_end_offset(), Offset{4});
}

TEST(LogDirectory, ACheckpointWritesOnlyTheFilesThatChange) {
  testing::SimDisk disk;
  testing::WatchedDisk watched(disk);
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(watched, "/data");
  ASSERT_TRUE(create_log(*directory, kOrders, kTopicId));
  std::vector<std::string> written;
  watched.watch([&](std::string_view call, const std::string& path) -> base::Result<> {
    if (call == "rename") written.push_back(path);
    return {};
  });
  ASSERT_TRUE(directory->checkpoint({{kOrders, {Offset{4}, Offset{4}, Offset{0}}}}));
  EXPECT_EQ(written.size(), 4U);
  written.clear();
  ASSERT_TRUE(directory->checkpoint({{kOrders, {Offset{4}, Offset{4}, Offset{0}}}}));
  EXPECT_TRUE(written.empty());
  ASSERT_TRUE(directory->checkpoint({{kOrders, {Offset{4}, Offset{5}, Offset{0}}}}));
  EXPECT_EQ(written, (std::vector<std::string>{"/data/replication-offset-checkpoint.tmp"}));
}

TEST(LogDirectory, ALogWhoseRemovalWasLostWithThePowerIsThereAgain) {
  int found = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    testing::SimDisk disk;
    base::SeededRandom random(seed);
    ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
    auto directory = open(disk, "/data");
    ASSERT_TRUE(create_log(*directory, kOrders, kTopicId));
    disk.fail_syncs(true);
    EXPECT_FALSE(directory->delete_log(kOrders, kTopicId, DeletionReason::kReplicaRemoved));
    disk.fail_syncs(false);
    disk.crash(random);
    const auto partitions = open(disk, "/data")->partitions();
    ASSERT_TRUE(partitions);
    // Whatever the directory holds has its name, so that the next topic of that name does not begin with it.
    for (const auto& partition : *partitions) EXPECT_EQ(partition.topic_id, kTopicId);
    const bool is_there = disk.exists("/data/or-ders-3/partition.metadata");
    EXPECT_EQ(partitions->size(), is_there ? 1U : 0U);
    found += is_there ? 1 : 0;
  }
  EXPECT_GT(found, 0);
}

TEST(LogDirectory, LateJobsOfADeletedLogLeaveTheNewOneAlone) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(disk, "/data");
  auto log = create_log(*directory, kOrders, kTopicId);
  ASSERT_TRUE(log);
  append(**log, batch({.records = 4}), {.epoch = LeaderEpoch{5}});
  ASSERT_TRUE((*log)->roll(0));
  auto late = (*log)->take_jobs();
  ASSERT_FALSE(late.empty());
  ASSERT_TRUE(directory->delete_log(kOrders, kTopicId, DeletionReason::kReplicaRemoved));
  log->reset();
  ASSERT_TRUE(create_log(*directory, kOrders, base::Uuid{7, 7}));
  const auto before = disk.list("/data/or-ders-3");
  for (BackgroundJob& job : late) EXPECT_TRUE(job.run()) << job.what;
  EXPECT_EQ(disk.list("/data/or-ders-3")->size(), before->size());
}

TEST(LogDirectory, ACheckpointKeepsThePartitionsThatAreNotOpenYet) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(disk, "/data");
  auto log = create_log(*directory, kOrders, kTopicId);
  ASSERT_TRUE(log);
  append(**log, batch({.records = 4}));
  ASSERT_TRUE((*log)->flush());
  ASSERT_TRUE(directory->checkpoint({{kOrders, {Offset{4}, Offset{4}, Offset{3}}}}));
  log->reset();
  directory = open(disk, "/data");
  ASSERT_TRUE(directory->checkpoint({}));
  directory = open(disk, "/data");
  auto again = directory->open_log(kOrders, {});
  ASSERT_TRUE(again);
  EXPECT_EQ((*again)->log_start_offset(), Offset{3});
}

TEST(LogDirectory, DeletesByRenameAndThenRemoval) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(disk, "/data");
  ASSERT_TRUE(create_log(*directory, kOrders, kTopicId));
  ASSERT_TRUE(directory->delete_log(kOrders, kTopicId,
                                    DeletionReason::kReplicaRemoved));  // The job is lost, as in a crash.
  EXPECT_TRUE(directory->partitions()->empty());
  auto leftovers = directory->deleted_leftovers();
  ASSERT_TRUE(leftovers && leftovers->size() == 1);
  ASSERT_TRUE(leftovers->front().run());
  EXPECT_TRUE(directory->deleted_leftovers()->empty());
}

TEST(LogDirectory, NoDirectoryHasAPartitionsNameBeforeItSaysWhoseItIs) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(disk, "/data");
  disk.fail_writes(true);
  EXPECT_FALSE(create_log(*directory, kOrders, kTopicId));  // Where a kill may leave it too.
  disk.fail_writes(false);
  directory = open(disk, "/data");
  EXPECT_TRUE(directory->partitions()->empty());
  auto leftovers = directory->deleted_leftovers();
  ASSERT_TRUE(leftovers && leftovers->size() == 1);
  ASSERT_TRUE(create_log(*directory, kOrders, kTopicId)) << "the leftover is not in its way";
  ASSERT_TRUE(leftovers->front().run());
  ASSERT_EQ(directory->partitions()->size(), 1U);
  EXPECT_EQ(directory->partitions()->front().topic_id, kTopicId);
}

TEST(LogDirectory, ACopyWhoseNameIsAlmostAPartitionsIsNotTakenForIt) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(disk, "/data");
  ASSERT_TRUE(create_log(*directory, kOrders, kTopicId));
  for (const char* copy : {"/data/or-ders-03", "/data/or-ders-+3"}) {
    ASSERT_TRUE(disk.create_directories(copy));
    const auto partitions = directory->partitions();
    ASSERT_FALSE(partitions) << copy;
    EXPECT_NE(partitions.error().what().find(copy + 6), std::string::npos) << partitions.error().what();
    ASSERT_TRUE(disk.remove_all(copy));
  }
  EXPECT_EQ(directory->partitions()->size(), 1U);
}

TEST(LogDirectory, AStrayStaysThroughRestartsAndTheNextIsKeptBesideIt) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(disk, "/data");
  std::set<std::string> strays;
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(disk.create_directories("/data/or-ders-3"));
    ASSERT_TRUE(disk.open("/data/or-ders-3/00000000000000000000.log", base::OpenMode::kCreateNew));
    const auto stray = directory->set_aside(kOrders, std::nullopt);
    ASSERT_TRUE(stray) << stray.error().what();
    strays.insert(*stray);
    directory = open(disk, "/data");
    EXPECT_TRUE(directory->partitions()->empty());
    EXPECT_TRUE(directory->deleted_leftovers()->empty());
  }
  EXPECT_EQ(strays.size(), 3U);
  // The form that Kafka takes: "<topic>-<n>.<unique>-stray".
  const std::string prefix = "/data/or-ders-3.";
  for (const std::string& stray : strays) {
    ASSERT_TRUE(stray.starts_with(prefix) && stray.ends_with("-stray")) << stray;
    EXPECT_NE(stray, prefix + "-stray");
    EXPECT_EQ(stray.find_first_of(". \t\n", prefix.size()), std::string::npos) << stray;
    EXPECT_TRUE(disk.exists(stray + "/00000000000000000000.log"));
  }
}

TEST(LogDirectory, AStrayHasItsNameBackWhenItsTopicDoes) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(disk, "/data");
  auto log = create_log(*directory, kOrders, kTopicId);
  append(**log, batch({.records = 4}));
  ASSERT_TRUE((*log)->close());
  log->reset();
  ASSERT_TRUE(directory->set_aside(kOrders, kTopicId));
  log = create_log(*directory, kOrders, base::Uuid{7, 7});
  EXPECT_EQ((*log)->log_end_offset(), Offset{0}) << "another topic's";
  log->reset();
  ASSERT_TRUE(directory->set_aside(kOrders, base::Uuid{7, 7}));
  log = create_log(*directory, kOrders, kTopicId);
  ASSERT_TRUE(log) << log.error().what();
  EXPECT_EQ((*log)->log_end_offset(), Offset{4});
  EXPECT_EQ(directory->partitions()->front().topic_id, kTopicId);
}

TEST(LogDirectory, AStrayThatWasCompactedOnceKeepsWhatLiesBehindItsGaps) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(disk, "/data");
  ASSERT_TRUE(directory->create_log(kOrders, kTopicId));
  auto log = directory->open_log(kOrders, {.config = {.segment_bytes = 120}});
  for (const std::int64_t base : {0, 10, 20})
    ASSERT_TRUE((*log)->append_as_follower(batch({.base_offset = base}), 0));
  ASSERT_EQ((*log)->segment_count(), 3U);
  ASSERT_TRUE((*log)->close());
  log->reset();
  ASSERT_TRUE(directory->set_aside(kOrders, kTopicId));
  ASSERT_TRUE(directory->checkpoint({}));
  for (int run = 0; run < 2; ++run) {
    if (run == 0) ASSERT_TRUE(directory->create_log(kOrders, kTopicId));
    log = directory->open_log(kOrders, {});
    ASSERT_TRUE(log) << log.error().what();
    EXPECT_EQ(base_offsets(read_all(**log, Offset{0})), (std::vector<std::int64_t>{0, 10, 20}));
    log->reset();  // The broker was killed.
    directory = open(disk, "/data");
  }
}

TEST(LogDirectory, ALogThatIsNobodysMakesTheStopBeforeItUnclean) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  ASSERT_TRUE(open(disk, "/data")->shut_down_cleanly(kafka::BrokerEpoch{12}));
  ASSERT_TRUE(disk.create_directories("/data/or-ders-3"));
  auto directory = open(disk, "/data");
  EXPECT_EQ(directory->previous_broker_epoch(), kafka::BrokerEpoch{12});
  ASSERT_EQ(directory->partitions()->size(), 1U);
  EXPECT_EQ(directory->partitions()->front().topic_id, std::nullopt);
  EXPECT_EQ(directory->previous_broker_epoch(), kafka::kNoBrokerEpoch);
}

TEST(LogDirectory, IsLockedAndMustBeFormatted) {
  penstock::testing::TempDir root;
  base::PosixDisk disk;
  EXPECT_EQ(LogDirectory::open(disk, root.path()).error().code(), base::Errc::kNotFound);
  ASSERT_TRUE(write_meta_properties(disk, root.path(), kMeta, 0));
  auto first = open(disk, root.path());
  EXPECT_EQ(LogDirectory::open(disk, root.path()).error().code(), base::Errc::kUnavailable);
}

TEST(LogDirectory, ALogThatLostWhatWasFlushedDoesNotTakeWhatFollowsForFlushed) {
  testing::SimDisk disk;
  ASSERT_TRUE(write_meta_properties(disk, "/data", kMeta, 0));
  auto directory = open(disk, "/data");
  auto log = create_log(*directory, kOrders, kTopicId);
  for (int i = 0; i < 9; ++i) append(**log, batch({}));
  ASSERT_TRUE((*log)->flush());
  ASSERT_TRUE(directory->checkpoint({{kOrders, {Offset{9}, Offset{9}, Offset{0}}}}));
  const std::string file = "/data/or-ders-3/00000000000000000000.log";
  const std::int64_t third = (*log)->size_bytes() / 3;
  log->reset();
  ASSERT_TRUE((*disk.open(file, base::OpenMode::kReadWrite))->truncate(third));  // A disk that forgot.
  directory = open(disk, "/data");
  log = directory->open_log(kOrders, {});
  ASSERT_TRUE(log) << log.error().what();
  ASSERT_EQ((*log)->log_end_offset(), Offset{3});
  for (int i = 0; i < 9; ++i) append(**log, batch({}));
  log->reset();
  disk.corrupt(file, third + 70, 0x77);  // Lost with the power: it was never flushed.
  directory = open(disk, "/data");
  log = directory->open_log(kOrders, {});
  ASSERT_TRUE(log) << log.error().what();
  EXPECT_EQ((*log)->log_end_offset(), Offset{3});
}

}  // namespace
}  // namespace penstock::storage::log_directory_test
