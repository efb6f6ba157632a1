#include <gtest/gtest.h>

#include "broker/storage/segment_read.h"
#include "kafka/record_batch_builder.h"
#include "tests/support/temp_dir.h"

namespace penstock::storage::page_cache_test {
namespace {

// A part of a file that was never written is not in the page cache, like one that the kernel has reclaimed.
TEST(PageCache, AReactorGetsNoFileRangeWithAPageMissingInItsMiddle) {
  constexpr std::int64_t kPartBytes = 128 << 10;
  const penstock::testing::TempDir directory;
  base::PosixDisk disk;
  const std::shared_ptr<base::File> file = *disk.open(directory.path() + "/0.log", base::OpenMode::kCreate);
  base::Bytes part = kafka::empty_batch({}, Offset(0), kafka::kNoTimestamp);
  part.resize(kPartBytes);
  ASSERT_TRUE(file->write_at(0, part));
  ASSERT_TRUE(file->write_at(2 * kPartBytes, part));
  const OffsetIndex offsets;
  std::atomic<std::int64_t> trusted_from = 0;
  const ReadSource source{
      file, offsets, {.size_bytes = 3 * kPartBytes, .end = Offset(1)}, trusted_from, std::nullopt};

  const auto cold = read_segment(source, {}, Offset(1), MayWait::kNo);
  ASSERT_FALSE(cold);
  EXPECT_EQ(cold.error().code(), base::Errc::kUnavailable);
  EXPECT_EQ(trusted_from.exchange(0), 3 * kPartBytes) << "what comes from the disk must be verified";
  ASSERT_TRUE(file->write_at(kPartBytes, part));
  const auto cached = read_segment(source, {}, Offset(1), MayWait::kNo);
  ASSERT_TRUE(cached && *cached);
  EXPECT_EQ((*cached)->records.length, 3 * kPartBytes);
}

}  // namespace
}  // namespace penstock::storage::page_cache_test
