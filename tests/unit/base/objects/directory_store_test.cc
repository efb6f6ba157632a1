#include "base/objects/directory_store.h"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "tests/support/sim_disk.h"
#include "tests/unit/base/objects/simulated_calls.h"
#include "tests/unit/base/objects/store_host.h"

namespace penstock::objects::directory_store_test {
namespace {

namespace fs = std::filesystem;
using test::outcome;

class DirectoryOnSimDisk : public ::testing::Test, protected test::SimulatedCalls {
 protected:
  DirectoryOnSimDisk() { EXPECT_TRUE(disk_.create_directories("/bucket")); }

  testing::SimDisk disk_;
  const std::unique_ptr<ObjectStore> store_ =
      make_directory_store(reactor, disk_, scheduler.random(), "/bucket", "p/");
  const base::Bytes content_ = base::Bytes(20'000, 7);
};

TEST_F(DirectoryOnSimDisk, AcknowledgedCallsSurviveAPowerLoss) {
  for (int round = 0; round < 20; ++round) {
    ASSERT_TRUE(wait(store_->put("a/b", content_)));
    disk_.crash(scheduler.random());
    EXPECT_TRUE(wait(store_->get("a/b", SIZE_MAX)).value() == content_);
    ASSERT_TRUE(wait(store_->remove("a/b")));
    disk_.crash(scheduler.random());
    EXPECT_EQ(outcome(wait(store_->head("a/b"))), "not_found");
  }
}

TEST_F(DirectoryOnSimDisk, AnInterruptedPutLeavesNoPartialObject) {
  bool was_acknowledged = false;
  for (int steps = 0; !was_acknowledged; ++steps) {
    const std::string key = std::to_string(steps);
    const auto result = start(store_->put(key, content_));
    for (int step = 0; step < steps; ++step) scheduler.step();
    disk_.crash(scheduler.random());
    was_acknowledged = result->has_value();
    while (scheduler.step()) continue;
    const auto stored = wait(store_->get(key, SIZE_MAX));
    EXPECT_TRUE(stored ? *stored == content_ : outcome(stored) == "not_found") << steps;
  }
}

TEST_F(DirectoryOnSimDisk, AFailedPutFreesItsSpace) {
  disk_.set_capacity(10'000);
  EXPECT_EQ(outcome(wait(store_->put("a", content_))), "full");
  disk_.fail_syncs(true);
  EXPECT_EQ(outcome(wait(store_->put("a", base::as_bytes("x")))), "unavailable");
  EXPECT_EQ(outcome(wait(store_->remove("a"))), "unavailable");
  EXPECT_TRUE(disk_.files().empty());
}

class DirectoryOnDisk : public ::testing::Test, protected test::StoreHost {
 protected:
  DirectoryOnDisk() { fs::create_directory(root_); }
  ~DirectoryOnDisk() override { stop(); }

  const fs::path root_ = fs::path(directory.path()) / "bucket";
  const std::unique_ptr<ObjectStore> store_ = make_directory_store(reactor(), disk, random, root_, "");
};

TEST_F(DirectoryOnDisk, AMissingDirectoryIsNotAnEmptyOne) {
  fs::remove(root_);
  EXPECT_EQ(outcome(wait(store_->head("a"))), "wrong_bucket");
  EXPECT_EQ(outcome(wait(store_->list({}))), "wrong_bucket");
  EXPECT_EQ(outcome(wait(store_->remove("a"))), "wrong_bucket");
  EXPECT_EQ(outcome(wait(store_->put("a", {}))), "wrong_bucket");
  EXPECT_FALSE(fs::exists(root_));
}

TEST_F(DirectoryOnDisk, DoesNotFollowSymbolicLinks) {
  const fs::path outside = fs::path(directory.path()) / "outside";
  fs::create_directory(outside);
  std::ofstream(outside / "a") << "x";
  fs::create_directory_symlink(outside, root_ / "folder");
  fs::create_symlink(outside / "a", root_ / "file");
  EXPECT_EQ(outcome(wait(store_->get("file", 10))), "denied");
  EXPECT_EQ(outcome(wait(store_->get("folder/a", 10))), "denied");
  EXPECT_EQ(outcome(wait(store_->list({.prefix = "folder/"}))), "denied");
  EXPECT_EQ(outcome(wait(store_->remove("folder/a"))), "denied");
  EXPECT_EQ(outcome(wait(store_->put("folder/b", {}))), "denied");
  EXPECT_TRUE(fs::exists(outside / "a"));
  EXPECT_FALSE(fs::exists(outside / "b"));
}

TEST_F(DirectoryOnDisk, RemovesAbandonedFilesAndEmptyFolders) {
  const fs::path temporaries = root_ / kTemporaryFolder;
  fs::create_directory(temporaries);
  std::ofstream(temporaries / "abandoned") << "x";
  std::ofstream(temporaries / "active") << "x";
  fs::last_write_time(temporaries / "abandoned", fs::file_time_type::clock::now() - std::chrono::hours(2));
  ASSERT_TRUE(wait(store_->put("a/b/c", {})));
  ASSERT_TRUE(wait(store_->remove("a/b/c")));
  EXPECT_FALSE(fs::exists(temporaries / "abandoned"));
  EXPECT_TRUE(fs::exists(temporaries / "active"));
  EXPECT_FALSE(fs::exists(root_ / "a"));
  fs::create_directories(root_ / "empty/too");
  const ListPage page = wait(store_->list({.groups_folders = true})).value();
  EXPECT_TRUE(page.objects.empty() && page.folders.empty());
}

}  // namespace
}  // namespace penstock::objects::directory_store_test
