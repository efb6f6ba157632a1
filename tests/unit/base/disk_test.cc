// Files of this machine that are read past its page cache.
#include "base/disk.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <map>

namespace penstock::base::disk_test {
namespace {

constexpr std::size_t kFileBytes = 300'001;

Bytes content() {
  Bytes bytes(kFileBytes);
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<std::uint8_t>(i * 7 + i / 251);
  return bytes;
}

// Where there is no O_DIRECT too, as in memory.
class ReadUncached : public ::testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    if (!disk_.exists(GetParam())) GTEST_SKIP() << "there is no " << GetParam();
    path_ = std::string(GetParam()) + "/penstock-disk-test-" + std::to_string(::getpid());
    const auto file = disk_.open(path_, OpenMode::kTruncate);
    ASSERT_TRUE(file) << file.error().what();
    ASSERT_TRUE((*file)->write_at(0, content()));
    ASSERT_TRUE((*file)->sync());
    (void)::posix_fadvise((*file)->descriptor(), 0, 0, POSIX_FADV_DONTNEED);
  }
  void TearDown() override {
    if (!path_.empty()) (void)disk_.remove(path_);
  }

  PosixDisk disk_;
  std::string path_;
};

TEST_P(ReadUncached, GivesTheSameBytesAtAnyPlace) {
  const Bytes all = content();
  const auto file = disk_.open_uncached(path_);
  ASSERT_TRUE(file) << file.error().what();
  for (const std::size_t from : {0UL, 1UL, 4095UL, 4096UL, 70'000UL, kFileBytes - 1, kFileBytes, 400'000UL}) {
    for (const std::size_t length : {0UL, 1UL, 4096UL, 65'536UL, 65'537UL, kFileBytes}) {
      Bytes got(length, 0xee);
      const auto count = (*file)->read_at(static_cast<std::int64_t>(from), got);
      ASSERT_TRUE(count) << count.error().what();
      ASSERT_EQ(*count, std::min(length, kFileBytes - std::min(from, kFileBytes))) << from << " " << length;
      ASSERT_TRUE(std::equal(got.begin(), got.begin() + static_cast<std::ptrdiff_t>(*count),
                             all.begin() + static_cast<std::ptrdiff_t>(from % (kFileBytes + 1))))
          << from << " " << length;
    }
  }
}

TEST_P(ReadUncached, LeavesThePageCacheAsItIs) {
  const auto cached = disk_.open(path_, OpenMode::kRead);
  ASSERT_TRUE(cached);
  void* map = ::mmap(nullptr, kFileBytes, PROT_READ, MAP_SHARED, (*cached)->descriptor(), 0);
  ASSERT_NE(map, MAP_FAILED);
  const auto pages_in_memory = [&] {
    std::vector<unsigned char> pages((kFileBytes + 4095) / 4096);
    EXPECT_EQ(::mincore(map, kFileBytes, pages.data()), 0);
    return std::ranges::count_if(pages, [](unsigned char page) { return (page & 1) != 0; });
  };
  if (pages_in_memory() == 0) {  // Else this file system has no other place.
    const auto file = disk_.open_uncached(path_);
    ASSERT_TRUE(file);
    Bytes got(100'000);
    for (std::int64_t at = 0; at < static_cast<std::int64_t>(kFileBytes); at += 99'999)
      ASSERT_TRUE((*file)->read_at(at, got));
    EXPECT_EQ(pages_in_memory(), 0);
  }
  ::munmap(map, kFileBytes);
}

TEST(Exists, WhatCannotBeLookedAtMayBeThere) {
  PosixDisk disk;
  const std::string name = "penstock-disk-test-loop-" + std::to_string(::getpid());
  const std::string path = "/tmp/" + name;
  EXPECT_FALSE(disk.exists(path));
  EXPECT_FALSE(disk.exists(path + "/below"));
  ASSERT_EQ(::symlink(name.c_str(), path.c_str()), 0);
  EXPECT_TRUE(disk.exists(path + "/below"));
  EXPECT_TRUE(disk.remove(path));
}

TEST(Uncached, AFileThatIsNotThereIsNotFound) {
  PosixDisk disk;
  const auto file = disk.open_uncached("/nowhere/at/all");
  ASSERT_FALSE(file);
  EXPECT_EQ(file.error().code(), Errc::kNotFound);
}

TEST(ReadFile, APipeIsRefusedAndNotWaitedFor) {
  PosixDisk disk;
  const std::string path = ::testing::TempDir() + "penstock-pipe-" + std::to_string(::getpid());
  ASSERT_EQ(::mkfifo(path.c_str(), 0600), 0);
  const auto read = read_file(disk, path, 100);
  (void)disk.remove(path);
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code(), Errc::kInvalidArgument);
}

TEST(ListDirectory, ReturnsEveryEntryAndFollowsLinks) {
  PosixDisk disk;
  const std::string path = ::testing::TempDir() + "penstock-list-" + std::to_string(::getpid());
  ASSERT_TRUE(disk.create_directories(path + "/directory"));
  ASSERT_EQ(::symlink("directory", (path + "/link").c_str()), 0);
  ASSERT_EQ(::symlink("missing", (path + "/dangling").c_str()), 0);
  std::map<std::string, bool> expected{{"directory", true}, {"link", true}, {"dangling", false}};
  // These names need more than one system call.
  for (int i = 0; i < 200; ++i) {
    const std::string name = std::string(250, 'x') + std::to_string(i);
    ASSERT_TRUE(disk.open(path + "/" + name, OpenMode::kCreate));
    expected[name] = false;
  }
  const auto entries = disk.list(path);
  ASSERT_TRUE(disk.remove_all(path));
  ASSERT_TRUE(entries);
  std::map<std::string, bool> found;
  for (const DirectoryEntry& entry : *entries) found[entry.name] = entry.is_directory;
  EXPECT_EQ(found, expected);
  EXPECT_EQ(disk.list(path).error().code(), Errc::kNotFound);
}

// With O_NOATIME, a volume that maps owners creates the file and then fails the call.
TEST(PosixDisk, CreatesANewFileWithoutHavingToOwnIt) {
  PosixDisk disk;
  const std::string path = ::testing::TempDir() + "penstock-new-" + std::to_string(::getpid());
  const auto file = disk.open(path, OpenMode::kCreateNew);
  ASSERT_TRUE(file);
  ASSERT_TRUE(disk.remove(path));
  EXPECT_EQ(::fcntl((*file)->descriptor(), F_GETFL) & O_NOATIME, 0);
}

INSTANTIATE_TEST_SUITE_P(On, ReadUncached, ::testing::Values("/tmp", "/dev/shm"));

}  // namespace
}  // namespace penstock::base::disk_test
