#include "kafka/backup/repository.h"

#include <set>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/aio/gate.h"
#include "base/aio/sleep.h"
#include "kafka/backup/lock.h"
#include "kafka/backup/restore_hold.h"
#include "kafka/backup/sweep.h"
#include "tests/support/memory_store.h"
#include "tests/unit/base/objects/simulated_calls.h"

namespace penstock::backup::repository_test {

using base::Errc;

// These return the names that a backup gives to its objects, for a short label.
std::string id_of(const std::string& label) {
  return "1700000000000-" + digest_of(base::as_bytes(label)).substr(0, 16);
}
std::string chunk_of(const std::string& label) { return fmt::format("{:020}-{}-1-0.log", 0, id_of(label)); }
std::string index_of(const std::string& label) { return id_of(label) + "-1.index"; }

class Repository : public ::testing::Test {
 protected:
  ObjectRef put(const std::string& folder, const std::string& name, const base::Bytes& content) {
    memory.objects["backups/" + folder + name] = {content};
    return {name, std::ssize(content), digest_of(content)};
  }

  // Stores a backup of one partition. Chunks of the same name are shared.
  void add_backup(const std::string& name, const std::vector<std::string>& chunks,
                  const std::string& topic_id = "topic-id", const std::string& warning = "") {
    TopicEntry topic{.name = "events", .id = topic_id};
    const std::string folder = partition_folder(topic, 0);
    ChunkIndex index;
    for (const std::string& chunk : chunks)
      index.emplace_back().object = put(folder, chunk_of(chunk), {chunk.begin(), chunk.end()});
    topic.partitions.emplace_back().index = put(folder, index_of(name), encode_index(index));
    Manifest manifest{.name = name, .id = id_of(name), .warning = warning};
    manifest.metadata = put("metadata/", manifest.id, encode_contents({{topic}, {}, {}}));
    const std::string text = encode_manifest(manifest);
    put("", manifest_key(manifest), {text.begin(), text.end()});
  }

  bool has_chunk(const std::string& name) const {
    return memory.objects.contains("backups/data/topic-id/0/" + chunk_of(name));
  }
  base::Result<> remove(const std::string& name) {
    return calls.wait(delete_backup(bucket, name, random, progress));
  }
  base::Result<Manifest> verify(const std::string& name) {
    return calls.wait(verify_backup(bucket, name, progress));
  }
  void pass_minutes(int minutes) {
    ASSERT_TRUE(calls.wait(aio::sleep_for(calls.reactor, base::seconds(60 * minutes))));
  }

  objects::test::SimulatedCalls calls;
  testing::MemoryBucket memory;
  testing::MemoryStore store{calls.reactor, memory};
  Bucket bucket{calls.reactor, store, {}};
  base::SeededRandom random{1};
  Progress progress;
};

TEST_F(Repository, FaultsOfTheStoreNeverCostAnotherBackupAndNothingLeaks) {
  for (int round = 0; round < 100; ++round) {
    add_backup("old", {"a", "b"});
    add_backup("new", {"b", "c"});
    memory.inject = testing::random_store_faults(random, 15);
    for (int i = 0; i < 3; ++i) std::ignore = remove("old");
    memory.inject = nullptr;
    pass_minutes(11);
    ASSERT_TRUE(verify("new"));
    ASSERT_TRUE(remove("old"));
    ASSERT_TRUE(remove("new"));
    ASSERT_TRUE(memory.objects.empty()) << memory.objects.begin()->first;
  }
}

TEST_F(Repository, AnObjectThatCannotBeDeletedBlocksNoOtherCleanup) {
  add_backup("old", {"snapshotted"});
  memory.inject = [](testing::StoreOperation operation, const std::string& key) {
    return operation == testing::StoreOperation::kDelete && key.ends_with(chunk_of("snapshotted"))
               ? testing::StoreInjection{.fault = objects::Fault::kInvalidRequest}
               : testing::StoreInjection{};
  };
  ASSERT_TRUE(remove("old"));
  add_backup("new", {"b"}, "zebra");
  ASSERT_TRUE(remove("new"));
  EXPECT_TRUE(progress.warnings.at(0).contains(chunk_of("snapshotted")));
  EXPECT_EQ(memory.objects.size(), 2) << "Only the chunk and one marker stay.";
  memory.inject = nullptr;
  ASSERT_TRUE(calls.wait(delete_leftovers(bucket, random, progress)));
  EXPECT_TRUE(memory.objects.empty());
}

TEST_F(Repository, AnUnreadableBackupStopsTheDeletionOfObjects) {
  for (const std::string& key :
       {"manifests/new/" + id_of("new"), "metadata/" + id_of("new"), "data/topic-id/0/" + index_of("new")}) {
    add_backup("old", {"a", "b"});
    add_backup("new", {"b", "c"});
    memory.objects.at("backups/" + key).content.front() ^= 1;
    const auto removed = remove("old");
    ASSERT_FALSE(removed);
    EXPECT_TRUE(removed.error().what().contains(key)) << removed.error().what();
    EXPECT_TRUE(has_chunk("a") && has_chunk("b") && has_chunk("c"));
    EXPECT_TRUE(remove("new"));
    EXPECT_TRUE(memory.objects.empty());
  }
}

TEST_F(Repository, ARunningBackupPreventsDeletionsUntilItsLockExpires) {
  add_backup("old", {"a"});
  Lock running(bucket, Lock::Purpose::kBackup, id_of("1"));
  ASSERT_TRUE(calls.wait(running.acquire()));
  for (int i = 0; i < 5; ++i) {
    pass_minutes(4);
    ASSERT_TRUE(calls.wait(running.renew()));
    EXPECT_EQ(remove("old").error().code(), Errc::kConflict);
  }
  EXPECT_TRUE(verify("old"));
  pass_minutes(11);
  EXPECT_TRUE(remove("old"));
  EXPECT_EQ(calls.wait(running.renew()).error().code(), Errc::kConflict);
}

TEST_F(Repository, ADeletionKeepsTheObjectsOfClustersWithNestedPrefixes) {
  const std::string segment = fmt::format("events-Lq2zT1PlRc6mXbkqk0Y0ig/0/{:020}-u7N3bq9XQ1-eZ_0aVw5kHg", 0);
  const std::vector<std::string> keys = {segment + ".log",
                                         segment + ".indexes",
                                         segment + ".rsm-manifest",
                                         "tiered-storage-owner/4L6g3nShT-eMCtK--X86sw",
                                         ".penstock-check-0123456789abcdef",
                                         "backups/manifests/old/" + id_of("old"),
                                         "backups/metadata/" + id_of("old"),
                                         "backups/unfinished/" + id_of("old"),
                                         "backups/locks/backup-" + id_of("old"),
                                         "backups/restores/old/" + digest_of({}),
                                         "backups/data/topic-id/0/" + chunk_of("a"),
                                         "backups/data/topic-id/0/" + index_of("old")};
  for (const char* prefix : {"", "data/", "data/topic-id/", "data/topic-id/0/", "metadata/", "unfinished/",
                             "locks/", "manifests/", "manifests/old/", "restores/", "restores/old/"}) {
    for (const std::string& key : keys) put(prefix, key, {1});
  }
  const std::size_t foreign = memory.objects.size();
  add_backup("old", {"a"});
  pass_minutes(25 * 60);
  EXPECT_EQ(calls.wait(list_backups(bucket))->size(), 1U);
  ASSERT_TRUE(remove("old"));
  EXPECT_FALSE(has_chunk("a"));
  EXPECT_EQ(memory.objects.size(), foreign);
}

TEST_F(Repository, AManifestUnderAnUnknownKeyStopsTheDeletionOfObjects) {
  const std::string id = id_of("new");
  const std::string original = "backups/manifests/new/" + id;
  for (const std::string& key :
       {"new/" + id + ".json", "Keep_Me/" + id, "v2/new/" + id, id, "backups/" + id}) {
    add_backup("old", {"a", "b"});
    add_backup("new", {"b", "c"});
    const std::string renamed = "backups/manifests/" + key;
    memory.objects[renamed] = memory.objects.extract(original).mapped();
    const auto removed = remove("old");
    EXPECT_TRUE(has_chunk("a") && has_chunk("b") && has_chunk("c")) << key;
    ASSERT_FALSE(removed);
    EXPECT_TRUE(removed.error().what().contains(renamed)) << removed.error().what();
    memory.objects[original] = memory.objects.extract(renamed).mapped();
    ASSERT_TRUE(remove("old"));
    EXPECT_FALSE(has_chunk("a"));
    EXPECT_TRUE(verify("new"));
  }
}

TEST_F(Repository, FolderMarkersAmongTheManifestsDoNotStopADeletion) {
  add_backup("old", {"a"});
  for (const char* folder : {"manifests/", "manifests/old/"}) put(folder, "", {});
  ASSERT_TRUE(remove("old"));
  EXPECT_FALSE(has_chunk("a"));
}

TEST_F(Repository, ABackupIsKeptUntilEveryRestoreHasReleasedIt) {
  add_backup("old", {"a", "b"});
  add_backup("older", {"b", "c"});
  RestoreHold first(bucket, "old", "cluster one");
  RestoreHold second(bucket, "old", "cluster two");
  ASSERT_TRUE(calls.wait(first.acquire()));
  ASSERT_TRUE(calls.wait(second.acquire()));
  ASSERT_TRUE(remove("older"));
  aio::start_detached(first.release());
  pass_minutes(1);
  const auto removed = remove("old");
  ASSERT_FALSE(removed);
  EXPECT_EQ(removed.error().code(), Errc::kConflict);
  EXPECT_TRUE(removed.error().what().contains("restored by cluster two")) << removed.error().what();
  EXPECT_TRUE(verify("old"));
  aio::start_detached(second.release());
  pass_minutes(1);
  ASSERT_TRUE(remove("old"));
  EXPECT_TRUE(memory.objects.empty());
}

TEST_F(Repository, TheHoldOfAnAbandonedRestoreExpiresADayAfterItsLastAttempt) {
  add_backup("old", {"a"});
  for (int attempt = 0; attempt < 2; ++attempt) {
    RestoreHold hold(bucket, "old", "cluster one");
    ASSERT_TRUE(calls.wait(hold.acquire()));
    pass_minutes(23 * 60);
    ASSERT_FALSE(remove("old"));
  }
  pass_minutes(61);
  ASSERT_TRUE(remove("old"));
  EXPECT_TRUE(memory.objects.empty());
}

TEST_F(Repository, ARestoreAndADeletionOfItsBackupNeverBothProceed) {
  memory.inject = [this](testing::StoreOperation, const std::string&) {
    return testing::StoreInjection{base::milliseconds(1 + random.below(20))};
  };
  const auto start_restore = [](Bucket& from, RestoreHold& hold, int delay_ms,
                                bool& has_started) -> aio::Task<> {
    std::ignore = co_await aio::sleep_for(from.reactor(), base::milliseconds(delay_ms));
    if (co_await hold.acquire()) has_started = (co_await find_backup(from, "old")).has_value();
  };
  std::set<bool> outcomes;
  for (int delay_ms = 0; delay_ms < 200; ++delay_ms) {
    memory.objects.clear();
    add_backup("old", {"a"});
    RestoreHold hold(bucket, "old", "cluster one");
    bool has_started = false;
    aio::start_detached(start_restore(bucket, hold, delay_ms, has_started));
    ASSERT_TRUE(calls.wait(aio::sleep_for(calls.reactor, base::milliseconds(50))));
    std::ignore = remove("old");
    pass_minutes(1);
    ASSERT_TRUE(!has_started || verify("old")) << delay_ms;
    outcomes.insert(has_started);
  }
  EXPECT_EQ(outcomes.size(), 2U);
}

TEST_F(Repository, ADeletionThatCannotListTheHoldsKeepsTheBackup) {
  add_backup("old", {"a"});
  memory.inject = [](testing::StoreOperation, const std::string& key) {
    return key.contains(kRestoreFolder) ? testing::StoreInjection{.fault = objects::Fault::kDenied}
                                        : testing::StoreInjection{};
  };
  ASSERT_FALSE(remove("old"));
  EXPECT_TRUE(verify("old"));
}

TEST_F(Repository, ADeletionPreventsBackups) {
  Lock deletion(bucket, Lock::Purpose::kDeletion, id_of("1"));
  Lock backup(bucket, Lock::Purpose::kBackup, id_of("2"));
  ASSERT_TRUE(calls.wait(deletion.acquire()));
  EXPECT_EQ(calls.wait(backup.acquire()).error().code(), Errc::kConflict);
  EXPECT_EQ(memory.objects.size(), 1U);
}

TEST_F(Repository, ADeletionThatIsCancelledAtAnyStepReleasesItsLock) {
  memory.inject = [](testing::StoreOperation, const std::string&) {
    return testing::StoreInjection{base::milliseconds(10)};
  };
  for (int delay_ms = 5;; delay_ms += 10) {
    memory.objects.clear();
    add_backup("old", {"a"});
    aio::CancelSource stop;
    calls.reactor.call_after(base::milliseconds(delay_ms), [stop]() mutable { stop.cancel(); });
    Bucket stopping = bucket.with_cancel(stop.token());
    const base::Result<> deleted = calls.wait(delete_backup(stopping, "old", random, progress));
    ASSERT_TRUE(calls.wait(bucket.list(std::string(kLockFolder)))->empty()) << delay_ms;
    if (deleted) break;
    ASSERT_EQ(deleted.error().code(), Errc::kCancelled) << deleted.error().what();
  }
}

TEST_F(Repository, ABackupThatLacksRecordsKeepsItsWarning) {
  add_backup("short", {"a"}, "topic-id", "It lacks records.");
  EXPECT_EQ(describe_backup(verify("short").value())["warning"], "It lacks records.");
  EXPECT_EQ(progress.warnings, std::vector<std::string>{"It lacks records."});
}

TEST_F(Repository, ASweepDeletesTheSameObjectsWithAnyLimitOnItsReferences) {
  for (int i = 0; i < 12; ++i)
    add_backup(fmt::format("b{}", i), {fmt::format("c{}", i), "shared"}, fmt::format("t{}", i * 7 % 5));
  Lock lock(bucket, Lock::Purpose::kDeletion, id_of("1"));
  ASSERT_TRUE(calls.wait(lock.acquire()));
  const std::size_t referenced = memory.objects.size();
  for (std::size_t limit = 0; limit <= 12; ++limit) {
    for (const char* folder : {"a/0/", "t0/0/", "t0/1/", "t2/0/", "t2/00/", "t4/0/", "z/0/"})
      put("data/", std::string(folder) + chunk_of("unreferenced"), {1});
    ASSERT_TRUE(calls.wait(sweep(bucket, lock, progress, limit)));
    ASSERT_EQ(memory.objects.size(), referenced) << limit;
    for (int i = 0; i < 12; ++i) ASSERT_TRUE(verify(fmt::format("b{}", i))) << limit;
  }
}

TEST_F(Repository, ASweepReadsTheIndexesOfAPartitionConcurrently) {
  for (const char* name : {"a", "b", "c"}) add_backup(name, {name});
  std::set<base::MonoTime> starts;
  memory.inject = [&](testing::StoreOperation, const std::string& key) {
    if (key.ends_with(".index") && !key.ends_with(index_of("a"))) starts.insert(calls.reactor.now());
    return testing::StoreInjection{base::seconds(1)};
  };
  ASSERT_TRUE(remove("a"));
  EXPECT_EQ(starts.size(), 1U);
}

TEST_F(Repository, ADeniedReadIsNotAMissingBackup) {
  add_backup("old", {"a"});
  EXPECT_EQ(verify("other").error().code(), Errc::kNotFound);
  EXPECT_EQ(verify("../old").error().code(), Errc::kInvalidArgument);
  memory.inject = [](testing::StoreOperation operation, const std::string&) {
    return operation == testing::StoreOperation::kGet
               ? testing::StoreInjection{.fault = objects::Fault::kDenied}
               : testing::StoreInjection{};
  };
  EXPECT_EQ(verify("old").error().code(), Errc::kIo);
}

// These bytes are format version 1, which every later release must read.
TEST(Contents, KeepsItsStoredFormat) {
  const Contents contents{
      .topics = {{"t", "i", 3, true, {{"k", "v"}}, {{"d", "e"}}, {{1, 2, 4, {"n", 5, "s"}}}}},
      .groups = {{"g", true, {{"t", 6, 7, "m"}}}},
      .settings = {"r"}};
  const base::Bytes stored = {2, 2,   2, 't', 2, 'i', 6,  2,  2, 2,   'k', 2, 'v', 2,
                              2, 'd', 2, 'e', 2, 2,   4,  8,  2, 'n', 10,  2, 's', 2,
                              2, 'g', 2, 2,   2, 't', 12, 14, 2, 'm', 2,   2, 'r'};
  EXPECT_EQ(encode_contents(contents), stored);
  EXPECT_EQ(decode_contents(stored).value(), contents);
  for (std::size_t size = 0; size < stored.size(); ++size)
    EXPECT_FALSE(decode_contents(base::ByteSpan(stored).first(size))) << size;
  const base::Bytes index = {2, 2, 2, 4, 6, 8, 10, 2, 'n', 12, 2, 's'};
  EXPECT_EQ(decode_index(index).value(), (ChunkIndex{{1, 2, {3, 4, 5}, {"n", 6, "s"}}}));
  EXPECT_EQ(decode_index(base::Bytes{4, 0}).error().code(), Errc::kUnsupported);
}

}  // namespace penstock::backup::repository_test
