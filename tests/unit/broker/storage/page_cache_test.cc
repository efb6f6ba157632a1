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
  const ReadSource source{file, offsets, Offset(0), Offset(1), 3 * kPartBytes, std::nullopt};

  const auto cold = read_segment(source, {}, Offset(1), MayWait::kNo);
  ASSERT_FALSE(cold);
  EXPECT_EQ(cold.error().code(), base::Errc::kUnavailable);
  ASSERT_TRUE(file->write_at(kPartBytes, part));
  const auto cached = read_segment(source, {}, Offset(1), MayWait::kNo);
  ASSERT_TRUE(cached && *cached);
  EXPECT_EQ((*cached)->records.length, 3 * kPartBytes);
}

}  // namespace
}  // namespace penstock::storage::page_cache_test
