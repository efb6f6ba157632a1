#include "broker/storage/segment_cache.h"

#include <gtest/gtest.h>

#include "tests/support/sim_disk.h"
#include "tests/unit/broker/storage/batches.h"

namespace penstock::storage::segment_cache_test {
namespace {

// Three logs of many segments each, read from their beginning to their end.
void read_logs(const std::shared_ptr<SegmentCache>& cache, std::size_t index_bytes_max) {
  testing::SimDisk disk;
  std::vector<std::unique_ptr<Log>> logs;
  for (const char* name : {"/data/a-0", "/data/b-0", "/data/c-0"}) {
    LogOptions options{.disk = &disk, .directory = name};
    options.config.segment_bytes = 3000;
    options.config.index_interval_bytes = 100;
    options.tail_cache_bytes_max = 0;
    options.segment_cache = cache;
    auto opened = Log::open(std::move(options));
    ASSERT_TRUE(opened) << opened.error().what();
    for (int i = 0; i < 200; ++i) append(**opened, batch({}));
    ASSERT_TRUE((*opened)->run_jobs());
    ASSERT_GT((*opened)->segment_count(), 8U);
    logs.push_back(std::move(*opened));
  }
  for (const auto& log : logs) EXPECT_EQ(base_offsets(read_all(*log, Offset{0}, 2000)).size(), 200U);
  EXPECT_GT(cache->size(), 1U);
  EXPECT_LE(cache->index_bytes(), index_bytes_max);
  logs.pop_back();
  EXPECT_LT(cache->size(), 8U) << "a log that goes takes its own along";
}

TEST(SegmentCache, HoldsNoMoreFilesThanItMayHoweverManyLogsShareIt) {
  const auto cache = std::make_shared<SegmentCache>(7);
  read_logs(cache, SIZE_MAX);
  EXPECT_EQ(cache->size(), 0U);
  EXPECT_EQ(cache->index_bytes(), 0U);
}

TEST(SegmentCache, HoldsNoMoreIndexBytesThanItMay) {
  constexpr std::size_t kIndexBytesMax = 500;
  read_logs(std::make_shared<SegmentCache>(1000, kIndexBytesMax), kIndexBytesMax);
}

}  // namespace
}  // namespace penstock::storage::segment_cache_test
